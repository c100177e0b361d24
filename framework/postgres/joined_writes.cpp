#include "postgres/joined_writes.hpp"

#include "core/sql_tokens.hpp"

#include <set>

namespace quadrille::postgres {
namespace {

/// A joined statement. A step with its own transaction writes one row to each table, and the server starts a plan
/// without arrays much sooner. That form has `($1::text)` for each `unnest($1::text[])`.
class Form {
 public:
  Form(std::span<const LaterCommand> parts, bool is_for_one_row) : is_for_one_row_(is_for_one_row) {
    static std::atomic<int> forms = 0;
    std::string query = "SELECT";
    std::size_t parameters = 0;
    for (const auto& [command, answered] : parts) {
      auto part = rewritten(command.statement->text, parameters);
      if (answered)
        query = std::move(part);
      else
        text_ += (text_.empty() ? "WITH w" : ", w") + std::to_string(parameters) + " AS (" + part + ")";
      parameters += command.parameters.size();
    }
    text_ += " " + query;
    name_ = "write the results of steps (form " + std::to_string(++forms) + ")";
    statement_ = {name_.c_str(), text_.c_str()};
  }

  /// False, and changes nothing, if the parameters do not fit.
  bool apply_to(Command& command) const {
    if (!std::ranges::all_of(scalars_, [&](std::size_t i) { return command.parameters[i].has_one_element(); }))
      return false;
    for (const auto i : scalars_) command.parameters[i].unwrap();
    command.statement = &statement_;
    return true;
  }

 private:
  std::string rewritten(std::string_view statement, std::size_t shift) {
    const SqlTokens tokens(statement);
    std::string text;
    const char* rest = statement.data();
    const auto replace = [&](std::size_t index, const std::string& other) {
      const auto token = tokens[index].text;
      text.append(rest, token.data()).append(other);
      rest = token.data() + token.size();
    };
    for (std::size_t i = 0; i < tokens.size(); ++i) {
      if (!tokens[i].text.starts_with('$')) continue;
      const auto number = std::stoul(std::string(tokens[i].text.substr(1))) + shift;
      auto end = i;
      while (end < tokens.size() && !tokens[end].is_any({",", ")"})) ++end;
      const bool is_scalar = is_for_one_row_ && tokens[i - 2].is("unnest") && tokens[end].is(")");
      if (is_scalar) replace(i - 2, "");
      replace(i, "$" + std::to_string(number));
      if (!is_scalar) continue;
      scalars_.insert(number - 1);
      while (++i < end)
        if (tokens[i].is_any({"[", "]"})) replace(i, "");
    }
    return text.append(rest, statement.data() + statement.size());
  }

  bool is_for_one_row_;
  std::set<std::size_t> scalars_;
  std::string name_;
  std::string text_;
  Statement statement_{};
};

const Form& form_of(std::span<const LaterCommand> parts, bool is_for_one_row) {
  static std::mutex mutex;
  // It is never destroyed, because an abandoned step may still use a connection.
  static auto& all = *new std::map<std::pair<std::vector<const Statement*>, bool>, Form>();
  std::vector<const Statement*> statements;
  for (const auto& part : parts) statements.push_back(part.command.statement);
  const std::scoped_lock lock(mutex);
  return all.try_emplace({std::move(statements), is_for_one_row}, parts, is_for_one_row).first->second;
}

}  // namespace

void join_writes(std::vector<LaterCommand>& commands) {
  for (auto first = commands.begin(); first != commands.end(); ++first) {
    std::set<const Statement*> seen;
    const auto end = std::find_if_not(first, commands.end(), [&](const LaterCommand& one) {
      const auto* statement = one.command.statement;
      return statement != nullptr && statement->effect == Statement::Effect::joins && seen.insert(statement).second;
    });
    if (end - first < 2) continue;
    const auto& for_one_row = form_of({first, end}, true);
    const auto& for_any = form_of({first, end}, false);
    for (auto next = first + 1; next != end; ++next) {
      std::ranges::move(next->command.parameters, std::back_inserter(first->command.parameters));
      if (next->answered) first->answered = std::move(next->answered);
    }
    if (!for_one_row.apply_to(first->command)) for_any.apply_to(first->command);
    commands.erase(first + 1, end);
  }
}

}  // namespace quadrille::postgres
