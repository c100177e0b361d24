#pragma once

#include "local_servers/embedded/probe.hpp"
#include "quadrille/error.hpp"
#include "support/eventually.hpp"

#include <gmock/gmock.h>
#include <libpq-fe.h>

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

namespace quadrille::servers {

using ::testing::HasSubstr;
using ::testing::Not;
using namespace std::chrono_literals;

/// A connection with the server's defaults. Keep one for repeated queries, because connecting costs more than they do.
class Client {
 public:
  explicit Client(const std::string& url) : connection_(PQconnectdb(url.c_str()), PQfinish) {}

  /// Returns the first value of the last statement, if any. Thread-safe, because steps call it too.
  std::string sql(const std::string& statements) {
    const std::scoped_lock lock(mutex_);
    const std::unique_ptr<PGresult, decltype(&PQclear)> result(PQexec(connection_.get(), statements.c_str()), PQclear);
    if (PQresultStatus(result.get()) == PGRES_FATAL_ERROR)
      throw std::runtime_error(statements + ": " + PQerrorMessage(connection_.get()));
    return PQntuples(result.get()) == 0 ? "" : PQgetvalue(result.get(), 0, 0);
  }

 private:
  std::mutex mutex_;
  std::unique_ptr<PGconn, decltype(&PQfinish)> connection_;
};

/// Runs statements on a new connection.
inline std::string sql(const std::string& url, const std::string& statements) { return Client(url).sql(statements); }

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
