#pragma once

#include <string>
#include <string_view>

namespace quadrille::tracker {

/// Compares without telling by its time where two texts differ.
[[nodiscard]] bool same_secret(std::string_view one, std::string_view other);

/// The first line of the file of a setting; empty where it names none. Throws Error(stop) that names the setting when
/// it cannot be read, or has less than 32 signs: guesses are not slowed down, and what people think up is longer than
/// that only where it is hard to guess.
[[nodiscard]] std::string read_token(const std::string& setting, const std::string& file);

}  // namespace quadrille::tracker
