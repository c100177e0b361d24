#pragma once

#include "checker/load.hpp"
#include "cli/commands/nats_arguments.hpp"
#include "operations/recover/recover.hpp"

#include <functional>

namespace quadrille::tool {

/// The contracts and servers of a whole deployment, for commands that work on its databases and streams.
struct DeploymentArguments {
  std::vector<std::filesystem::path> contracts;
  std::vector<std::filesystem::path> import_roots;
  NatsArguments nats;
  recover::Options options;
  const CLI::App* parsed = nullptr;  ///< the command of add_to()

  /// Returns the option --apply, which `applies` describes.
  CLI::Option* add_to(CLI::App& command, const std::string& applies);
  /// Returns the exit code: 0 if `work` returns true, 1 if it returns false, and 2 if the contracts have faults.
  [[nodiscard]] int run(const std::function<bool(const checker::Contracts&, recover::Options&)>& work) const;
};

}  // namespace quadrille::tool
