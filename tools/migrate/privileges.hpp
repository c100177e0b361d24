#pragma once

#include "migrate/migrate.hpp"

#include <string>
#include <vector>

namespace quadrille::migrate {

/// Gives quadrille_service its privileges on the framework's objects again, and creates that role if it is missing. It
/// repeats the GRANT and REVOKE statements that start a line in the framework's migrations, which must be applied.
/// Returns those that were missing, such as "DELETE on quadrille.outbox".
std::vector<std::string> restore_privileges(const std::string& database_url, const std::vector<Migration>& migrations);

}  // namespace quadrille::migrate
