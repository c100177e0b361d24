#pragma once

#include <span>
#include <string>
#include <string_view>

namespace quadrille::provider {

/// The text with `***` in place of each secret, because a provider may quote one and answers are recorded. A secret is
/// a token or `user:password`. JSON stays valid, and nothing else changes.
[[nodiscard]] std::string masked(std::string_view text, std::span<const std::string> secrets);

}  // namespace quadrille::provider
