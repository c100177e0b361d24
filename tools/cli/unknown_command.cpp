#include "cli/unknown_command.hpp"

namespace quadrille::tool {

std::string unknown_command(const CLI::App& app) {
  const auto called = app.get_subcommands();
  if (!called.empty()) return unknown_command(*called.front());
  const auto rest = app.remaining();
  if (app.get_require_subcommand_min() == 0 || rest.empty() || rest.front().starts_with("-")) return {};
  const auto& word = rest.front();
  // Those that begin alike, for as many letters as any does; all of them where none does.
  std::string alike;
  for (auto letters = word.size() + 1; alike.empty() && letters-- > 0;)
    for (const auto* command : app.get_subcommands([](const CLI::App*) { return true; }))
      if (command->get_name().starts_with(word.substr(0, letters))) alike += " " + command->get_name();
  return "no command '" + word + "'; try:" + alike;
}

}  // namespace quadrille::tool
