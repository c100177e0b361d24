#pragma once

#include <google/protobuf/message.h>

#include <array>
#include <charconv>
#include <cstddef>
#include <iterator>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace quadrille {

class Fields;

/// A type that lists its fields for the debugger:
///
///     void describe(quadrille::Fields& fields) const { fields.add("stage", stage).add("customer", customer); }
template <class State>
concept Describable = requires(const State& state, Fields& fields) { state.describe(fields); };

/// @cond
namespace detail {

/// GCC and Clang end the signature with `Value = Stage::placed]`, or with `Value = (Stage)7]` if it has no name.
template <auto Value>
const char* enumerator_signature() {
  return __PRETTY_FUNCTION__;
}

template <class Enum, std::size_t... Numbers>
std::string enumerator_name(Enum value, std::index_sequence<Numbers...>) {
  std::string_view name;
  static_cast<void>(
      ((value == static_cast<Enum>(Numbers) && !(name = enumerator_signature<static_cast<Enum>(Numbers)>()).empty()) ||
       ...));
  if (name.empty()) return {};
  name.remove_suffix(1);
  name.remove_prefix(name.find_last_of(": )") + 1);
  return name.front() >= '0' && name.front() <= '9' ? std::string() : std::string(name);
}

}  // namespace detail
/// @endcond

/// Receives the fields of an aggregate's state when the debugger asks for it. It is never used while a step runs.
class Fields {
 public:
  virtual ~Fields() = default;

  /// `value` is a bool, number, string, enum, duration, time point, Protobuf message or Describable type, or an
  /// optional, smart pointer, pair, container or map of those.
  template <class Value>
  Fields& add(std::string_view name, const Value& value) {
    return below((path_.empty() ? "" : ".") + std::string(name), value);
  }

 protected:
  /// @cond
  virtual void put(const std::string& path, std::string_view value, bool is_string) = 0;
  virtual void put(const std::string& path, const google::protobuf::Message& message) = 0;
  [[nodiscard]] virtual bool is_full() const = 0;
  /// @endcond

 private:
  template <class Value>
  Fields& below(const std::string& suffix, const Value& value) {
    const auto length = path_.size();
    path_ += suffix;
    if (!is_full()) visit(value);
    path_.resize(length);
    return *this;
  }

  template <class Value>
  static std::string text_of(const Value& value) {
    if constexpr (std::is_same_v<Value, bool>) {
      return value ? "true" : "false";
    } else if constexpr (std::is_arithmetic_v<Value>) {
      std::array<char, 64> digits{};
      return {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), value).ptr};
    } else if constexpr (std::is_enum_v<Value>) {
      std::string name;
      if constexpr (google::protobuf::is_proto_enum<Value>::value) {
        if (const auto* known = google::protobuf::GetEnumDescriptor<Value>()->FindValueByNumber(value))
          name = known->name();
      } else if constexpr (requires { Value{0}; }) {  // only then is every number a valid value
        name = detail::enumerator_name(value, std::make_index_sequence<64>());
      }
      return name.empty() ? std::to_string(static_cast<std::underlying_type_t<Value>>(value)) : name;
    } else {
      return std::string(std::string_view(value));
    }
  }

  template <class Value>
  static constexpr bool is_string = std::is_convertible_v<const Value&, std::string_view>;
  template <class Value>
  static constexpr bool is_scalar = std::is_arithmetic_v<Value> || std::is_enum_v<Value> || is_string<Value>;

  template <class Value>
  void visit(const Value& value) {
    if constexpr (Describable<Value>) {
      value.describe(*this);
    } else if constexpr (std::is_base_of_v<google::protobuf::Message, Value>) {
      put(path_, value);
    } else if constexpr (is_scalar<Value>) {
      put(path_, text_of(value), is_string<Value>);
    } else if constexpr (requires { std::begin(value); }) {
      visit_elements(value);
    } else if constexpr (requires { value.time_since_epoch(); }) {
      visit(value.time_since_epoch());
    } else if constexpr (requires { Value::period::den; }) {
      const auto seconds = static_cast<double>(value.count()) * Value::period::num / Value::period::den;
      put(path_, text_of(seconds) + " s", false);
    } else if constexpr (requires { value.second; }) {
      add("first", value.first).add("second", value.second);
    } else {
      static_assert(
          requires { *value; },
          "Fields::add does not know this type: give it `void describe(quadrille::Fields&) const`");
      if (value)
        visit(*value);
      else
        put(path_, "null", false);
    }
  }

  template <class Range>
  void visit_elements(const Range& range) {
    std::size_t index = 0;
    for (const auto& element : range) {
      if (is_full()) return;
      if constexpr (requires {
                      requires is_scalar<typename Range::key_type>;
                      typename Range::mapped_type;
                    })
        below("[" + text_of(element.first) + "]", element.second);
      else
        below("[" + std::to_string(index) + "]", element);
      ++index;
    }
    if (index == 0) put(path_, "[]", false);
  }

  std::string path_;
};

}  // namespace quadrille
