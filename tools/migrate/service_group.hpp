#pragma once

#include <pqxx/pqxx>

#include <string>

/// The group role quadrille_service, to which migrations grant what a service needs.
namespace quadrille::migrate {

/// Creates the role if it is missing and this login may create roles. Returns whether it exists.
[[nodiscard]] bool ensure_service_group(pqxx::work& work);

/// A migration as any owner of the database can run it, after ensure_service_group(). Without the group, the services
/// log in as that owner, so the grants go to pg_database_owner, where they change nothing.
[[nodiscard]] std::string for_any_owner(std::string migration, bool has_group);

/// Throws Error(stop) with a statement that this login may not run.
[[noreturn]] void ask_administrator(const std::string& statement);

}  // namespace quadrille::migrate
