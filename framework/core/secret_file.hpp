#pragma once

#include "quadrille/error.hpp"

#include <filesystem>
#include <fstream>
#include <string>

namespace quadrille {

/// Returns the first line of a file without its line ending (LF or CR LF). Throws Error(stop), starting with `setting`,
/// if the file is unreadable or the line is empty.
[[nodiscard]] inline std::string read_secret_file(const std::string& setting, const std::filesystem::path& file) {
  std::ifstream input(file);
  if (!input) throw Error(Disposition::stop, setting + ": cannot read " + file.string());
  std::string secret;
  std::getline(input, secret);
  if (secret.ends_with('\r')) secret.pop_back();
  if (secret.empty())
    throw Error(Disposition::stop, setting + ": the first line is empty in " + file.string(), ReasonClass::technical);
  return secret;
}

}  // namespace quadrille
