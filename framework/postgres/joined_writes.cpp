#include "postgres/joined_writes.hpp"

#include "core/sql_tokens.hpp"

#include <set>

namespace quadrille::postgres {
namespace {

std::string with_shifted_parameters(std::string_view statement, std::size_t shift) {
  const SqlTokens tokens(statement);
  std::string text;
  const char* rest = statement.data();
  for (std::size_t i = 0; i < tokens.size(); ++i)
    if (const auto token = tokens[i].text; token.starts_with('$')) {
      text.append(rest, token.data()).append("$" + std::to_string(std::stoul(std::string(token.substr(1))) + shift));
      rest = token.data() + token.size();
    }
  return text.append(rest, statement.data() + statement.size());
}

const Statement& joined_statement(std::span<const LaterCommand> parts) {
  struct Joined {
    std::string name;
    std::string text;
    Statement statement{};
  };
  static std::mutex mutex;
  // It is never destroyed, because an abandoned step may still use a connection.
  static auto& all = *new std::map<std::vector<const Statement*>, Joined>();
  std::vector<const Statement*> statements;
  for (const auto& part : parts) statements.push_back(part.command.statement);
  const std::scoped_lock lock(mutex);
  const auto [place, is_new] = all.try_emplace(std::move(statements));
  auto& [name, text, statement] = place->second;
  if (!is_new) return statement;
  std::string query = "SELECT";
  std::size_t parameters = 0;
  for (const auto& [command, answered] : parts) {
    auto part = with_shifted_parameters(command.statement->text, parameters);
    if (answered)
      query = std::move(part);
    else
      text += (text.empty() ? "WITH w" : ", w") + std::to_string(parameters) + " AS (" + part + ")";
    parameters += command.parameters.size();
  }
  text += " " + query;
  name = "write the results of steps (form " + std::to_string(all.size()) + ")";
  return statement = {name.c_str(), text.c_str()};
}

}  // namespace

void join_writes(std::vector<LaterCommand>& commands) {
  for (auto first = commands.begin(); first != commands.end(); ++first) {
    std::set<const Statement*> seen;
    const auto end = std::find_if_not(first, commands.end(), [&](const LaterCommand& one) {
      return one.command.statement->effect == Statement::Effect::joins && seen.insert(one.command.statement).second;
    });
    if (end - first < 2) continue;
    first->command.statement = &joined_statement({first, end});
    for (auto next = first + 1; next != end; ++next) {
      std::ranges::move(next->command.parameters, std::back_inserter(first->command.parameters));
      if (next->answered) first->answered = std::move(next->answered);
    }
    commands.erase(first + 1, end);
  }
}

}  // namespace quadrille::postgres
