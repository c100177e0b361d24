#pragma once

#include "support/places.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <functional>
#include <sstream>

namespace quadrille {

/// Takes the text up to the separator, and that, off the front of `text`.
inline std::string take_word(std::string& text, const std::string& separator = " ") {
  const auto end = text.find(separator);
  auto word = text.substr(0, end);
  text.erase(0, end == std::string::npos ? end : end + separator.size());
  return word;
}

/// Plays a file in tests/unit/runtime/transcripts. A line that begins with "$ " is an action, and the indented lines
/// below it are all that `play` answers. Any other line is a comment.
inline void expect_transcript(const std::string& name, const std::function<std::string(std::string action)>& play) {
  const auto file = root() / "tests/unit/runtime/transcripts" / name;
  const bool accepts = std::getenv("QUADRILLE_WRITE_GOLDEN") != nullptr;
  std::istringstream lines(content(file));
  std::string played;
  int number = 0;
  for (std::string line; std::getline(lines, line);) {
    const int place = ++number;
    played += line + "\n";
    if (!line.starts_with("$ ")) continue;
    std::string expected;
    for (std::string below; lines.peek() == ' ' && std::getline(lines, below); ++number) expected += below + "\n";
    std::string actual;
    std::string answer;
    try {
      answer = play(line.substr(2));
    } catch (const std::exception& error) {
      ADD_FAILURE() << name << ":" << place << ": " << line << " throws " << error.what();
    }
    while (!answer.empty()) actual += "  " + take_word(answer, "\n") + "\n";
    played += actual;
    if (accepts) continue;
    ASSERT_EQ(actual, expected) << name << ":" << place << ": " << line << "\nQUADRILLE_WRITE_GOLDEN=1 accepts this";
  }
  ASSERT_GT(number, 0) << file;
  if (accepts) std::ofstream(file) << played;
}

}  // namespace quadrille
