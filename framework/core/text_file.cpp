#include "core/text_file.hpp"

#include <array>
#include <cstdint>
#include <fstream>
#include <iconv.h>
#include <optional>
#include <stdexcept>

namespace quadrille {
namespace {

std::optional<std::string> convert_to_utf8(std::string bytes, const std::string& encoding) {
  std::string text(2 * bytes.size(), '\0');
  auto* converter = iconv_open("UTF-8", encoding.c_str());
  if (reinterpret_cast<std::intptr_t>(converter) == -1) return std::nullopt;
  auto* from = bytes.data();
  auto* to = text.data();
  auto unread = bytes.size();
  auto unused = text.size();
  iconv(converter, &from, &unread, &to, &unused);
  iconv_close(converter);
  if (unread > 0) return std::nullopt;
  text.resize(text.size() - unused);
  return text;
}

}  // namespace

std::string wide_encoding(std::string_view bytes) {
  using namespace std::string_view_literals;
  if (bytes.starts_with("\xFF\xFE\0\0"sv)) return "UTF-32LE";
  if (bytes.starts_with("\0\0\xFE\xFF"sv)) return "UTF-32BE";
  if (bytes.starts_with("\xFF\xFE")) return "UTF-16LE";
  if (bytes.starts_with("\xFE\xFF")) return "UTF-16BE";
  // Without a byte order mark, every second byte of ASCII text is zero.
  if (bytes.size() < 4) return {};
  if (bytes[0] != 0 && bytes[1] == 0 && bytes[2] != 0 && bytes[3] == 0) return "UTF-16LE";
  if (bytes[0] == 0 && bytes[1] != 0 && bytes[2] == 0 && bytes[3] != 0) return "UTF-16BE";
  return {};
}

std::string read_file_bytes(const std::filesystem::path& file, std::size_t max_mib) {
  std::ifstream input(file, std::ios::binary);
  std::string bytes;
  std::array<char, 8192> block{};
  while (input) {
    const auto count = static_cast<std::size_t>(input.read(block.data(), block.size()).gcount());
    if (bytes.size() + count > max_mib << 20U)
      throw std::runtime_error(file.string() + " is larger than the limit of " + std::to_string(max_mib) +
                               " MiB; check that it is the right file");
    bytes.append(block.data(), count);
  }
  if (!input.eof()) throw std::runtime_error("cannot read " + file.string() + "; check the path and its permissions");
  return bytes;
}

std::string read_text_file(const std::filesystem::path& file, std::size_t max_mib) {
  auto bytes = read_file_bytes(file, max_mib);
  if (const auto encoding = wide_encoding(bytes); !encoding.empty()) {
    auto converted = convert_to_utf8(std::move(bytes), encoding);
    if (!converted) throw std::runtime_error(file.string() + " is not valid " + encoding + "; save it as UTF-8");
    bytes = std::move(*converted);
  }
  std::string text;
  text.reserve(bytes.size());
  for (auto at = bytes.starts_with(utf8_bom) ? utf8_bom.size() : 0; at < bytes.size(); ++at) {
    if (bytes[at] == '\r' && bytes[at + 1] == '\n') continue;
    text += bytes[at] == '\r' ? '\n' : bytes[at];
  }
  return text;
}

}  // namespace quadrille
