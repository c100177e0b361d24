#pragma once

#include "ports/store.hpp"
#include "runtime/commands/command_request.hpp"
#include "runtime/steps/part.hpp"

namespace quadrille::runtime {

/// A verified webhook, as the command of its step.
struct Notice {
  const PlannedStep* step = nullptr;
  std::string command;  ///< serialized
  std::string idempotency_key;
  std::chrono::seconds keep{};
  bool may_be_dropped = false;
};

/// The pending message of a notice. It has the envelope of an event, so that the operator tools can show it. Its stream
/// is notice_stream(), and its saga is unknown until it is parked.
[[nodiscard]] WaitingMessage notice_row(const Part& part, const Notice& notice, TimePoint now);

/// Where the notices of a step are found by the content of their key field.
[[nodiscard]] StreamName notice_stream(const std::string& step, const std::string& value);

/// What a row of notice_row() holds besides its command.
struct NoticeTerms {
  explicit NoticeTerms(const WaitingMessage& row);
  CommandRequest request;
  TimePoint received_at;
  TimePoint keep_until;
  bool may_be_dropped;
};

/// Whether the aggregate has already recorded the success that this notice could bring: since its wait opened, or
/// without any wait, as after a payment that succeeded at once. `value` is the content of the notice's key field.
[[nodiscard]] bool has_succeeded(const Part& part, const PlannedStep& step, Transaction& transaction,
                                 const std::string& key, const std::string& value);

}  // namespace quadrille::runtime
