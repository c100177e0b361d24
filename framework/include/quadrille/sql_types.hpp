#pragma once

/// Further types for Step::query(): arrays, and the bytes of a bytea column.
///
///     step.execute("INSERT INTO parcels VALUES ($1, $2)", order.items(), order.label());
///     step.query<std::vector<std::string>, quadrille::Bytea>("SELECT items, label FROM parcels");
#include "quadrille/sql.hpp"  // IWYU pragma: export

#include <google/protobuf/repeated_field.h>

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quadrille {

/// A bytea column in the type of Protobuf's `bytes`. As a plain std::string, the column has its hexadecimal text.
struct Bytea {
  std::string bytes;
  friend bool operator==(const Bytea&, const Bytea&) = default;
};

/// A `bytes` field for a statement whose parameter types the server does not tell, such as CALL.
[[nodiscard]] inline Bytea bytea(std::string_view bytes) { return {std::string(bytes)}; }

/// The same for a `repeated bytes` field.
[[nodiscard]] inline std::vector<Bytea> bytea(const google::protobuf::RepeatedPtrField<std::string>& values) {
  std::vector<Bytea> array;
  for (const auto& value : values) array.push_back(bytea(value));
  return array;
}

/// @cond
namespace sql_detail {

template <>
struct DefaultSqlType<Bytea> {
  using Conversion = SqlType<std::vector<std::byte>>;

  static std::string write(const Bytea& value) {
    const auto bytes = std::as_bytes(std::span(value.bytes));
    return Conversion::write({bytes.begin(), bytes.end()});
  }
  static bool read(const std::string& text, Bytea& value) {
    std::vector<std::byte> bytes;
    if (!Conversion::read(text, bytes)) return false;
    value.bytes.assign(reinterpret_cast<const char*>(bytes.data()), bytes.size());
    return true;
  }
};

using ArrayElements = std::vector<std::optional<std::string>>;

/// An array in PostgreSQL's text form.
[[nodiscard]] std::string write_array(const ArrayElements& elements);
/// The elements of an array as PostgreSQL prints it. Nothing for other text, and for several dimensions.
[[nodiscard]] std::optional<ArrayElements> array_elements(std::string_view text, char delimiter = ',');

template <class Element>
bool read_array_element(const std::optional<std::string>& text, Element& element) {
  if constexpr (Optional<Element>)
    return !text || read_array_element(text, element.emplace());
  else
    return text && SqlType<Element>::read(*text, element);
}

template <class Array>
struct ArraySqlType {
  using Element = typename Array::value_type;
  // As an array, the bytes 1 and 2 would reach a bytea column as the five characters {1,2}.
  static_assert(!std::same_as<Element, char> && !std::same_as<Element, unsigned char>,
                "pass bytes as quadrille::Bytea or std::vector<std::byte>");

  static constexpr bool is_array = true;

  static std::string write(const Array& array) {
    ArrayElements elements;
    for (const Element& element : array) elements.push_back(text_of(element));
    return write_array(elements);
  }
  static bool read(const std::string& text, Array& array) {
    const auto elements = array_elements(text);
    if (!elements) return false;
    for (const auto& element_text : *elements) {
      Element element{};
      if (!read_array_element(element_text, element)) return false;
      if constexpr (requires { array.push_back(std::move(element)); })
        array.push_back(std::move(element));
      else
        *array.Add() = std::move(element);
    }
    return true;
  }
};

template <class Element>
struct DefaultSqlType<std::vector<Element>> : ArraySqlType<std::vector<Element>> {};
template <class Element>
struct DefaultSqlType<google::protobuf::RepeatedField<Element>>
    : ArraySqlType<google::protobuf::RepeatedField<Element>> {};
template <class Element>
struct DefaultSqlType<google::protobuf::RepeatedPtrField<Element>>
    : ArraySqlType<google::protobuf::RepeatedPtrField<Element>> {};

}  // namespace sql_detail
/// @endcond
}  // namespace quadrille
