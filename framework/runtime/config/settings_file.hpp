#pragma once

#include <string>
#include <vector>

namespace quadrille::runtime {

struct SettingsEntry {
  std::string name;
  std::vector<std::string> values;
  bool unquoted = false;  ///< one value without quotes or brackets; a list setting splits it at spaces
  int line = 0;
};

/// Reads `name = value` lines, the flat subset of TOML and INI. CLI11's reader is not used because it cuts values at
/// '#' and differs between versions, and a TOML library refuses unquoted values. Throws std::runtime_error with file,
/// line, cause and fix. The message never contains a value.
[[nodiscard]] std::vector<SettingsEntry> read_settings_file(const std::string& file);

}  // namespace quadrille::runtime
