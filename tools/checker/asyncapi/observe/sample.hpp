#pragma once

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
};

/// `headers` is the raw header block. The payload counts only if it is a CloudEvent in JSON, and is not kept.
[[nodiscard]] Sample read_sample(std::string subject, std::string_view headers, std::string_view payload);

}  // namespace quadrille::observe
