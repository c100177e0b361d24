#pragma once

#include "checker/asyncapi/account.hpp"
#include "checker/asyncapi/design.hpp"

#include <optional>

namespace quadrille::asyncapi {

struct Input {
  std::optional<Design> design;  ///< empty if the paths are Protobuf contracts
  Account account;               ///< empty if all input was AsyncAPI 3, and nothing was left out
  std::string damage;            ///< the error of the first document that is left out because it cannot be read
};

/// A running system, described in AsyncAPI documents.
struct Observation {
  struct Service {
    std::string name;
    std::string file;  ///< a unique and portable file name for the document
    std::string document;
  };
  std::string server;  ///< without its password
  std::vector<Service> services;
  Account account;
};

/// Reads AsyncAPI documents and catalogs, from files and from folders without Quadrille contracts. `publish_sends`
/// fixes the directions of version 2. Throws std::runtime_error if there is such input, but none of it can be read.
[[nodiscard]] Input read_input(const std::vector<std::filesystem::path>& paths, std::optional<bool> publish_sends);

[[nodiscard]] Input read_observation(const Observation& observation);

}  // namespace quadrille::asyncapi
