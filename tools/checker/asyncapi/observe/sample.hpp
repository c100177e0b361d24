#pragma once

#include "core/message.hpp"

#include <nlohmann/json_fwd.hpp>

#include <string>
#include <string_view>

namespace quadrille::observe {

/// What a stored message says about itself. Each attribute is short text, and empty if the message lacks it.
struct Sample {
  std::string subject;
  std::string type = {};
  std::string source = {};
  std::string id = {};
  std::string cause = {};  ///< the id of the message that caused it
  std::string key = {};    ///< the subject of a CloudEvent
  std::string correlation = {};
};

/// The payload counts only if it is a CloudEvent in JSON, and is not kept.
[[nodiscard]] Sample read_sample(const Message& message);

/// The JSON in a payload; for a CloudEvent, its data. A discarded value if the payload is not JSON.
[[nodiscard]] nlohmann::json read_content(std::string_view payload);

/// The text of the header `name`, or else of the member with that dotted path or JSON pointer in the payload or in its
/// CloudEvent's data. Empty if there is none.
[[nodiscard]] std::string read_value(const std::map<std::string, std::string>& headers, std::string_view payload,
                                     const std::string& name);

}  // namespace quadrille::observe
