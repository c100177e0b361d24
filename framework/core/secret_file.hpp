#pragma once

#include "core/text_file.hpp"
#include "quadrille/error.hpp"

#include <filesystem>
#include <stdexcept>
#include <string>

namespace quadrille {

/// Returns the first line of a text file. Throws Error(stop), starting with `setting`, if the file is unreadable or
/// larger than 1 MiB, or the line is empty.
[[nodiscard]] inline std::string read_secret_file(const std::string& setting, const std::filesystem::path& file) {
  std::string text;
  try {
    text = read_text_file(file, 1);
  } catch (const std::runtime_error& error) {
    throw Error(Disposition::stop, setting + ": " + error.what());
  }
  auto secret = text.substr(0, text.find('\n'));
  if (secret.empty())
    throw Error(Disposition::stop, setting + ": the first line is empty in " + file.string(), ReasonClass::technical);
  return secret;
}

}  // namespace quadrille
