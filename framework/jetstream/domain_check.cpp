#include "jetstream/domain_check.hpp"

#include "jetstream/inquiry.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>

namespace quadrille::jetstream {
namespace {

/// An empty object if the request is forbidden or gets no usable reply.
nlohmann::json reply_to(const Connection& connection, const Message& request) {
  Inquiry inquiry(connection, std::chrono::seconds(5));
  inquiry.send(request);
  const auto reply = inquiry.next();
  const auto parsed = nlohmann::json::parse(reply ? reply->payload : "", nullptr, false);
  return parsed.is_object() ? parsed : nlohmann::json::object();
}

/// Event subjects cross leaf node connections, unlike the API. A stream in any domain rejects this message because of
/// its header, and names itself in the reply.
bool is_stream_reachable(const Connection& connection, const Topology& topology) {
  if (topology.subjects.empty()) return false;
  auto subject = topology.subjects.front();
  std::ranges::replace(subject, '>', '_');
  std::ranges::replace(subject, '*', '_');
  auto reply = reply_to(connection, {subject, {{"Nats-Expected-Stream", "quadrille-domain-probe"}}, ""});
  return reply["stream"] == topology.stream;
}

}  // namespace

void check_domain(const Connection& connection, const Topology& topology) {
  const auto& settings = connection.settings();
  const auto domain =
      settings.domain.empty() ? reply_to(connection, {"$JS.API.INFO", {}, ""}).value("domain", "") : settings.domain;
  if (domain.empty()) return;
  const bool reachable = is_stream_reachable(connection, topology);
  // After the probe, because another instance may be creating the stream right now.
  auto stream = reply_to(connection, {"$JS.API.STREAM.INFO." + topology.stream, {}, ""});
  if (stream.contains("config")) return;
  if (stream["error"]["code"] != 404)
    throw Error(Disposition::retry, "JetStream domain '" + domain + "' is not available at the moment");
  const auto missing = "JetStream domain '" + domain + "' has no stream " + topology.stream;
  if (reachable) throw Error(Disposition::stop, missing + ", but another domain has: set --nats-domain to that domain");
  // The probe finds nothing while the leaf node connection is down.
  if (settings.domain.empty())
    settings.warn(missing +
                  ", so it is created here; if it belongs to another domain, delete it and set --nats-domain");
}

}  // namespace quadrille::jetstream
