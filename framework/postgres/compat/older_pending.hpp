#pragma once

#include "core/sha256.hpp"
#include "ports/pending_message.hpp"

#include <string>

namespace quadrille::postgres {

/// The columns from which releases up to 0.5.0 read the kind of a message that its stream has passed. The trigger of
/// migration 0033 converts in the other direction.
struct OlderColumns {
  std::string item{};
  std::string key{};
};

[[nodiscard]] inline OlderColumns older_columns(const WaitingMessage& message) {
  switch (message.kind) {
    case PendingKind::item:
      return {.item = message.item.fan_out + " " + std::to_string(message.item.number) + " " + message.aggregate};
    case PendingKind::aside:
      return {.item = "waits " + sha256(message.saga_id) + " " + message.aggregate};
    case PendingKind::follower:  // those releases would run a row with an `item` at once
      return {.key = "after " + sha256(message.saga_id) + " " + message.aggregate};
    default:
      return {};
  }
}

}  // namespace quadrille::postgres
