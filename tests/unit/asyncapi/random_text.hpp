#pragma once

#include <map>
#include <random>
#include <string>
#include <vector>

namespace quadrille {

/// Expands patterns at random: <a|b|c> is one of the alternatives, and %NAME; is the rule of that name. GT stands for
/// >.
class RandomText {
 public:
  RandomText(unsigned seed, std::map<std::string, std::string> rules) : random_(seed), rules_(std::move(rules)) {}

  // The distributions of the standard library differ between its implementations.
  std::size_t below(std::size_t limit) { return random_() % limit; }

  /// Fixes one expansion as a rule.
  void define(const std::string& name, const std::string& pattern) {
    const auto text = (*this)(pattern);
    rules_[name] = text;
  }

  std::string operator()(const std::string& pattern) {
    std::string text;
    for (std::size_t at = 0; at < pattern.size(); ++at) {
      if (pattern[at] == '<') {
        text += (*this)(choose(pattern, at));
      } else if (pattern[at] == '%') {
        const auto end = pattern.find(';', at);
        text += (*this)(rules_.at(pattern.substr(at + 1, end - at - 1)));
        at = end;
      } else if (pattern[at] == 'G' && pattern[at + 1] == 'T') {
        text += '>';
        ++at;
      } else {
        text += pattern[at];
      }
    }
    return text;
  }

 private:
  /// Moves `at` to the closing bracket.
  std::string choose(const std::string& pattern, std::size_t& at) {
    std::vector<std::string> choices(1);
    for (int depth = 0; pattern.at(++at) != '>' || depth > 0;) {
      if (pattern[at] == '<') ++depth;
      if (pattern[at] == '>') --depth;
      if (pattern[at] == '|' && depth == 0)
        choices.emplace_back();
      else
        choices.back() += pattern[at];
    }
    return choices[below(choices.size())];
  }

  std::mt19937 random_;
  std::map<std::string, std::string> rules_;
};

}  // namespace quadrille
