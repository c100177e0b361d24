#pragma once

#include "http/http_server.hpp"
#include "tracker/access/access.hpp"

#include <string>

namespace quadrille::tracker {

/// The routes of the console's form under `quadrille dev`. Both need the token. `file` is read for each request, and
/// has a JSON object of `{"url", "openapi"}` by participant.
///
///   GET /api/commands   that file
///   POST /api/commands  passes the body on to the command route ?participant=NAME&path=PATH
void route_dev_commands(http::HttpServer& server, const Access& access, const std::string& file);

}  // namespace quadrille::tracker
