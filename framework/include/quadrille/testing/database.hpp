#pragma once

#include "quadrille/testing.hpp"

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#ifndef QUADRILLE_FRAMEWORK_MIGRATIONS
#error "Link the CMake target quadrille::testing_postgres to use quadrille/testing/database.hpp"
#endif

namespace quadrille::testing {

/// A new PostgreSQL database for testing steps that use Step::sql. The first Database of a process starts a temporary
/// server from the installed binaries. The server stops and its files are removed when the process exits.
/// Not thread-safe.
class Database {
 public:
  /// Applies the framework's migrations, then the `.sql` files in `migrations`, such as `migrations/payment`.
  /// Throws std::runtime_error if the folder is missing, the server does not start or a migration fails.
  explicit Database(const std::filesystem::path& migrations,
                    const std::filesystem::path& framework_migrations = QUADRILLE_FRAMEWORK_MIGRATIONS);
  ~Database();
  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;

  /// Pass this to a Scenario. It has the privileges of a service, so a missing GRANT fails the test.
  [[nodiscard]] Store& store() { return *store_; }
  /// Runs and commits a statement as the owner of the database, to prepare or inspect rows.
  std::vector<Step::Row> sql(const std::string& statement) const;

 private:
  std::string owner_url_;
  std::unique_ptr<Store> store_;
};

}  // namespace quadrille::testing
