#include "runtime/config/settings_file.hpp"

#include "core/lower_case.hpp"
#include "core/text_file.hpp"
#include "core/utf8.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <stdexcept>

namespace quadrille::runtime {
namespace {

class SettingsParser {
 public:
  SettingsParser(const std::string& file, std::string_view text) : file_(file), rest_(text) {}

  std::vector<SettingsEntry> parse() {
    std::vector<SettingsEntry> entries;
    for (skip_empty_lines(); !rest_.empty(); skip_empty_lines()) {
      if (!take("["))
        entries.push_back(entry());
      else if (lower_case(name()) != "default" || !take("]"))
        fail("sections are not supported; remove this line");
      skip_spaces();
      if (!at_line_end()) fail("unexpected text after the value; put the whole value in one pair of quotes");
    }
    return entries;
  }

 private:
  /// Web pages and word processors insert these; they look like a space or like nothing.
  static constexpr std::array<std::string_view, 8> invisible{"\u00a0", "\u2007", "\u2009", "\u200b",
                                                             "\u202f", "\u2060", "\u3000", "\ufeff"};
  static constexpr std::array<std::string_view, 8> typographic_quotes{"\u201c", "\u201d", "\u201e", "\u2018",
                                                                      "\u2019", "\u201a", "\u00ab", "\u00bb"};

  [[noreturn]] void fail(const std::string& message) const {
    throw std::runtime_error(file_ + ":" + std::to_string(line_) + ": " + message);
  }
  bool take(std::string_view text) {
    if (!rest_.starts_with(text)) return false;
    rest_.remove_prefix(text.size());
    return true;
  }
  char take_byte() {
    const char byte = rest_.front();
    rest_.remove_prefix(1);
    return byte;
  }
  [[nodiscard]] bool at_any(std::string_view bytes) const {
    return !rest_.empty() && bytes.find(rest_.front()) != std::string_view::npos;
  }
  [[nodiscard]] bool at_line_end() const { return rest_.empty() || at_any("\n#;"); }
  [[nodiscard]] bool at_quote() const { return at_any("\"'`"); }

  bool skip_spaces() {
    bool skipped = false;
    while (take(" ") || take("\t") || std::ranges::any_of(invisible, [this](auto space) { return take(space); }))
      skipped = true;
    return skipped;
  }
  void skip_empty_lines() {
    for (skip_spaces(); !rest_.empty() && at_line_end(); skip_spaces()) {
      rest_.remove_prefix(std::min(rest_.find('\n'), rest_.size()));
      if (take("\n")) ++line_;
    }
  }

  std::string name() {
    if (at_quote()) return quoted_value();
    std::string text;
    while (at_any("-_.") || (!rest_.empty() && std::isalnum(static_cast<unsigned char>(rest_.front())) != 0))
      text += take_byte();
    return text;
  }

  SettingsEntry entry() {
    SettingsEntry entry{.name = name(), .line = line_};
    skip_spaces();
    if (entry.name.empty() || !take("=")) fail("expected name = value; begin a comment with #");
    skip_spaces();
    if (at_list()) {
      entry.values = list();
    } else if (at_quote()) {
      while (at_quote()) {
        entry.values.push_back(quoted_value());
        skip_spaces();
        if (take(",")) skip_spaces();
      }
    } else {
      entry.values.push_back(at_line_end() ? "" : unquoted_value("\n"));
      entry.unquoted = true;
    }
    return entry;
  }

  /// An address such as [::1]:8080 is not a list.
  [[nodiscard]] bool at_list() const {
    const auto after_address = std::min(rest_.find_first_not_of("0123456789abcdefABCDEF:.", 1), rest_.size());
    return at_any("[") && !rest_.substr(after_address).starts_with("]:");
  }

  std::vector<std::string> list() {
    const int first_line = line_;
    std::vector<std::string> values;
    take("[");
    for (skip_empty_lines(); !rest_.empty() && !at_any("]"); skip_empty_lines()) {
      values.push_back(at_quote() ? quoted_value() : unquoted_value("\n,]"));
      skip_empty_lines();
      if (!take(",")) break;
    }
    if (take("]")) return values;
    line_ = first_line;
    fail("the list is incomplete; separate its values with commas and end it with ]");
  }

  std::string quoted_value() {
    const std::string quote(1, take_byte());
    std::string value;
    while (!take(quote)) {
      if (rest_.empty() || at_any("\n"))
        fail("the closing quote is missing or typographic; end the value with " + quote);
      if (quote == "\"" && (rest_.starts_with("\\\"") || rest_.starts_with("\\\\"))) take_byte();
      value += take_byte();
    }
    check_characters(value);
    return value;
  }

  /// A comment begins only after a space, so a URL can contain '#'.
  std::string unquoted_value(std::string_view terminators) {
    const auto start = rest_;
    std::string_view value;
    while (!rest_.empty() && !at_any(terminators)) {
      take_byte();
      value = start.substr(0, start.size() - rest_.size());
      if (skip_spaces() && at_line_end()) break;
    }
    if (std::ranges::any_of(typographic_quotes, [&](auto quote) { return value.starts_with(quote); }))
      fail("the value has typographic quotes; replace them with plain double quotes (\")");
    check_characters(value);
    return std::string(value);
  }

  void check_characters(std::string_view value) const {
    if (!is_text(value)) fail("the value is not UTF-8 (probably Latin-1 or Windows-1252); save the file as UTF-8");
    for (const auto space : invisible)
      if (value.find(space) != std::string_view::npos)
        fail("the value contains a no-break or zero-width space; delete it or type a plain space");
  }

  const std::string& file_;
  std::string_view rest_;
  int line_ = 1;
};

}  // namespace

std::vector<SettingsEntry> read_settings_file(const std::string& file) {
  constexpr std::size_t max_mib = 1;
  const auto text = read_text_file(file, max_mib);
  return SettingsParser(file, text).parse();
}

}  // namespace quadrille::runtime
