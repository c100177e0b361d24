#pragma once

#include "quadrille/detail/declared_setting.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

namespace quadrille {

/// A setting of your service. Declare it as a member of a step class or at namespace scope, and read it in a step:
///
///     quadrille::Setting<int> fee{"fee", "Cents per order", 30};
///     ... order.cents() + fee.get() ...
///
/// That adds the flag `--fee`, the variable `QUADRILLE_FEE` and the line `fee = 30` of the settings file. `Value` is a
/// bool, an integer, a double, a std::string or std::chrono::milliseconds. Thread-safe.
template <detail::SettingType Value>
class Setting {
 public:
  /// Returns what is wrong with a value, or an empty text.
  using Check = std::function<std::string(const Value&)>;

  /// `name` has lower-case letters, digits and dashes. A setting without a default is required.
  Setting(std::string name, std::string description, std::optional<Value> default_value = std::nullopt,
          Check check = {})
      : declared_({.name = std::move(name),
                   .description = std::move(description),
                   .type = detail::setting_type<Value>(),
                   .default_value = default_value ? std::optional(detail::stored_value(*default_value)) : std::nullopt,
                   .check = [this, check = std::move(check)] { return check ? check(get()) : std::string(); }}) {}

  /// Throws Error(stop) if a required setting has no value, which can happen only where no start has checked it, as in
  /// a unit test or a replay. A constructor must not call it, because it runs before the settings are read.
  [[nodiscard]] Value get() const { return static_cast<Value>(std::get<detail::Stored<Value>>(declared_.value())); }
  /// Gives it a value in a test. Before run() or a Runtime has read the settings, it replaces the default.
  void set(const Value& value) { declared_.set(detail::stored_value(value)); }

 private:
  friend class detail::SettingAccess;
  detail::DeclaredSetting declared_;
};

/// A secret of your service, which an operator provides in a file:
///
///     quadrille::Secret key{"webhook-key", "Key that signs the webhooks"};
///
/// That adds the flag `--webhook-key-file`, the variable `QUADRILLE_WEBHOOK_KEY_FILE` and the line `webhook-key-file`
/// of the settings file. Nothing prints the content. Thread-safe.
class Secret {
 public:
  enum class Need : std::uint8_t { required, optional };

  Secret(const std::string& name, std::string description, Need need = Need::required)
      : declared_({.name = name + "-file",
                   .description = std::move(description),
                   .type = {.kind = detail::SettingKind::secret},
                   .default_value =
                       need == Need::optional ? std::optional(detail::SettingValue(std::string())) : std::nullopt}) {}

  /// The file's current content without its final line ends, so a rotated secret needs no restart. While the file is
  /// missing or empty, the previous content stays. Empty for an optional secret without a file. Throws like
  /// Setting::get(). Call it inside the function of a Step::call(), so that a replay does not need the secret.
  [[nodiscard]] std::string get() const { return std::get<std::string>(declared_.value()); }
  /// Gives it a content in a test.
  void set(std::string content) { declared_.set(std::move(content)); }

 private:
  friend class detail::SettingAccess;
  detail::DeclaredSetting declared_;
};

}  // namespace quadrille
