#pragma once

#include "contract/model.hpp"
#include "core/layout.hpp"

#include <filesystem>
#include <map>
#include <string>

namespace quadrille::tool {

/// The servers that new settings files name.
struct ProductionServers {
  std::string nats_url;
  std::string database_url;
  std::filesystem::path tls_ca;
  unsigned replicas = 1;
};

/// A project's folder production/. It has one settings file for each NATS user: the participants, the tracker, the
/// deployer and the operator. These files are the only record of the passwords. All functions throw std::runtime_error.
class Production {
 public:
  explicit Production(const std::filesystem::path& project);

  [[nodiscard]] const std::filesystem::path& root() const { return root_; }
  [[nodiscard]] std::filesystem::path file_of(const std::string& user) const { return folder_ / (user + ".conf"); }
  /// The first value of each setting in a user's file.
  [[nodiscard]] std::map<std::string, std::string> settings_of(const std::string& user) const;

  /// Writes the missing settings files, and derives the NATS accounts again. Lists the files on standard output.
  void write(const contract::Model& model, const Layout& layout, const ProductionServers& servers) const;

 private:
  [[nodiscard]] std::string new_settings(const std::string& user, const contract::Model& model,
                                         const ProductionServers& servers) const;
  [[nodiscard]] std::string unused_address(const contract::Model& model) const;

  std::filesystem::path root_;
  std::filesystem::path folder_;
  std::string name_;
};

}  // namespace quadrille::tool
