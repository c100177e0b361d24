#pragma once

#include <functional>
#include <string>
#include <vector>

namespace quadrille::runtime {

/// Decides where a value without quotes ends.
enum class SettingForm {
  text,  ///< may contain '#' and commas
  word,  ///< a number, time or choice
  list,  ///< words that commas or spaces separate
};

struct SettingsEntry {
  std::string name;
  std::vector<std::string> values;
  int line = 0;
};

/// Reads `name = value` lines, the flat subset of TOML and INI. CLI11's reader is not used because it cuts values at
/// '#' and differs between versions, and a TOML library refuses unquoted values. Throws std::runtime_error with file,
/// line, cause and fix. Slips that release 0.1.0 accepted get a warning on standard error. No message contains a value.
[[nodiscard]] std::vector<SettingsEntry> read_settings_file(
    const std::string& file, const std::function<SettingForm(const std::string&)>& form_of);

}  // namespace quadrille::runtime
