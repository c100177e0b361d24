#include "tracker/api/server.hpp"

#include "http/body.hpp"
#include "tracker/api/console_routes.hpp"
#include "tracker/api/dev_routes.hpp"
#include "tracker/api/filter_query.hpp"
#include "tracker/api/metrics.hpp"
#include "tracker/api/outcome.hpp"
#include "tracker/api/question.hpp"

#include <chrono>
#include <memory>

namespace quadrille::tracker {
namespace {

constexpr std::chrono::milliseconds between_moves{500};
constexpr std::chrono::milliseconds longest_wait{900};

using http::Request;
using http::Response;

/// A handler of requests with these parameters, and what it throws as an answer.
http::HttpServer::Handler answered(std::vector<std::string_view> parameters,
                                   std::function<Response(const Request&)> handler) {
  return [parameters = std::move(parameters), handler = std::move(handler)](const Request& request) -> Response {
    try {
      check_question(request, parameters);
      return handler(request);
    } catch (const Error& error) {
      const bool asked_wrongly = error.disposition() == Disposition::park;
      return asked_wrongly ? http::problem(400, "Invalid request", error.what())
                           : http::problem(503, "Tracker unavailable", error.what());
    } catch (const std::exception& error) {
      return http::problem(500, "Internal tracker error", error.what());
    }
  };
}

Response json(const View::Json& body) {
  return {.body = body.dump(-1, ' ', false, View::Json::error_handler_t::replace),
          .headers = {{"Cache-Control", "no-store"}}};
}

}  // namespace

Server::Server(Engine& engine, View& view, Inquiries& inquiries, Acts& acts, const Clock& clock,
               const ServerSettings& settings)
    : engine_(engine),
      view_(view),
      inquiries_(inquiries),
      acts_(acts),
      clock_(clock),
      address_(settings.address),
      is_dev_(!settings.dev_services.empty() && http::is_loopback(address_)),
      access_(settings.address, settings.tls, settings.tokens),
      http_(settings.tls) {
  access_.check_start();
  if (settings.tls.warn) http_.on_error(settings.tls.warn);
  http_.guard([this](const Request& request) { return access_.refused(request); });
  route_console(http_);
  route_reads();
  route_operations();
  route_participants();
  if (is_dev_) route_dev_commands(http_, access_, settings.dev_services);
  route_health();
}

void Server::route_reads() {
  http_.get("/api/sagas", answered(filter_parameters, [this](const Request& request) {
              return json(view_.sagas(filter_of(request, clock_.now())));
            }));
  http_.get("/api/summaries", answered(filter_parameters, [this](const Request& request) {
              return json(view_.summaries(filter_of(request, clock_.now())));
            }));
  http_.get_below("/api/summaries", answered({}, [this](const Request& request) {
                    return json({{"summary", inquiries_.summary(request.rest)}});
                  }));
  http_.get("/api/count", answered(filter_parameters, [this](const Request& request) {
              return json(view_.count(filter_of(request, clock_.now())));
            }));
  http_.get_below("/api/sagas", answered({"personal", "brief"}, [this](const Request& request) {
                    const bool personal = asked_for(request, "personal");
                    if (personal)
                      if (auto refused = access_.refused_without_token(request, "Personal data")) return *refused;
                    const auto saga = view_.saga(request.rest, personal, !asked_for(request, "brief"));
                    return saga ? json(*saga)
                                : http::problem(404, "No such saga", "no event of saga " + request.rest + " is known");
                  }));
  http_.get("/api/overview", answered({}, [this](const Request&) { return json(view_.overview()); }));
  http_.get("/api/trend", answered({"range"}, [this](const Request& request) {
              const std::map<std::string, int> hours{{"", 1}, {"1h", 1}, {"24h", 24}, {"7d", 168}};
              const auto range = hours.find(request.asked("range"));
              if (range == hours.end()) refuse_value("range", request.asked("range"), "1h, 24h or 7d");
              return json(view_.trend(std::chrono::hours(range->second)));
            }));
  http_.get("/api/causes", answered({}, [this](const Request&) { return json(view_.causes()); }));
  http_.get("/api/contracts", answered({}, [this](const Request&) { return json(view_.contracts()); }));
  http_.get("/api/findings", answered({}, [this](const Request&) { return Response{.body = view_.findings()}; }));
  http_.get(
      "/api/flow",
      answered({"saga", "style", "id", "swimlanes", "hide_failures", "hide_timeouts"}, [this](const Request& request) {
        const auto style = request.asked("style");
        if (!style.empty() && style != "page") refuse_value("style", style, "page");
        const auto svg = view_.flow_svg(
            request.asked("saga"), request.asked("id"),
            {asked_for(request, "swimlanes"), asked_for(request, "hide_failures"), asked_for(request, "hide_timeouts")},
            style == "page" ? graph::Style::page : graph::Style::inside);
        if (!svg) return http::problem(404, "No such saga type", "no contract declares " + request.asked("saga"));
        return Response{.body = *svg, .content_type = "image/svg+xml", .headers = {{"Cache-Control", "no-store"}}};
      }));
  http_.stream("/api/moves", "text/event-stream", [this](const Request&) { return moves(); });
}

void Server::route_operations() {
  http_.get("/api/me", answered({}, [this](const Request& request) {
              const auto identity = access_.identify(request);
              View::Json caller{{"name", identity.name}, {"role", identity.role == Role::act ? "act" : "read"}};
              caller["identified"] = identity.role != Role::none;
              if (is_dev_ && identity.role == Role::act) caller["dev"] = true;
              return json(caller);
            }));
  http_.get("/api/find", answered({"id"}, [this](const Request& request) {
              return json({{"saga_ids", inquiries_.find_sagas(request.asked("id"))}});
            }));
  auto plan_parameters = filter_parameters;
  plan_parameters.emplace_back("act");
  http_.get("/api/plan", answered(plan_parameters, [this](const Request& request) {
              const auto action = request.asked("act");
              if (action != "retry" && action != "discard" && action != "cancel" && action != "postpone")
                refuse_value("act", action, "retry, discard, cancel or postpone");
              return json(view_.plan(filter_of(request, clock_.now()), action));
            }));
  http_.get("/api/outcome",
            answered(outcome_parameters, [this](const Request& request) { return json(inquiries_.outcome(request)); }));
  http_.get("/api/actions", answered(action_parameters, [this](const Request& request) {
              return json(view_.actions(action_filter_of(request)));
            }));
  http_.get_below("/api/cases", answered({"personal"}, [this](const Request& request) {
                    const bool personal = asked_for(request, "personal");
                    if (personal)
                      if (auto refused = access_.refused_without_token(request, "Personal data")) return *refused;
                    const auto file = view_.case_file(request.rest, personal);
                    if (!file)
                      return http::problem(404, "No such saga", "no event of saga " + request.rest + " is available");
                    return Response{.body = *file,
                                    .content_type = "application/octet-stream",
                                    .headers = {{"Cache-Control", "no-store"}}};
                  }));
}

void Server::route_participants() {
  http_.get("/api/parked", answered({"class"}, [this](const Request& request) {
              return json(inquiries_.parked(request.asked("class")));
            }));
  http_.get_below("/api/parked", answered({"participant", "personal"}, [this](const Request& request) {
                    const bool personal = asked_for(request, "personal");
                    if (personal)
                      if (auto refused = access_.refused_without_token(request, "Personal data")) return *refused;
                    const auto participant = request.asked("participant");
                    if (auto unknown = unknown_participant(view_, participant)) return *unknown;
                    const auto message = inquiries_.parked_message(participant, request.rest, personal);
                    return message ? json(*message)
                                   : http::problem(404, "No such message", request.rest + " is not stuck there");
                  }));
  http_.get_below("/api/steps", answered({"personal"}, [this](const Request& request) {
                    const bool personal = asked_for(request, "personal");
                    if (personal)
                      if (auto refused = access_.refused_without_token(request, "Personal data")) return *refused;
                    const auto saga = inquiries_.steps(request.rest, personal);
                    return saga ? json(*saga)
                                : http::problem(404, "No such saga", "no event of saga " + request.rest + " is known");
                  }));
  http_.get("/api/calls", answered({"saga"}, [this](const Request& request) {
              return json(inquiries_.unknown_calls(request.asked("saga")));
            }));
  http_.get("/api/instances", answered({}, [this](const Request&) { return json(inquiries_.instances()); }));
  http_.post("/api/acts", answered({}, [this](const Request& request) {
               if (auto refused = access_.refused_without_token(request, "Operator action")) return *refused;
               const auto name = access_.identify(request).name;
               if (!name.empty()) return acts_.act(request, {.name = name, .is_verified = true});
               // The holder of a shared token must not be able to sign as a named operator.
               return acts_.act(request, {.name = access_.has_named_operators() ? "shared token" : ""});
             }));
}

std::function<std::string()> Server::moves() const {
  auto seen = std::make_shared<std::uint64_t>(~0ULL);
  auto next = std::make_shared<std::chrono::steady_clock::time_point>();
  return [this, seen, next]() -> std::string {
    const auto now = std::chrono::steady_clock::now();
    if (now < *next) std::this_thread::sleep_for(*next - now);
    const auto moves = engine_.await_move(*seen, longest_wait);
    if (moves == *seen) return ": still here\n\n";
    *seen = moves;
    *next = std::chrono::steady_clock::now() + between_moves;
    return "event: moved\ndata: " + std::to_string(moves) + "\n\n";
  };
}

View::Json Server::instances_if_asked() {
  if (!engine_.progress().broker) return nullptr;  // nobody is heard then, and nobody is silent because of it
  try {
    return inquiries_.instances();
  } catch (const Error&) {
    return nullptr;  // other series tell that the broker is away
  }
}

void Server::route_health() {
  http_.probe("/live", [](const Request&) { return Response{.body = R"({"live": "yes"})"}; });
  http_.probe("/ready", answered({}, [this](const Request&) {
              if (http_.is_draining()) return http::problem(503, "Not ready", "the tracker is stopping");
              const auto progress = engine_.progress();
              if (progress.broker && progress.database) return Response{.body = R"({"ready": "yes"})"};
              if (!progress.database && progress.failure.empty())
                return http::problem(503, "Not ready", "the tracker is connecting to its database and to NATS");
              if (progress.database && !progress.failure.empty())
                return http::problem(503, "Not ready", "the projection is paused; the log has the cause");
              return http::problem(
                  503, "Not ready",
                  std::string(progress.database ? "the broker" : "the database") + " does not respond");
            }));
  http_.probe("/metrics", answered({}, [this](const Request&) {
              return Response{.body = metrics_text(view_.overview(), instances_if_asked(), engine_, clock_.now()),
                              .content_type = "text/plain; version=0.0.4; charset=utf-8"};
            }));
}

}  // namespace quadrille::tracker
