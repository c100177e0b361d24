#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <string_view>

namespace quadrille {

inline constexpr std::string_view utf8_bom = "\xEF\xBB\xBF";

/// The iconv name of the UTF-16 or UTF-32 encoding that the first bytes of a text show; empty for other encodings.
[[nodiscard]] std::string wide_encoding(std::string_view bytes);

/// Throws std::runtime_error, naming the file, if it is unreadable or larger than `max_mib` MiB.
[[nodiscard]] std::string read_file_bytes(const std::filesystem::path& file, std::size_t max_mib);

/// Like read_file_bytes(), but converts UTF-16 and UTF-32 to UTF-8, drops the byte order mark and ends lines with LF.
[[nodiscard]] std::string read_text_file(const std::filesystem::path& file, std::size_t max_mib);

}  // namespace quadrille
