#include "core/strict_json.hpp"

#include "core/utf8.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <vector>

namespace quadrille {
namespace {

/// Builds the document from SAX events, so that a limit applies before the memory is allocated.
class StrictJsonBuilder {
 public:
  using Json = nlohmann::json;

  StrictJsonBuilder(std::string_view text, Json& document) : text_(text), slot_(&document) {}

  bool null() { return add(nullptr); }
  bool boolean(bool value) { return add(value); }
  bool number_integer(std::int64_t value) { return add(value); }
  bool number_unsigned(std::uint64_t value) { return add(value); }
  /// A large double may have been rounded. If the text shows that it was not, as with 1e18, it becomes an integer.
  bool number_float(double value, const std::string& text) {
    const bool large = std::abs(value) >= 0x1p53 && value >= -0x1p63 && value < 0x1p64;
    if (!large || std::strtold(text.c_str(), nullptr) != value) return add(value);
    return value < 0 ? add(static_cast<std::int64_t>(value)) : add(static_cast<std::uint64_t>(value));
  }
  bool string(std::string& value) { return add(std::move(value)); }
  static bool binary(Json::binary_t&) { return false; }
  bool start_object(std::size_t) { return open(Json::object()); }
  bool start_array(std::size_t) { return open(Json::array()); }
  bool end_object() { return close(); }
  bool end_array() { return close(); }

  bool key(std::string& name) {
    const auto [member, added] = open_.back()->get_ref<Json::object_t&>().try_emplace(name);
    if (!added) throw JsonError("duplicate key \"" + to_text(name.substr(0, 100)) + "\"; give each key once");
    slot_ = &member->second;
    return true;
  }

  bool parse_error(std::size_t bytes_read, const std::string&, const Json::exception& error) const {
    const auto at = std::min(bytes_read - 1, text_.size());
    const auto before = text_.substr(0, at);
    const auto line = std::ranges::count(before, '\n') + 1;
    const auto column = line == 1 ? at + 1 : at - before.rfind('\n');
    throw JsonError("invalid JSON at " + (line == 1 ? "" : "line " + std::to_string(line) + ", ") + "column " +
                    std::to_string(column) + ": " + cause(before, text_.substr(at), error));
  }

 private:
  static constexpr std::size_t max_depth = 100;
  static constexpr std::size_t max_values = 1'000'000;

  static std::string cause(std::string_view before, std::string_view rest, const Json::exception& error) {
    constexpr int number_overflow = 406;
    if (error.id == number_overflow) return "the number is too large";
    if (rest.empty()) return "the text ends before the value is complete";
    if (rest.front() == '/' || rest.front() == '#') return "JSON has no comments; remove the comment";
    const bool after_comma = before.substr(0, before.find_last_not_of(" \t\r\n") + 1).ends_with(',');
    if (rest == "," || (after_comma && (rest.front() == '}' || rest.front() == ']')))
      return "trailing comma; remove it";
    // Keep the library's description, without its prefix and without the input that it quotes.
    std::string description = error.what();
    description = description.substr(0, description.find("; last read"));
    if (const auto dash = description.find(" - "); dash != std::string::npos) description.erase(0, dash + 3);
    return description == "invalid literal" ? "unexpected character; JSON needs plain double quotes and plain spaces"
                                            : description;
  }

  bool add(Json value) {
    if (++values_ > max_values) throw JsonError("the JSON has more than " + std::to_string(max_values) + " values");
    if (!open_.empty() && open_.back()->is_array()) slot_ = &open_.back()->emplace_back();
    *slot_ = std::move(value);
    return true;
  }
  bool open(Json container) {
    if (open_.size() == max_depth)
      throw JsonError("the JSON is nested deeper than " + std::to_string(max_depth) + " levels");
    add(std::move(container));
    open_.push_back(slot_);
    return true;
  }
  bool close() {
    open_.pop_back();
    return true;
  }

  std::string_view text_;
  Json* slot_;  ///< receives the next value
  std::vector<Json*> open_;
  std::size_t values_ = 0;
};

}  // namespace

nlohmann::json parse_strict_json(std::string_view text) {
  if (!is_text(text)) throw JsonError("the data is not UTF-8 text; convert it to UTF-8");
  nlohmann::json document;
  StrictJsonBuilder builder(text, document);
  nlohmann::json::sax_parse(text, &builder);
  return document;
}

}  // namespace quadrille
