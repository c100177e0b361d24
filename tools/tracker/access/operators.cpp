#include "tracker/access/operators.hpp"

#include "core/text_file.hpp"
#include "quadrille/error.hpp"

#include <map>
#include <set>
#include <sstream>

namespace quadrille::tracker {

std::vector<OperatorEntry> read_operators(const std::string& file) {
  if (file.empty()) return {};
  constexpr std::size_t min_token_length = 32;
  const std::map<std::string, Role> roles{{"read", Role::read}, {"act", Role::act}, {"proxy", Role::proxy}};
  std::vector<OperatorEntry> entries;
  std::set<std::string> credentials;
  std::istringstream lines(read_text_file(file, 1));
  int number = 0;
  const auto invalid = [&](const char* problem) {
    return Error(Disposition::stop, "setting operators-file: " + file + ":" + std::to_string(number) + ": " + problem);
  };
  for (std::string line; std::getline(lines, line);) {
    ++number;
    std::vector<std::string> fields;
    std::istringstream input(line);
    for (std::string field; input >> field && !field.starts_with('#');) fields.push_back(field);
    if (fields.empty()) continue;
    if (fields.size() < 2 || fields.size() > 3 || !roles.contains(fields[1]))
      throw invalid("expected NAME ROLE [TOKEN], with the role read, act or proxy");
    const OperatorEntry entry{fields[0], roles.at(fields[1]), fields.size() == 3 ? fields[2] : ""};
    if ((!entry.token.empty() || entry.role == Role::proxy) && entry.token.size() < min_token_length)
      throw invalid("the token needs at least 32 characters; create one with: openssl rand -hex 24");
    if (!credentials.insert(entry.token.empty() ? entry.name : entry.token).second)
      throw invalid("an earlier line has the same token or proxy user; each must be unique");
    entries.push_back(entry);
  }
  if (entries.empty()) throw invalid("no operators; add a line NAME ROLE TOKEN");
  return entries;
}

}  // namespace quadrille::tracker
