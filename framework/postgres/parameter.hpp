#pragma once

#include "core/stream_name.hpp"
#include "postgres/array_text.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quadrille::postgres {

/// Builds a one-dimensional array in PostgreSQL's binary form, which the server reads without parsing. The elements
/// decide the type: `text[]`, `bigint[]` or `bytea[]`. The statement must declare that type, and may cast it from
/// there.
class BinaryArray {
 public:
  BinaryArray() = default;
  explicit BinaryArray(std::span<const std::string> texts);

  void add(std::string_view text);
  void add(std::int64_t number);
  void add_bytes(std::string_view bytes);
  void add_null_bytes();

 private:
  friend class Parameter;
  void add_element(std::uint32_t type, std::string_view bytes);

  std::string elements_;  ///< each preceded by its length
  std::uint32_t count_ = 0;
  std::uint32_t type_ = 0;
  bool has_null_ = false;
  bool has_nul_in_text_ = false;
};

/// A parameter of a statement: a text, or a binary array.
class Parameter {
 public:
  // NOLINTBEGIN(google-explicit-constructor): a list of parameters is written as a list of their values
  Parameter(std::string text);
  Parameter(const char* text) : bytes_(text) {}
  /// An array is sent as text if it is empty, and so has no type, or if a text in it has a NUL and must be refused.
  Parameter(const BinaryArray& array);
  // NOLINTEND(google-explicit-constructor)

  [[nodiscard]] bool is_binary() const { return is_binary_; }
  [[nodiscard]] const std::string& bytes() const { return bytes_; }
  /// The text form, for a client that sends no other.
  [[nodiscard]] std::string text() const;
  [[nodiscard]] bool is_null() const { return is_null_; }
  [[nodiscard]] bool has_one_element() const { return elements_ == 1; }
  /// Replaces such an array by its element, which has no text().
  void unwrap();

 private:
  std::string bytes_;
  std::uint32_t elements_ = 0;  ///< of a binary array
  bool is_binary_ = false;
  bool is_null_ = false;
};
using ParameterList = std::vector<Parameter>;

/// Adds the text of each array as a further parameter.
void append_to(ParameterList& parameters, std::span<const ArrayText> columns);

/// The consumer, and arrays of the streams' categories and keys.
[[nodiscard]] ParameterList consumer_and_streams(std::string_view consumer, std::span<const StreamName> streams);

}  // namespace quadrille::postgres
