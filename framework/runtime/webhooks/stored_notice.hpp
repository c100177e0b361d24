#pragma once

#include "ports/store.hpp"
#include "runtime/commands/command_request.hpp"
#include "runtime/steps/part.hpp"

namespace quadrille::runtime {

/// The reasons of a notice that has not failed.
inline constexpr const char* notice_is_due = "waits for its turn";
inline constexpr const char* notice_is_early = "waits for its saga";

/// A verified webhook, as the command of its step.
struct Notice {
  const PlannedStep* step = nullptr;
  std::string command;  ///< serialized
  std::string value;    ///< of its key field
  std::string idempotency_key;
  std::chrono::seconds keep{};
  bool may_be_dropped = false;
  bool has_id = true;  ///< false: `idempotency_key` is made up, so a second delivery is not recognised
};

/// The pending message of a notice. It has the envelope of an event, so that the operator tools can show it. Its stream
/// is notice_stream(), and its saga is unknown until it is parked. Its version follows from `now` and its `position` in
/// the request, so the notices of a stream run in the order of their arrival.
[[nodiscard]] WaitingMessage notice_row(const Part& part, const Notice& notice, TimePoint now, std::size_t position);
/// The version of a parked notice. It is the last of its stream, so that it does not hold up a later payment.
inline constexpr std::uint64_t parked_notice_version = std::uint64_t{1} << 62U;

/// Whether the step has a function that says what its notices mean.
[[nodiscard]] bool has_reader(const Part& part, const contract::Step& step);

/// What a row of notice_row() holds besides its command.
struct NoticeTerms {
  explicit NoticeTerms(const WaitingMessage& row);
  CommandRequest request;
  TimePoint received_at;
  TimePoint keep_until;
  bool may_be_dropped;
};

}  // namespace quadrille::runtime
