#include "migrate/provision.hpp"

#include "migrate/connect.hpp"
#include "migrate/migrate.hpp"
#include "migrate/service_group.hpp"
#include "postgres/conninfo.hpp"
#include "quadrille/error.hpp"

namespace quadrille::migrate {
namespace {

/// Connects to the administrator's own database only if needed, because a hosted account may have none.
Connection connect_or_create(const std::string& url, const std::string& administrator) {
  try {
    return connect(url);
  } catch (const Error&) {
    auto keywords = postgres::keywords_of(url);
    const auto database = keywords["dbname"];
    keywords["dbname"] = postgres::keywords_of(administrator).emplace("dbname", "postgres").first->second;
    auto connection = connect(postgres::text_of(keywords));
    pqxx::nontransaction work(connection);
    const auto statement = "CREATE DATABASE " + work.quote_name(database);
    try {
      repeat_if_overtaken([&] {
        if (work.exec("SELECT FROM pg_catalog.pg_database WHERE datname = " + work.quote(database)).empty())
          work.exec(statement);
      });
    } catch (const pqxx::insufficient_privilege&) {
      ask_administrator(statement + " OWNER " + work.quote_name(connection->username()));
    }
  }
  return connect(url);
}

void check_service_login(const std::string& url, const std::string& fix) {
  try {
    static_cast<void>(connect(url));
  } catch (const Error& error) {
    throw Error(Disposition::stop, error.what() + fix);
  }
}

}  // namespace

std::string owner_url(const std::string& service_url, const std::string& administrator) {
  if (administrator.empty()) return service_url;
  auto keywords = postgres::keywords_of(administrator);
  keywords.erase("dbname");
  auto service = postgres::keywords_of(service_url);
  for (const auto* login : {"user", "password", "passfile", "sslcert", "sslkey", "sslpassword"}) service.erase(login);
  keywords.merge(service);
  return postgres::text_of(keywords);
}

Provisioned provision(const std::string& service_url, const std::string& administrator, bool creates_schemas) {
  const auto url = owner_url(service_url, administrator);
  if (administrator.empty()) {
    check_service_login(url, "To create the database and its role, add --database-url user=ADMINISTRATOR");
    return {url, ""};
  }
  auto service = postgres::keywords_of(service_url);
  const auto role = service["user"];
  if (role.empty() || service["dbname"].empty())
    throw Error(Disposition::stop, "the service's database-url must name its user and its dbname");
  auto connection = connect_or_create(url, administrator);
  if (role == connection->username()) return {url, ""};
  pqxx::work work(connection);
  work.exec(transaction_setup);
  work.exec(migration_lock);
  if (work.exec("SELECT FROM pg_roles WHERE rolname = " + work.quote(role)).empty())
    make_login_role(url, role, service["password"]);
  const auto database = " ON DATABASE " + work.quote_name(service["dbname"]);
  work.exec("REVOKE CONNECT" + database + " FROM PUBLIC");
  work.exec((creates_schemas ? "GRANT CONNECT, CREATE" : "GRANT CONNECT") + database + " TO " + work.quote_name(role));
  work.commit();
  check_service_login(service_url,
                      "An existing role keeps its password. Put that into the settings file, or change it with "
                      "psql's `\\password " +
                          role + "`. Also check that pg_hba.conf admits the role");
  return {url, role};
}

}  // namespace quadrille::migrate
