#pragma once

#include <string>

namespace quadrille::migrate {

struct Provisioned {
  std::string owner_url;     ///< the connection on which to apply migrations
  std::string service_role;  ///< empty if the service logs in as that owner
};

/// Creates the database and the login role that `service_url` names, if they are missing, and admits only that role. It
/// never changes a password. `administrator` is a connection string that takes the server and the TLS settings from
/// `service_url`; if it is empty, the service's login must own the database. With `creates_schemas`, the role may
/// create its own tables. Throws Error(stop), also if the service cannot log in afterwards.
[[nodiscard]] Provisioned provision(const std::string& service_url, const std::string& administrator,
                                    bool creates_schemas);

/// The same `owner_url` without any change to the server.
[[nodiscard]] std::string owner_url(const std::string& service_url, const std::string& administrator);

}  // namespace quadrille::migrate
