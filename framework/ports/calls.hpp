#pragma once

#include "core/clock.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace quadrille {

/// One call of a step to another system: framework/docs/outside-calls.md.
struct CallRecord {
  /// Stored: never renumber.
  enum class Status : std::uint8_t {
    started = 1,
    answered = 2,
    unknown = 3,    ///< it may have been applied
    failed = 4,     ///< the step was told to try again, or that it cannot succeed
    dismissed = 5,  ///< an operator has found that nothing remains of it at the provider
    confirmed = 6,  ///< an operator has supplied its answer
  };
  /// What has become of its step. Stored: never renumber.
  enum class Stage : std::uint8_t {
    pending = 1,    ///< the step is still being tried
    abandoned = 2,  ///< the provider may have applied the call, and no step will record it unless a client resends
    concluded = 3,  ///< the step has committed or declined, or nothing remains of the call
  };
  /// Separates a step's first key from the identity of a further call.
  static constexpr const char* further = ":k";

  std::string saga_id{};
  std::string name{};      ///< unique in its saga
  std::string identity{};  ///< a hash of its trigger and its position
  std::string step{};
  std::string aggregate{};  ///< as index_key() gives it
  std::string job{};        ///< the message, timer or command
  std::string cause_id{};
  std::string item{};          ///< Scope::item_text()
  std::uint64_t version = 0;   ///< of the aggregate; for a later call, hashed with the earlier answers
  std::uint32_t position = 0;  ///< among the calls of its step and job, from 1
  /// This many calls of the job were in flight in a release that gave them all the step's first key.
  std::uint32_t shared = 0;
  std::string request{};
  std::optional<std::string> answer{};
  Status status = Status::started;
  std::uint32_t rejections = 0;  ///< how often the step threw after this answer
  Stage stage = Stage::pending;
  bool handed_over = false;    ///< to a compensation that has committed
  std::string command_hash{};  ///< empty unless its job is a command
  std::string command{};       ///< a control.v1.StoredCommand, while it is pending
  TimePoint started_at{};
  TimePoint expires_at{};  ///< of request and answer; written only

  /// The idempotency key.
  [[nodiscard]] std::string key() const {
    const auto suffix = position <= shared ? name.rfind(further + identity) : std::string::npos;
    return saga_id + ":" + name.substr(0, suffix);
  }
  [[nodiscard]] bool is_unknown() const { return status == Status::started || status == Status::unknown; }
  [[nodiscard]] bool has_answer() const { return status == Status::answered || status == Status::confirmed; }
  [[nodiscard]] bool is_pending() const { return stage == Stage::pending; }
  /// The provider has applied it or may have, and its step may still record that.
  [[nodiscard]] bool is_open() const {
    return is_pending() && !handed_over && status != Status::failed && status != Status::dismissed;
  }
  /// It stays listed until a resend takes it up, a compensation gets it, or an operator dismisses it.
  [[nodiscard]] bool is_abandoned() const { return stage == Stage::abandoned && !handed_over; }
};

/// The journal of outside calls. A facet of Transaction.
class Calls {
 public:
  virtual ~Calls() = default;
  /// How long the calls of a command are found by its idempotency key, unless one is pending or abandoned.
  static constexpr std::chrono::hours command_retention{24};

  /// Stores the record if its name is free, or is taken by the same identity. A record that is no longer pending is
  /// replaced only with `reopens`. Returns the record that has the name afterwards.
  [[nodiscard]] virtual CallRecord start(const CallRecord& record, bool reopens) = 0;
  /// Adds or replaces records. A pending one does not replace one that is no longer pending.
  virtual void put(std::span<const CallRecord> records) = 0;
  /// The pending records of these aggregates, and all records of each of these commands that has a pending,
  /// abandoned or recent one. Oldest first.
  [[nodiscard]] virtual std::vector<CallRecord> of_jobs(std::span<const std::string> aggregates,
                                                        std::span<const std::string> commands) = 0;
  /// Oldest first. An empty step or aggregate stands for all.
  [[nodiscard]] virtual std::vector<CallRecord> of_saga(const std::string& saga_id, const std::string& step,
                                                        const std::string& aggregate) = 0;
  /// The unknown and the abandoned calls, oldest first. A started one counts if it started before `overdue`.
  [[nodiscard]] virtual std::vector<CallRecord> unknown(TimePoint overdue, std::size_t limit) = 0;
  /// The requests and answers of these sagas expire no later than this.
  virtual void shorten(std::span<const std::string> saga_ids, TimePoint expires_at) = 0;
};

}  // namespace quadrille
