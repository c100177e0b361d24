#include "tracker/api/dev_routes.hpp"

#include "core/uuid.hpp"
#include "http/body.hpp"
#include "http/http_client.hpp"

#include <nlohmann/json.hpp>

#include <fstream>

namespace quadrille::tracker {
namespace {

nlohmann::ordered_json dev_services(const std::string& file) {
  auto services = nlohmann::ordered_json::parse(std::ifstream(file), nullptr, false);
  return services.is_object() ? services : nlohmann::ordered_json::object();
}

http::Response send_command(const std::string& file, const http::Request& request) try {
  auto service = dev_services(file)[request.asked("participant")];
  const auto path = request.asked("path");
  const auto url = service["openapi"]["paths"][path].contains("post") ? Url::parse_http(service.value("url", "") + path)
                                                                      : std::nullopt;
  if (!url || !url->is_loopback()) return http::problem(404, "No such command", "reload the page");
  const auto key = request.header("idempotency-key");
  auto reply = http::HttpClient().send_or_throw(
      {.url = *url,
       .headers = {{"content-type", "application/json"}, {"idempotency-key", key.empty() ? new_uuid() : key}},
       .body = request.body,
       .timeout = std::chrono::minutes(1)});
  // The participant's 401 is not about the tracker's token.
  return {.status = reply.status == 401 ? 403 : reply.status, .body = std::move(reply.body)};
} catch (const std::exception& error) {
  return http::problem(502, "The participant does not respond", error.what());
}

}  // namespace

void route_dev_commands(http::HttpServer& server, const Access& access, const std::string& file) {
  server.get("/api/commands", [&access, file](const http::Request& request) {
    const auto refused = access.refused_without_token(request, "A command");
    return refused ? *refused : http::Response{.body = dev_services(file).dump()};
  });
  server.post("/api/commands", [&access, file](const http::Request& request) {
    const auto refused = access.refused_without_token(request, "A command");
    return refused ? *refused : send_command(file, request);
  });
}

}  // namespace quadrille::tracker
