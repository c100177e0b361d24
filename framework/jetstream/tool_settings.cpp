#include "jetstream/tool_settings.hpp"

#include "jetstream/server_url.hpp"

#include <string>

namespace quadrille::jetstream {
namespace {

constexpr const char* usual_user = "operator";

std::string user_of(const JetStreamSettings& settings) {
  for (const auto& url : parse_server_urls(settings.url))
    if (!url.password.empty()) return url.user;
  return settings.user;
}

}  // namespace

JetStreamSettings settings_of_tool(JetStreamSettings given) {
  given.client_name = user_of(given);
  if (given.client_name.empty()) given.client_name = usual_user;
  given.connect_timeout = std::chrono::seconds(5);
  return given;
}

}  // namespace quadrille::jetstream
