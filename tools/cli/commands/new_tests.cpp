#include "cli/commands/new_tests.hpp"

#include "cli/commands/contract_arguments.hpp"
#include "scaffold/coverage/record.hpp"
#include "scaffold/coverage/skeleton.hpp"
#include "scaffold/project.hpp"
#include "scaffold/short_project.hpp"

#include <iostream>
#include <map>
#include <memory>

namespace quadrille::tool {
namespace {

namespace fs = std::filesystem;

struct NewTestsOptions {
  std::vector<fs::path> records;
  fs::path folder = ".";
};

void run(const NewTestsOptions& options) {
  const auto project = scaffold::Project::find(options.folder);
  const checker::Contracts contracts({project.root() / "contracts"}, {});
  if (report_faults(contracts)) throw std::runtime_error("the contracts have errors; see above");
  const auto& model = contracts.reading().model;
  auto branches = coverage::branches_of(model);
  static_cast<void>(coverage::count_taken(options.records, branches));
  scaffold::Edits edits(project.root());
  std::map<std::string, std::size_t> begun;
  const bool is_short = project.form() == scaffold::Form::short_form;
  const auto class_of = [&](const std::string& name) {
    return scaffold::short_project::class_of(edits, project, name);
  };
  for (const auto& skeleton :
       is_short ? coverage::skeletons(model, branches, class_of) : coverage::skeletons(model, branches)) {
    const auto file = is_short ? fs::path(scaffold::short_project::tests_file)
                               : scaffold::Project::service_file(skeleton.participant, "_test.cpp");
    if (edits.text(file).find(skeleton.opening) != std::string::npos) continue;
    edits.insert_before(file, "}  // namespace", skeleton.text);
    ++begun[file.string()];
  }
  edits.write();
  for (const auto& [file, count] : begun)
    std::cout << "  " << (project.root() / file).lexically_proximate(fs::current_path()).string() << ": " << count
              << (count == 1 ? " test" : " tests") << "\n";
  std::cout << (begun.empty() ? "Every branch is covered or has a test skeleton.\n"
                              : "\nThey are skipped until you fill in the earlier events and the trigger.\n");
}

}  // namespace

void add_new_tests(CLI::App& parent) {
  auto options = std::make_shared<NewTestsOptions>();
  auto* command = parent.add_subcommand("tests",
                                        "Generate a given/when/then test skeleton for each uncovered branch.\n\n"
                                        "See `quadrille coverage --help`.\n\n"
                                        "  rm -f taken.tsv; QUADRILLE_COVERAGE=$PWD/taken.tsv ctest --test-dir build\n"
                                        "  quadrille new tests --record taken.tsv");
  command->add_option("--record", options->records, "Coverage file written by the tests; may be repeated")
      ->required()
      ->check(CLI::ExistingFile);
  command
      ->add_option("--project", options->folder, "Project folder or one of its subfolders; default: the current folder")
      ->check(CLI::ExistingDirectory);
  command->callback([options] { run(*options); });
}

}  // namespace quadrille::tool
