#pragma once

#include <pqxx/pqxx>

#include <string>
#include <vector>

namespace quadrille::migrate {

/// PostgreSQL cannot change the type of a column that a view, rule, trigger, policy or SQL function uses. This drops
/// the users' objects of those kinds before such a migration, with all that is built on them, and recreates them after
/// it. The transaction's search path must be pg_catalog, so that the saved definitions have qualified names.
class Dependents {
 public:
  /// Drops what is in the way of this migration. Throws Error(stop) if it cannot.
  Dependents(pqxx::work& work, std::string migration);

  /// Returns a line for each recreated object. Throws Error(stop) if one cannot be restored.
  std::vector<std::string> restore();

 private:
  void run(const std::string& statement, const std::string& object);

  pqxx::work& work_;
  const std::string migration_;
  pqxx::result saved_;  ///< in the order of creation
};

}  // namespace quadrille::migrate
