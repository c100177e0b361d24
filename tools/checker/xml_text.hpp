#pragma once

#include <string>
#include <string_view>

namespace quadrille::checker {

/// U+202A to U+202E and U+2066 to U+2069, in UTF-8.
inline bool turns_text_round(std::string_view sign) {
  const auto last = sign.size() == 3 ? static_cast<unsigned char>(sign[2]) : 0;
  return (sign.starts_with("\xE2\x80") && last >= 0xAA && last <= 0xAE) ||
         (sign.starts_with("\xE2\x81") && last >= 0xA6 && last <= 0xA9);
}

/// Text for an XML element or attribute. What XML 1.0 cannot hold becomes U+FFFD, and so do signs that turn round the
/// text beside them: one name would look like another.
inline std::string xml_text(std::string_view text) {
  static constexpr std::string_view unknown = "\xEF\xBF\xBD";
  std::string result;
  result.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\xE2' && turns_text_round(text.substr(i, 3))) {
      result += unknown;
      i += 2;
      continue;
    }
    switch (c) {
      case '&':
        result += "&amp;";
        break;
      case '<':
        result += "&lt;";
        break;
      case '>':
        result += "&gt;";
        break;
      case '"':
        result += "&quot;";
        break;
      default:
        if (static_cast<unsigned char>(c) < 0x20 && c != '\n' && c != '\t')
          result += unknown;
        else
          result += c;
    }
  }
  return result;
}

}  // namespace quadrille::checker
