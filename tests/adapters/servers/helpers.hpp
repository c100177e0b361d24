#pragma once

#include "local_servers/embedded/probe.hpp"
#include "quadrille/error.hpp"
#include "support/eventually.hpp"

#include <gmock/gmock.h>
#include <libpq-fe.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>

namespace quadrille::servers {

using ::testing::HasSubstr;
using ::testing::Not;
using namespace std::chrono_literals;

/// Runs statements on a new connection with the server's defaults. Returns the first value of the last one, if any.
inline std::string sql(const std::string& url, const std::string& statements) {
  const std::unique_ptr<PGconn, decltype(&PQfinish)> connection(PQconnectdb(url.c_str()), PQfinish);
  const std::unique_ptr<PGresult, decltype(&PQclear)> result(PQexec(connection.get(), statements.c_str()), PQclear);
  if (PQresultStatus(result.get()) == PGRES_FATAL_ERROR)
    throw std::runtime_error(statements + ": " + PQerrorMessage(connection.get()));
  return PQntuples(result.get()) == 0 ? "" : PQgetvalue(result.get(), 0, 0);
}

template <class Action>
Error error_of(const Action& action) {
  try {
    static_cast<void>(action());
  } catch (const Error& error) {
    return error;
  }
  throw std::runtime_error("expected an error");
}

}  // namespace quadrille::servers
