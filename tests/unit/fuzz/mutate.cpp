#include "unit/fuzz/mutate.hpp"

#include <algorithm>
#include <array>
#include <string_view>

namespace quadrille::fuzz {
namespace {

constexpr std::size_t longest = 64U << 10U;

std::size_t below(std::size_t end, std::mt19937_64& random) {
  return std::uniform_int_distribution<std::size_t>(0, end - 1)(random);
}

/// What parsers are known to stumble over.
std::string_view nasty(std::mt19937_64& random) {
  using namespace std::string_view_literals;
  static constexpr std::array words{"\0"sv,
                                    "\xff\xff\xff\xff"sv,
                                    "\x7f\xff\xff\xff"sv,
                                    "\x80"sv,
                                    "\xe2\x80\xae"sv,
                                    "\""sv,
                                    "'"sv,
                                    "\\"sv,
                                    "\n"sv,
                                    "\r\n"sv,
                                    "-1"sv,
                                    "0"sv,
                                    ">"sv,
                                    "*"sv,
                                    "<b>"sv,
                                    "%00"sv,
                                    "../"sv,
                                    ""sv,
                                    ": "sv,
                                    "{"sv,
                                    "]"sv,
                                    "1e999"sv,
                                    "18446744073709551616"sv,
                                    "9223372036854775807"sv};
  return words[below(words.size(), random)];
}

std::string_view piece_of(const std::string& text, std::mt19937_64& random) {
  if (text.empty()) return {};
  const auto begin = below(text.size(), random);
  return std::string_view(text).substr(begin, 1 + below(std::min<std::size_t>(text.size() - begin, 64), random));
}

void change(std::string& input, const std::vector<std::string>& corpus, std::mt19937_64& random) {
  const auto at = below(input.size() + 1, random);
  switch (below(6, random)) {
    case 0:
      if (at < input.size()) input[at] = static_cast<char>(input[at] ^ (1 << below(8, random)));
      break;
    case 1:
      input.erase(at, 1 + below(16, random));
      break;
    case 2:
      input.insert(at, nasty(random));
      break;
    case 3:
      input.insert(at, std::string(piece_of(input, random)));
      break;
    case 4:
      input.insert(at, piece_of(corpus[below(corpus.size(), random)], random));
      break;
    default:
      if (at < input.size()) input[at] = static_cast<char>(below(256, random));
  }
}

}  // namespace

std::string mutated(const std::vector<std::string>& corpus, std::mt19937_64& random) {
  auto input = corpus[below(corpus.size(), random)];
  for (auto changes = 1 + below(4, random); changes > 0; --changes) change(input, corpus, random);
  input.resize(std::min(input.size(), longest));
  return input;
}

}  // namespace quadrille::fuzz
