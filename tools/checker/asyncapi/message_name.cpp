#include "checker/asyncapi/message_name.hpp"

#include "core/lower_case.hpp"

#include <algorithm>
#include <cstdint>
#include <vector>

namespace quadrille::asyncapi {
namespace {

bool is_upper(char c) { return c >= 'A' && c <= 'Z'; }
bool is_lower(char c) { return c >= 'a' && c <= 'z'; }
bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool is_in_word(char c) { return is_upper(c) || is_lower(c) || is_digit(c) || static_cast<unsigned char>(c) > 127; }

std::set<std::string> words_of(const std::string& text) {
  std::set<std::string> all;
  for (auto& word : split_words(text)) {
    if (word.size() > 2 && word.ends_with('s')) word.pop_back();
    all.insert(word);
  }
  return all;
}

bool means_message(const std::string& word) {
  return word == "message" || word == "msg" || word == "event" || word == "payload" || word == "envelope";
}

bool is_filler(const std::string& word) {
  static const std::set<std::string> fillers{"all",       "any",     "default", "generic",   "on",        "publish",
                                             "publisher", "receive", "send",    "subscribe", "subscriber"};
  return means_message(word) || fillers.contains(word);
}

}  // namespace

std::set<std::string> MessageName::search_keys() const {
  auto keys = spellings;
  if (!nameless) keys.insert(comparable(without_package(text)));
  if (definition != nullptr) keys.insert("@" + std::to_string(reinterpret_cast<std::uintptr_t>(definition)));
  return keys;
}

bool MessageName::is_same(const MessageName& other) const {
  if (definition != nullptr && definition == other.definition) return true;
  if (declared && other.declared) return comparable(text) == comparable(other.text);
  return other.spellings.contains(comparable(without_package(text))) ||
         spellings.contains(comparable(without_package(other.text))) ||
         std::ranges::any_of(spellings, [&](const auto& one) { return other.spellings.contains(one); });
}

std::vector<std::string> split_words(const std::string& text) {
  std::vector<std::string> words(1);
  for (std::size_t at = 0; at < text.size(); ++at) {
    const bool starts_word = at > 0 && is_upper(text[at]) && (!is_upper(text[at - 1]) || is_lower(text[at + 1]));
    if (starts_word || !is_in_word(text[at])) words.emplace_back();
    if (is_in_word(text[at])) words.back() += text[at];
  }
  std::erase(words, "");
  for (auto& word : words) word = lower_case(word);
  return words;
}

std::string comparable(const std::string& name) {
  std::string text;
  for (std::size_t at = 0; at < name.size(); ++at) {
    const bool inside_number = at > 0 && is_digit(name[at - 1]) && is_digit(name[at + 1]);
    if (inside_number || std::string_view(" ._-").find(name[at]) == std::string_view::npos) text += name[at];
  }
  return lower_case(text);
}

std::string without_package(const std::string& name) {
  const auto dot = name.rfind('.');
  if (dot == std::string::npos) return name;
  const auto last = name.substr(dot + 1);
  const bool is_type =
      last.size() > 1 && is_upper(last[0]) && !is_digit(last[1]) && std::ranges::any_of(last, is_lower);
  const bool is_version = last.starts_with("Version") && is_digit(last.back());
  const bool has_package = std::ranges::none_of(name.substr(0, dot), is_upper);
  return is_type && has_package && !is_version && !is_generic(last) ? last : name;
}

bool is_generic(const std::string& name) {
  const auto words = words_of(name);
  return std::ranges::all_of(words, is_filler) && std::ranges::any_of(words, means_message);
}

}  // namespace quadrille::asyncapi
