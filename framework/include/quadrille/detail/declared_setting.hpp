#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <functional>
#include <limits>
#include <mutex>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>

/// @cond
/// What Setting and Secret share. Programs do not use it.
namespace quadrille::runtime {
class OwnSettings;
}  // namespace quadrille::runtime

namespace quadrille::detail {

template <class Value>
concept SettingType = std::integral<Value> || std::same_as<Value, double> || std::same_as<Value, std::string> ||
                      std::same_as<Value, std::chrono::milliseconds>;

using SettingValue = std::variant<bool, std::int64_t, double, std::string, std::chrono::milliseconds>;

template <class Value>
using Stored = std::conditional_t<std::integral<Value> && !std::same_as<Value, bool>, std::int64_t, Value>;

template <class Value>
SettingValue stored_value(const Value& value) {
  return SettingValue(std::in_place_type<Stored<Value>>, static_cast<Stored<Value>>(value));
}

enum class SettingKind : std::uint8_t { boolean, integer, number, text, time, secret };

struct TypeOfSetting {
  SettingKind kind = SettingKind::text;
  std::int64_t min = 0;  ///< of an integer
  std::int64_t max = 0;
  bool operator==(const TypeOfSetting&) const = default;
};

template <class Value>
constexpr TypeOfSetting setting_type() {
  if constexpr (std::same_as<Value, bool>) {
    return {.kind = SettingKind::boolean};
  } else if constexpr (std::integral<Value>) {
    using Limits = std::numeric_limits<Value>;
    constexpr auto widest = std::numeric_limits<std::int64_t>::max();
    return {.kind = SettingKind::integer,
            .min = static_cast<std::int64_t>(+Limits::min()),
            .max = std::cmp_less(+Limits::max(), widest) ? static_cast<std::int64_t>(Limits::max()) : widest};
  } else if constexpr (std::same_as<Value, double>) {
    return {.kind = SettingKind::number};
  } else {
    return {.kind = std::same_as<Value, std::string> ? SettingKind::text : SettingKind::time};
  }
}

/// One declaration. It is in the process's list of settings while it lives.
class DeclaredSetting {
 public:
  struct Declaration {
    std::string name;
    std::string description;
    TypeOfSetting type;
    std::optional<SettingValue> default_value{};
    std::function<std::string()> check{};  ///< runs when all settings have their values
  };
  explicit DeclaredSetting(Declaration declaration);
  ~DeclaredSetting();
  DeclaredSetting(const DeclaredSetting&) = delete;
  DeclaredSetting& operator=(const DeclaredSetting&) = delete;

  [[nodiscard]] SettingValue value() const;
  void set(SettingValue value);
  /// Whether run() or a Runtime has read the settings for it.
  [[nodiscard]] bool is_configured() const;
  void place_in(const void* owner);

 private:
  friend class runtime::OwnSettings;
  [[nodiscard]] std::string secret_in(const std::string& file) const;

  const Declaration declaration_;
  const void* place_ = this;  ///< guarded by the list's mutex
  bool is_late_ = false;      ///< declared after run() has read the settings
  bool is_claimed_ = false;   ///< as a member of a Runtime's participant; guarded by the list's mutex
  mutable std::mutex mutex_;
  std::optional<SettingValue> fallback_;  ///< the default, or the value of set()
  std::optional<SettingValue> given_;     ///< by an operator; of a secret, the name of its file
  mutable std::string last_secret_;
  mutable bool was_read_ = false;
  bool is_configured_ = false;
};

class SettingAccess {
 public:
  [[nodiscard]] static bool is_configured(const auto& setting) { return setting.declared_.is_configured(); }
  /// Settings on the heap count as members of the participant that contains `owner`.
  static void place_in(const void* owner, auto&... settings) { (settings.declared_.place_in(owner), ...); }
};

}  // namespace quadrille::detail
/// @endcond
