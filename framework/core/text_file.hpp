#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <string_view>

namespace quadrille {

/// The bytes after the UTF-8 byte order mark, with which Windows programs begin a text. nlohmann/json needs no such
/// help.
[[nodiscard]] std::string_view without_utf8_mark(std::string_view bytes);

/// Throws std::runtime_error, naming the file, if it is unreadable or larger than `max_mib` MiB.
[[nodiscard]] std::string read_file_bytes(const std::filesystem::path& file, std::size_t max_mib);

/// Like read_file_bytes(), for UTF-8 and for UTF-16 with a byte order mark. Returns UTF-8 without a mark, whose lines
/// end with LF. Also throws for a NUL, which other wide encodings would leave in the text.
[[nodiscard]] std::string read_text_file(const std::filesystem::path& file, std::size_t max_mib);

}  // namespace quadrille
