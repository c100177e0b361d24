#include "checker/rule_book.hpp"
#include "cli/commands/commands.hpp"
#include "support/data/data_folder.hpp"

#include <filesystem>
#include <fstream>
#include <iostream>
#include <map>
#include <memory>

namespace quadrille::tool {
namespace {

namespace fs = std::filesystem;

void list() {
  for (const auto& rule : checker::rule_book()) std::cout << rule.code << "  " << rule.title << "\n";
  std::cout << "\nquadrille explain QDR161   show the impact, and the repair of a faulty contract\n";
}

void print_difference(const fs::path& file, const char* heading) {
  std::ifstream lines(file);
  if (!lines) return;
  std::cout << "\n" << heading << "\n\n";
  for (std::string line; std::getline(lines, line);) std::cout << (line == " " ? "" : "    " + line) << "\n";
}

/// Every rule as a page; framework/docs/reference/checker-rules.md is this.
void print_page() {
  std::cout
      << "# Checker rules\n\n`check`, `diff`, `can-deploy` and `conform` apply these rules. `quadrille explain CODE` shows a "
         "faulty contract\nand its repair as a difference. This page is written by `quadrille explain --page`.\n";
  for (const auto& rule : checker::rule_book())
    std::cout << "\n## " << rule.code << ": " << rule.title << "\n\n"
              << rule.why << "\n\nRepair: " << rule.repair << "\n";
}

/// The rule book speaks of Protobuf contracts. These rules also apply to AsyncAPI documents.
void print_asyncapi_meaning(const std::string& code) {
  static const std::map<std::string, const char*> meanings{
      {"QDR101",
       "A service receives a message that no document sends. Add the sender's document, or make the addresses, "
       "protocols and message names agree. If an outside system sends it, waive the finding with `check --policy`."},
      {"QDR102",
       "A service sends a message that no document receives. Add the receiver's document, or remove the operation."},
      {"QDR103", "Several services send the same message. Let one own it, or waive the finding if it is a command."},
      {"QDR109",
       "A service is the only receiver of its own message. List in each operation only the messages of its direction."},
      {"QDR140",
       "According to `reply` and x-quadrille-steps, messages cause each other forever. Break the loop, or waive the "
       "finding if the code limits the rounds."},
      {"QDR142",
       "Services send messages to each other in a cycle. A request and its declared `reply` are not a cycle."}};
  if (const auto found = meanings.find(code); found != meanings.end())
    std::cout << "\nIn AsyncAPI documents\n  " << found->second << "\n";
}

int explain(const std::string& code) {
  const auto rule = checker::find_rule(code);
  if (!rule) {
    std::cerr << "quadrille: there is no rule " << code << "; `quadrille explain` lists them\n";
    return 2;
  }
  std::cout << rule->code << ": " << rule->title << "\n\nWhy it matters\n  " << rule->why << "\n\nRepair\n  "
            << rule->repair << "\n";
  print_asyncapi_meaning(code);
  const auto examples = data::folder("rules") / code;
  print_difference(examples / "change.diff", "A change with the fault");
  print_difference(examples / "repair.diff", "With the fault (-) and repaired (+)");
  if (fs::exists(examples / "repaired")) std::cout << "\nThe whole contracts are in " << examples.string() << "\n";
  return 0;
}

}  // namespace

void add_explain(CLI::App& app, int& exit_code) {
  auto code = std::make_shared<std::string>();
  auto page = std::make_shared<bool>(false);
  auto* command = app.add_subcommand(
      "explain",
      "Explain a rule of `quadrille check`.\n\n"
      "Shows the problem, its effect in production and the fix, with the lines that repair a minimal contract.\n"
      "Without a code, lists all rules.\n\n"
      "  quadrille explain QDR161");
  command->add_option("code", *code, "Rule code, such as QDR161");
  command->add_flag("--page", *page, "Print all rules as one Markdown page");
  command->callback([code, page, &exit_code] {
    if (*page)
      print_page();
    else if (code->empty())
      list();
    else
      exit_code = explain(*code);
  });
}

}  // namespace quadrille::tool
