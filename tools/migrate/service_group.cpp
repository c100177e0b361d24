#include "migrate/service_group.hpp"

#include "quadrille/error.hpp"

#include <regex>

namespace quadrille::migrate {

bool ensure_service_group(pqxx::work& work) {
  const auto exists = [&] { return !work.exec("SELECT FROM pg_roles WHERE rolname = 'quadrille_service'").empty(); };
  if (exists()) return true;
  work.exec(
      "DO $$ BEGIN CREATE ROLE quadrille_service NOLOGIN; "
      "EXCEPTION WHEN duplicate_object OR unique_violation OR insufficient_privilege THEN NULL; END $$");
  return exists();
}

std::string for_any_owner(std::string migration, bool has_group) {
  // This statement of the first migration needs CREATEROLE even if the role exists. A released file cannot change.
  constexpr std::string_view creation = "CREATE ROLE quadrille_service NOLOGIN;";
  if (const auto at = migration.find(creation); at != std::string::npos) migration.erase(at, creation.size());
  if (has_group) return migration;
  static const std::regex grantee(R"((\b(?:TO|FROM)\s+(?:[\w"]+\s*,\s*)*"?)quadrille_service\b)", std::regex::icase);
  return std::regex_replace(migration, grantee, "$1pg_database_owner");
}

void ask_administrator(const std::string& statement) {
  throw Error(Disposition::stop, "this login may not run `" + statement +
                                     "`: have an administrator run it and repeat the command, or run the service as "
                                     "the owner of an existing database");
}

}  // namespace quadrille::migrate
