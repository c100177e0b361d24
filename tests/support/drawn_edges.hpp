#pragma once

#include "support/input_files.hpp"

#include <regex>
#include <set>
#include <sstream>

namespace quadrille {

using Edges = std::set<std::string>;

/// Runs `quadrille graph` on inputs that are not contracts.
class DrawnEdges : public InputFiles {
 protected:
  /// "FROM>TO LABEL", with ? for an unknown sender or receiver.
  [[nodiscard]] Edges edges_of(std::vector<std::string> arguments) const {
    arguments.insert(arguments.begin(), {"graph", "--view", "services", "--format", "text", "-o", at("edges.txt")});
    expect_answer(tool(arguments), 0);
    std::istringstream lines(
        replaced(content(at("edges.txt")), {{"(unknown sender)", "?"}, {"(unknown receiver)", "?"}}));
    static const std::regex row(R"((.*?)  +(.*?)  +(.*\S) *)");
    Edges all;
    for (std::string line; std::getline(lines, line);)
      if (!line.starts_with("FROM")) all.insert(std::regex_replace(line, row, "$1>$2 $3"));
    return all;
  }

  /// Of the whole temporary folder.
  [[nodiscard]] Edges edges() const { return edges_of({at("")}); }

  /// The picture alone, without what the command says on standard error.
  [[nodiscard]] std::string picture(const std::string& input, const std::string& format = "svg") const {
    expect_answer(tool({"graph", input, "--view", "services", "--format", format, "-o", at("picture.out")}), 0);
    return content(at("picture.out"));
  }
};

}  // namespace quadrille
