#pragma once

#include "checker/asyncapi/input.hpp"
#include "checker/load.hpp"
#include "replay/traffic/sources.hpp"

#include <CLI/CLI.hpp>

#include <filesystem>
#include <string>
#include <vector>

namespace quadrille::tool {

/// The contracts a command works on, as every command takes them.
struct ContractArguments {
  std::vector<std::filesystem::path> paths;
  std::vector<std::filesystem::path> import_roots;
  jetstream::JetStreamSettings login;  ///< for the registry of a running system
  std::string publish_means;           ///< empty to judge each document

  void add_to(CLI::App& command);
  /// The same for a command that also reads AsyncAPI documents.
  void add_with_asyncapi_to(CLI::App& command);
  /// Such a command calls this first, because its paths are optional.
  void default_to_project();
  /// Reads AsyncAPI documents, a catalog or a server without contracts, and says on standard error what it has read and
  /// left out. The result has no design if the paths are contracts.
  [[nodiscard]] asyncapi::Input load_asyncapi() const;
  /// Both are empty unless the path is a NATS server without a contract registry.
  [[nodiscard]] std::optional<jetstream::JetStreamSettings> server_without_contracts() const;
  [[nodiscard]] std::optional<asyncapi::Observation> observe() const;
  /// Reads them. Throws std::runtime_error when there is nothing to read or no participant in it.
  [[nodiscard]] checker::Contracts load() const;
  /// Where the contracts are what runs at a server: older versions that still run beside the newest, one a participant
  /// and version. Empty otherwise.
  [[nodiscard]] std::vector<checker::Contracts> load_older() const;
};

/// For recorded events: contracts as they were given; else what the archive brings along, or what runs at the server
/// they are from. Throws std::runtime_error where nothing says them.
[[nodiscard]] checker::Contracts contracts_for(const std::vector<std::filesystem::path>& given,
                                               const traffic::Source& source);

/// Prints the notes on standard error.
void print_notes(const asyncapi::Account& account);

/// Tells on standard error what could not be read; true when that was anything.
[[nodiscard]] bool report_faults(const checker::Contracts& contracts);

/// Colour is for people: standard output is a terminal, and NO_COLOR is not set.
[[nodiscard]] bool colour_on_output();

/// To a file, or to standard output where `file` is empty. Throws std::runtime_error when it cannot be written, or is
/// one of `inputs`, the files that the command reads.
void write_output(const std::filesystem::path& file, const std::string& content,
                  const std::vector<std::filesystem::path>& inputs);

}  // namespace quadrille::tool
