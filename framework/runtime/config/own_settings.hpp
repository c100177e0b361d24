#pragma once

#include "quadrille/detail/declared_setting.hpp"
#include "runtime/config/settings.hpp"

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace CLI {  // NOLINT(readability-identifier-naming): CLI11's own
class App;
}

namespace quadrille::runtime {

class Configuration;

/// Makes options of the Setting and Secret objects that exist in this process, and gives those their values.
class OwnSettings {
 public:
  /// Call it after the framework's options have been added. `configuration` reports a name that cannot be used, and
  /// must not be read after this object has ended.
  OwnSettings(CLI::App& app, Configuration& configuration, SettingsScope scope);
  OwnSettings(const OwnSettings&) = delete;
  OwnSettings& operator=(const OwnSettings&) = delete;
  ~OwnSettings() = default;

  /// Of all declarations that exist.
  [[nodiscard]] static std::set<std::string> names();
  /// While the result lives, nothing will read settings again. A new declaration then fails when it is used, because it
  /// would silently keep its default.
  [[nodiscard]] static std::shared_ptr<void> close();

 private:
  using Declared = detail::DeclaredSetting;

  /// Whether it certainly belongs to the participant that is being configured.
  [[nodiscard]] bool is_own(const Declared& setting) const;
  void add(CLI::App& app, Configuration& configuration, const Declared& setting);
  /// These throw CLI::ValidationError.
  void apply();
  void assign(Declared& setting) const;
  void verify(const Declared& setting) const;

  const SettingsScope scope_;
  std::map<std::string, detail::TypeOfSetting> types_;
  std::map<std::string, detail::SettingValue> given_;
};

/// For `case run`: reads the service's own settings from flags, variables and --config, and removes those flags from
/// `arguments`. None is required, and the file's other settings are ignored. Returns an exit code after an error.
[[nodiscard]] std::optional<int> take_replay_settings(std::vector<std::string>& arguments,
                                                      const std::string& participant);

}  // namespace quadrille::runtime
