#pragma once

#include "quadrille/error.hpp"

#include <memory>
#include <string>

struct pg_conn;

namespace quadrille::postgres {

struct CloseConnection {
  void operator()(pg_conn* connection) const;
};
using ConnectionHandle = std::unique_ptr<pg_conn, CloseConnection>;

/// The role is authenticated, but lacks the privilege for this database or kind of connection.
class ConnectionDenied final : public Error {
 public:
  explicit ConnectionDenied(const std::string& what) : Error(Disposition::stop, what) {}
};

/// Opens a connection that discards notices. Throws Error: stop if the login or a parameter is wrong, otherwise retry.
[[nodiscard]] ConnectionHandle open_connection(const std::string& conninfo);

}  // namespace quadrille::postgres
