#pragma once

#include "quadrille/error.hpp"

#include <array>
#include <charconv>
#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

namespace google::protobuf {
class Timestamp;
}  // namespace google::protobuf

namespace quadrille {

/// The parameter of Step::sql() that stands for NULL. PostgreSQL's text cannot contain its NUL bytes.
inline constexpr std::string_view sql_null{"\0NULL\0", 6};

/// PostgreSQL has rejected the data of Step::query(), as for a constraint, a policy of row security or by
/// RAISE. Only that statement is undone, so the step may catch this and continue. Timeouts and missing privileges are
/// other Errors.
class SqlError final : public Error {
 public:
  SqlError(const Error& error, std::string sqlstate, std::string constraint)
      : Error(error), sqlstate_(std::move(sqlstate)), constraint_(std::move(constraint)) {}

  /// Such as "23505" for a unique violation.
  [[nodiscard]] const std::string& sqlstate() const { return sqlstate_; }
  /// The name of the violated constraint, or an empty text.
  [[nodiscard]] const std::string& constraint() const { return constraint_; }

 private:
  std::string sqlstate_;
  std::string constraint_;
};

namespace sql_detail {

/// The conversion of a type for which no specialization of SqlType matches. Add further built-in types here, because a
/// new specialization of SqlType would conflict with those that programs already have.
template <class Value>
struct DefaultSqlType {};

/// A time as google.protobuf.Timestamp has it.
struct Instant {
  std::int64_t seconds = 0;
  std::int32_t nanos = 0;
};

/// Throws Error(park) outside the years 1 to 9999.
[[nodiscard]] std::string write_time(Instant time);
/// Reads PostgreSQL's ISO style. A time without a zone is UTC.
[[nodiscard]] std::optional<Instant> read_time(const std::string& text);
/// Begins a parameter that a bytea would not read as the same bytes. The runtime asks the server for its type.
inline constexpr std::string_view maybe_bytes{"\0BYTES\0", 7};
/// The parameter for a string, or for the text of an array of strings.
[[nodiscard]] std::string string_parameter(std::string text);
/// Throws Error(park), because PostgreSQL's text cannot hold that byte.
void require_no_nul(std::string_view text);
/// A parameter as the step has given it.
[[nodiscard]] inline std::string_view unmarked(std::string_view parameter) {
  return parameter.substr(parameter.starts_with(maybe_bytes) ? maybe_bytes.size() : 0);
}
[[nodiscard]] std::string write_bytea(std::string_view bytes);
[[nodiscard]] std::optional<std::string> read_bytea(std::string_view text);

/// timestamptz. It is a template, so that this header needs only the declaration of Timestamp.
template <class Time>
  requires std::same_as<Time, google::protobuf::Timestamp>
struct DefaultSqlType<Time> {
  static std::string write(const Time& value) { return write_time({value.seconds(), value.nanos()}); }
  static bool read(const std::string& text, Time& value) {
    const auto time = read_time(text);
    if (!time) return false;
    value.set_seconds(time->seconds);
    value.set_nanos(time->nanos);
    return true;
  }
};

/// timestamptz, for the times of Step and others of the system's clock.
template <class Duration>
struct DefaultSqlType<std::chrono::sys_time<Duration>> {
  static std::string write(std::chrono::sys_time<Duration> value) {
    const auto seconds = std::chrono::floor<std::chrono::seconds>(value);
    const auto nanos = std::chrono::floor<std::chrono::nanoseconds>(value - seconds);
    return write_time({seconds.time_since_epoch().count(), static_cast<std::int32_t>(nanos.count())});
  }
  static bool read(const std::string& text, std::chrono::sys_time<Duration>& value) {
    const auto time = read_time(text);
    if (!time) return false;
    const auto micros = std::chrono::seconds(time->seconds) + std::chrono::microseconds(time->nanos / 1000);
    const std::chrono::duration<double> exact = micros;
    if (exact <= Duration::min() || exact >= Duration::max()) return false;  // nanoseconds end in the year 2262
    value = std::chrono::sys_time<Duration>(std::chrono::floor<Duration>(micros));
    return true;
  }
};

}  // namespace sql_detail

/// Converts a parameter or column of Step::query() to and from PostgreSQL's text format. Specialize it for your own
/// types. read() returns false for a text that is no such value. google.protobuf.Timestamp and the time points of
/// std::chrono::system_clock are a timestamptz, unless one of your specializations matches them.
/// quadrille/sql_types.hpp adds arrays in the same way.
template <class Value>
struct SqlType : sql_detail::DefaultSqlType<Value> {};

template <>
struct SqlType<std::string> {
  static std::string write(const std::string& value) { return value; }
  static bool read(const std::string& text, std::string& value) {
    value = text;
    return true;
  }
};

template <>
struct SqlType<bool> {
  static std::string write(bool value) { return value ? "t" : "f"; }
  static bool read(const std::string& text, bool& value) {
    value = text == "t";
    return value || text == "f";
  }
};

template <class Number>
  requires std::is_arithmetic_v<Number>
struct SqlType<Number> {
  static std::string write(Number value) {
    std::array<char, 64> text{};
    return {text.data(), std::to_chars(text.data(), text.data() + text.size(), value).ptr};
  }
  static bool read(const std::string& text, Number& value) {
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    return error == std::errc{} && end == text.data() + text.size();
  }
};

/// bytea
template <>
struct SqlType<std::vector<std::byte>> {
  static std::string write(const std::vector<std::byte>& value) {
    return sql_detail::write_bytea({reinterpret_cast<const char*>(value.data()), value.size()});
  }
  static bool read(const std::string& text, std::vector<std::byte>& value) {
    const auto bytes = sql_detail::read_bytea(text);
    if (!bytes) return false;
    for (const char byte : *bytes) value.push_back(static_cast<std::byte>(byte));
    return true;
  }
};

namespace sql_detail {

template <class Value>
concept Optional = std::same_as<Value, std::optional<typename Value::value_type>>;

/// A string, or an optional value or an array of strings. Protobuf's `bytes` is a string too.
template <class Value>
constexpr bool holds_strings() {
  if constexpr (std::convertible_to<const Value&, std::string_view>)
    return true;
  else if constexpr (Optional<Value> || requires { SqlType<Value>::is_array; })
    return holds_strings<typename Value::value_type>();
  else
    return false;
}

/// Nothing for NULL.
template <class Value>
std::optional<std::string> text_of(const Value& value) {
  if constexpr (std::same_as<Value, std::nullopt_t> || std::same_as<Value, std::nullptr_t>)
    return std::nullopt;
  else if constexpr (Optional<Value>)
    return value ? text_of(*value) : std::nullopt;
  else if constexpr (std::convertible_to<const Value&, std::string_view>)
    return std::string(std::string_view(value));
  else
    return text_of(SqlType<Value>::write(value));
}

template <class Value>
std::string parameter(const Value& value) {
  auto text = text_of(value);
  if (!text) return std::string(sql_null);
  if (holds_strings<Value>()) return string_parameter(std::move(*text));
  require_no_nul(*text);
  return std::move(*text);
}

template <class Value>
void read_column(const std::optional<std::string>& text, std::size_t index, Value& value) {
  if constexpr (Optional<Value>) {
    if (text) read_column(text, index, value.emplace());
  } else if (!text || !SqlType<Value>::read(*text, value)) {
    throw Error(Disposition::park,
                "column " + std::to_string(index + 1) + " of the query " +
                    (text ? "does not fit the requested C++ type" : "is NULL; read it as std::optional"),
                ReasonClass::technical);
  }
}

template <class... Columns, std::size_t... Index>
std::tuple<Columns...> read_row(const std::vector<std::optional<std::string>>& row, std::index_sequence<Index...>) {
  if (sizeof...(Columns) > 0 && row.size() != sizeof...(Columns))
    throw Error(Disposition::park,
                "the query returns " + std::to_string(row.size()) + " columns, but " +
                    std::to_string(sizeof...(Columns)) + " types are given",
                ReasonClass::technical);
  std::tuple<Columns...> values;
  (read_column(row[Index], Index, std::get<Index>(values)), ...);
  return values;
}

}  // namespace sql_detail
}  // namespace quadrille
