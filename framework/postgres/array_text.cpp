#include "postgres/array_text.hpp"

#include "core/hex.hpp"
#include "quadrille/error.hpp"
#include "quadrille/sql.hpp"

#include <array>
#include <cstdint>

namespace quadrille::postgres {

void ArrayText::separate() {
  if (text_.size() > 1) text_ += ',';
}

void ArrayText::add(std::string_view element) {
  separate();
  text_ += '"';
  std::size_t copied = 0;
  for (std::size_t i = 0; i < element.size(); ++i)
    if (element[i] == '"' || element[i] == '\\') {
      text_.append(element.substr(copied, i - copied)) += '\\';
      copied = i;
    }
  text_ += element.substr(copied);
  text_ += '"';
}

void ArrayText::add(std::int64_t element) {
  separate();
  text_ += std::to_string(element);
}

void ArrayText::add_null() {
  separate();
  text_ += "NULL";
}

void ArrayText::add_bytes(std::string_view bytes) {
  separate();
  text_.reserve(text_.size() + 2 * bytes.size() + 6);
  text_ += "\"\\\\x";
  text_ += hex_encode(bytes);
  text_ += '"';
}

std::string array_of(std::span<const std::string> elements) {
  ArrayText array;
  for (const auto& element : elements) array.add(element);
  return array.str();
}

std::vector<std::string> columns_of(std::span<const StreamName> streams) {
  std::array<ArrayText, 2> columns;
  for (const auto& stream : streams) {
    columns[0].add(stream.category);
    columns[1].add(stream.key);
  }
  return {columns[0].str(), columns[1].str()};
}

std::string to_bytea(std::string_view bytes) { return sql_detail::write_bytea(bytes); }

std::string from_bytea(std::string_view text) {
  auto bytes = sql_detail::read_bytea(text);
  if (!bytes)
    throw Error(Disposition::stop, "PostgreSQL sent a bytea value that is not in hex format; set bytea_output to hex");
  return std::move(*bytes);
}

}  // namespace quadrille::postgres
