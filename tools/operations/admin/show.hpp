#pragma once

#include "core/clock.hpp"
#include "quadrille/control/v1/control.pb.h"

#include <google/protobuf/descriptor.h>
#include <nlohmann/json.hpp>

#include <string>
#include <vector>

namespace quadrille::admin {

/// A message that is stuck, and whose.
struct Stuck {
  std::string participant;
  control::v1::StuckMessage message;
};
using Messages = std::vector<Stuck>;

/// One line a message, for people.
[[nodiscard]] std::string as_table(const Messages& messages, TimePoint now);
/// One object a message, without its content.
[[nodiscard]] nlohmann::ordered_json as_json(const Messages& messages, TimePoint now);
/// Everything about one, with its headers and its payload: as the participant reads it where it says so, else by the
/// contracts in `pool`. These also say what is personal data, which is hidden unless `personal`.
[[nodiscard]] nlohmann::ordered_json in_full(const Stuck& stuck, TimePoint now,
                                             const google::protobuf::DescriptorPool& pool, bool personal);

}  // namespace quadrille::admin
