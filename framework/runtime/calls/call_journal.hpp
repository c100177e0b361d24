#pragma once

#include "ports/store.hpp"
#include "runtime/calls/call_conflicts.hpp"
#include "runtime/calls/earlier_results.hpp"
#include "runtime/steps/failure.hpp"
#include "runtime/steps/part.hpp"

#include <map>
#include <set>

namespace quadrille::runtime {

/// What a call's own function, or an operator, says about it.
enum class CallEvent : std::uint8_t { sent, answered, not_answered, not_applied, only_read, confirmed, dismissed };
/// For the result of a sending, `status` is the one before it: an error says nothing about an earlier sending.
[[nodiscard]] CallStatus status_after(CallStatus status, CallEvent event);
void apply(CallRecord& call, CallEvent event, std::optional<std::string> answer = {});

/// The runs of a job that were discarded to prevent a lost update. The next one may read other rows, and so leave out
/// an answered call, which is then listed.
struct DiscardedRuns {
  bool may_have_reversed = false;  ///< one of them has refused or failed, so a call may have undone an earlier one
};

/// What a job knows about its outside calls from one attempt to the next.
struct JobCalls {
  std::string job{};  ///< CallRecord::job; empty if the steps run outside the engine
  std::vector<CallRecord> records{};
  /// False for messages and timers. An instance that was frozen then cannot reopen what another one has committed.
  bool may_repeat = true;
  /// Not zero while a message that is still in the broker may have cancelled the saga: the wait before a first call.
  std::chrono::milliseconds catch_up_wait{};
  std::string command_hash{};
  std::string command{};
  std::optional<WaitingMessage> retry{};  ///< see CallStart
  std::optional<DiscardedRuns> discarded{};
  EarlierResults results{};
};

/// Call records by saga and name.
using CallsByName = std::map<std::pair<std::string, std::string>, CallRecord>;

/// A withdrawal that the running job leaves unfinished. Its calls move to its pending message when that job commits.
struct OwedWithdrawal {
  WaitingMessage retry;
  std::set<std::size_t> calls;  ///< indexes into JobCalls::records
  bool is_retried = false;      ///< otherwise that message is not stored, and its last call is listed
};

/// The calls of one attempt of a job, across its steps.
struct CallJournal {
  JobCalls calls;
  std::set<std::size_t> reached;    ///< indexes into calls.records
  std::set<std::size_t> unsaved;    ///< whose results commit with the start of the next call
  std::set<std::size_t> undecided;  ///< which are listed for an operator if the steps commit
  std::set<std::size_t> lost;       ///< sent at most once and given up; they commit as unknown, and are listed too
  std::set<std::size_t> left_out;
  std::vector<OwedWithdrawal> withdrawals;
  std::size_t calls_so_far = 0;  ///< of this run, with its reads; an index into calls.results
  bool has_refused = false;      ///< a step has returned a failure event
  std::string reused{};          ///< the keys of stored answers that the steps got, and that no retry asks for again
  std::optional<Outages::Wait> outage{};  ///< set if the step has failed because a provider is away
  bool waits_to_catch_up = false;         ///< see JobCalls::catch_up_wait
  bool has_call_failed_for_now = false;   ///< a call or a read has ended the step with a temporary error, or a 429

  /// After DiscardedRuns: lists the answered calls that this run has not reached, so that it can go on without them.
  void leave_out_answers(TimePoint now);
  /// Throws Error(park) if an earlier attempt has made a call that this one has not reached.
  void check_none_is_left(const Part& part) const;
  /// Adds what an operator has to know about the calls of a failed attempt.
  void advise(Failure& failure) const;
  /// A step waits for other work or for an operator, so the job's answered calls hold up only its rivals.
  void let_others_pass(TimePoint now);
  /// The command commits, so no resend takes up the abandoned calls that it has left out.
  void end_command();
  /// Empties the journal. Returns the records as they commit with the job's steps.
  [[nodiscard]] CallsByName conclude(TimePoint now);
};

/// Requests and answers are kept this long after their saga has ended.
inline constexpr std::chrono::days call_retention{7};
/// A participant may never learn that a saga has ended.
inline constexpr std::chrono::days call_retention_without_end{400};

/// Parks a step until an operator has settled a call.
struct NeedsSettlement final : DescribedError {
  /// `why` continues "the call KEY of step NAME".
  NeedsSettlement(const CallRecord& call, const std::string& why);
  [[nodiscard]] Failure as_failure(const std::string& step) const override;
  std::string key;
};

/// Part of the reason of a step whose provider has refused a call. Recorded StepStuck events have it, so it must stay.
inline constexpr std::string_view refused_call = "the provider refused the call ";

/// CallRecord::answer of a call whose function has thrown Error(park), and whose step has not caught that.
inline constexpr std::string_view refusal_mark = "refused";
/// Its provider has refused it, no sending of it was unknown, and no later call of the job depends on that error.
[[nodiscard]] bool is_refused(const CallRecord& call, std::span<const CallRecord> of_job);
/// For an operator's retry. A provider may store a refusal with its key, so the refused calls are dismissed, and the
/// step makes them under new keys. Returns the records that have changed.
[[nodiscard]] std::vector<CallRecord> dismiss_refused(std::span<CallRecord> of_job, TimePoint now);

/// Marks a call whose effect no step will record.
void abandon(CallRecord& call, TimePoint now);

/// Prepares the records of a job that has ended its attempt.
void close_attempt(std::span<CallRecord> records, TimePoint now);
/// The same for a job that will not run again. Its polls are abandoned, and its other pending calls concluded.
void close_for_good(std::span<CallRecord> records, TimePoint now);

/// The answered calls of stuck messages. The provider has applied them, and nothing records that without an operator.
[[nodiscard]] std::vector<CallRecord> unrecorded_calls(Transaction& transaction, const std::string& participant,
                                                       std::size_t limit);

/// The calls that people are shown as unknown, oldest first.
[[nodiscard]] std::vector<CallRecord> unknown_calls(Transaction& transaction, TimePoint now, std::size_t limit);

}  // namespace quadrille::runtime
