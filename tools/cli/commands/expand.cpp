#include "contract/expand.hpp"

#include "cli/commands/commands.hpp"
#include "cli/commands/contract_arguments.hpp"

#include <iostream>
#include <memory>

namespace quadrille::tool {
namespace {

struct ExpandOptions {
  ContractArguments contracts;
  std::filesystem::path folder;
};

int expand_contracts(const ExpandOptions& options) {
  const auto contracts = options.contracts.load();
  if (report_faults(contracts)) return 1;
  std::vector<const google::protobuf::FileDescriptor*> files;
  for (const auto& participant : contracts.reading().model.participants)
    if (const auto* service = contracts.pool().FindServiceByName(participant.service)) files.push_back(service->file());
  const contract::Expansion expansion(files);
  if (expansion.changed().empty()) throw std::runtime_error("these contracts are in the long form already");
  google::protobuf::DebugStringOptions with_comments;
  with_comments.include_comments = true;
  for (const auto* file : expansion.changed()) {
    const std::filesystem::path name{std::string(file->name())};
    const auto text = file->DebugStringWithOptions(with_comments);
    if (options.folder.empty()) {
      std::cout << "// File " << name.string() << "\n" << text;
      continue;
    }
    // A descriptor set can give its files any name.
    if (name.is_absolute() || *name.lexically_normal().begin() == "..")
      throw std::runtime_error(name.string() + " would be outside " + options.folder.string());
    const auto path = options.folder / name;
    if (std::filesystem::exists(path))
      throw std::runtime_error(path.string() + " already exists; name an empty folder");
    std::filesystem::create_directories(path.parent_path());
    write_output(path, text, options.contracts.paths);
    std::cout << path.string() << "\n";
  }
  return 0;
}

}  // namespace

void add_expand(CLI::App& app, int& exit_code) {
  auto options = std::make_shared<ExpandOptions>();
  auto* command = app.add_subcommand(
      "expand",
      "Print the long form of contracts that use the short form.\n\n"
      "The long form states every default and has two files per participant. Type names, subjects and\n"
      "fingerprints stay the same, so programs of both forms can run together.\n\n"
      "  quadrille expand contracts\n"
      "  quadrille expand contracts --folder split");
  options->contracts.add_to(*command);
  command->add_option("--folder", options->folder, "Write the files into this folder; default: standard output");
  command->callback([options, &exit_code] { exit_code = expand_contracts(*options); });
}

}  // namespace quadrille::tool
