#include "postgres/replication/bytes.hpp"

#include "quadrille/error.hpp"

#include <array>

namespace quadrille::postgres {
namespace {

[[noreturn]] void malformed(const std::string& how) {
  throw Error(Disposition::retry, "PostgreSQL's replication stream: a message " + how);
}

template <class Number>
Number big_endian(std::string_view bytes) {
  Number value = 0;
  for (const char byte : bytes) value = static_cast<Number>(value << 8U | static_cast<unsigned char>(byte));
  return value;
}

}  // namespace

std::string_view ByteReader::bytes(std::size_t count) {
  if (count > rest_.size()) malformed("ends too early");
  const auto taken = rest_.substr(0, count);
  rest_.remove_prefix(count);
  return taken;
}

std::uint8_t ByteReader::u8() { return static_cast<std::uint8_t>(bytes(1).front()); }
std::uint16_t ByteReader::u16() { return big_endian<std::uint16_t>(bytes(2)); }
std::uint32_t ByteReader::u32() { return big_endian<std::uint32_t>(bytes(4)); }
std::uint64_t ByteReader::u64() { return big_endian<std::uint64_t>(bytes(8)); }

std::string_view ByteReader::text() {
  const auto end = rest_.find('\0');
  if (end == std::string_view::npos) malformed("ends within a name");
  const auto taken = bytes(end);
  rest_.remove_prefix(1);
  return taken;
}

void ByteReader::expect_end() const {
  if (!rest_.empty()) malformed("is longer than it should be");
}

void put_u32(std::string& bytes, std::uint32_t value) {
  const std::array word{static_cast<char>(value >> 24U), static_cast<char>(value >> 16U),
                        static_cast<char>(value >> 8U), static_cast<char>(value)};
  bytes.append(word.data(), word.size());
}

void put_u64(std::string& bytes, std::uint64_t value) {
  put_u32(bytes, static_cast<std::uint32_t>(value >> 32U));
  put_u32(bytes, static_cast<std::uint32_t>(value));
}

}  // namespace quadrille::postgres
