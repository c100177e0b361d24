#pragma once

#include <pqxx/pqxx>

#include <string>

namespace quadrille::dev {

/// Creates a database as a copy of `source`, unless it exists. `work` is a superuser's.
void ensure_database(pqxx::nontransaction& work, const std::string& name, const std::string& source);

/// Creates a login role unless it exists, and sets its password, which has to be a generated one.
void ensure_role(pqxx::nontransaction& work, const std::string& name, const std::string& random_password);

}  // namespace quadrille::dev
