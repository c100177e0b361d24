#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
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
  std::string prefix = {};  ///< `payment` in `payment.batch`
};

/// Reads `name = value` lines, the flat subset of TOML and INI. CLI11's reader is not used because it cuts values at
/// '#' and differs between versions, and a TOML library refuses unquoted values. Throws std::runtime_error with file,
/// line, cause and fix. No message contains a value.
/// `{config-folder}` in a value is replaced with the folder of the file.
[[nodiscard]] std::vector<SettingsEntry> read_settings_file(
    const std::string& file, const std::function<SettingForm(const std::string&)>& form_of);

/// The value of `participant`. Empty also for a pipe, which can be read only once. Throws like read_settings_file().
[[nodiscard]] std::optional<std::string> participant_in_file(const std::string& file);

/// A program with several participants passes each of their names in this hidden flag.
inline constexpr const char* program_participant_flag = "--program-participant";

[[nodiscard]] std::string fill_placeholder(std::string text, std::string_view placeholder, const std::string& value);

}  // namespace quadrille::runtime
