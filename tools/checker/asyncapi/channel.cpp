#include "checker/asyncapi/channel.hpp"

#include "core/lower_case.hpp"

#include <algorithm>
#include <array>

namespace quadrille::asyncapi {
namespace {

/// By the key of their bindings. The first stands for every other protocol.
constexpr std::array<Protocol, 19> protocols{{
    {},
    {.name = "amqp", .system = "amqp", .separators = ".", .wildcards = "*#"},
    {.name = "amqp1", .system = "amqp"},
    {.name = "anypointmq", .system = "anypointmq", .wildcards = ""},
    {.name = "googlepubsub", .system = "googlepubsub", .wildcards = ""},
    {.name = "http", .system = "http", .separators = "/", .brokered = false},
    {.name = "ibmmq", .system = "ibmmq"},
    {.name = "jms"},
    {.name = "kafka", .system = "kafka", .wildcards = "", .globs = "*"},
    {.name = "mercure", .system = "http", .separators = "/", .brokered = false},
    {.name = "mqtt", .system = "mqtt", .separators = "/", .wildcards = "+#"},
    {.name = "nats", .system = "nats", .separators = ".", .wildcards = "*>"},
    {.name = "pulsar", .system = "pulsar", .wildcards = "", .globs = "*"},
    {.name = "redis", .system = "redis", .separators = ".:/", .wildcards = "", .globs = "*?["},
    {.name = "sns", .system = "aws", .wildcards = ""},
    {.name = "solace", .system = "solace", .separators = "/", .wildcards = "*>"},
    {.name = "sqs", .system = "aws", .wildcards = ""},
    {.name = "stomp", .system = "stomp"},
    {.name = "ws", .system = "ws", .separators = "/", .brokered = false},
}};
constexpr const Protocol* any_protocol = protocols.data();

/// Accepts the secure and versioned spellings, such as wss, kafka-secure, secure-mqtt and mqtt5.
const Protocol* find_protocol(const std::string& spelling) {
  auto name = lower_case(spelling);
  if (name.starts_with("secure-")) name.erase(0, name.find('-') + 1);
  if (name.starts_with("websocket")) name = "ws";
  if (name.starts_with("smf")) name = "solace";
  const auto found = std::find_if(protocols.rbegin(), protocols.rend(),
                                  [&](const Protocol& one) { return name.starts_with(one.name); });
  return &*found;
}

/// The routes of one channel in one protocol.
class RouteBuilder {
 public:
  RouteBuilder(const Protocol* protocol, const WithTraits& channel, const WithTraits* operation, bool sends)
      : protocol_(protocol), channel_(channel), operation_(operation), sends_(sends) {}

  std::vector<Route> build(const std::string& address) {
    const auto name = protocol_->name;
    if (name == "amqp")
      add_amqp(address);
    else if (name == "solace")
      add_solace(address);
    else if (protocol_->system == "aws")
      add_aws(address);
    else if (!protocol_->brokered && !address.empty())
      add_path(address);
    else
      add(without_share_group(first_text({bound_address(), address})), binding("namespace").text());
    if (routes_.empty()) routes_.push_back({protocol_});
    return std::move(routes_);
  }

 private:
  [[nodiscard]] Value binding(std::string_view field) const {
    return channel_.at({"bindings", protocol_->name, field});
  }

  [[nodiscard]] Value operation_binding(std::string_view field) const {
    return operation_ == nullptr ? channel_.at({""}) : operation_->at({"bindings", protocol_->name, field});
  }

  /// `subject` (NATS) and `channel` (Redis) are not in the specification, but generators write them.
  [[nodiscard]] std::string bound_address() const {
    const auto topic = binding("topic");
    return first_text({topic.text(), topic["string"].text(), topic["objectName"].text(), binding("subject").text(),
                       binding("channel").text(), binding("destination").text(),
                       binding("queue")["objectName"].text()});
  }

  /// A shared MQTT subscription has the form $share/GROUP/FILTER.
  static std::string without_share_group(const std::string& address) {
    constexpr std::string_view prefix = "$share/";
    return address.starts_with(prefix) ? address.substr(address.find('/', prefix.size()) + 1) : address;
  }

  void add(const std::string& address, const std::string& scope = "", bool no_wildcards = false) {
    if (!address.empty()) routes_.push_back({protocol_, address, scope, false, no_wildcards});
  }

  /// A path is relative to its server, with or without the leading slash.
  void add_path(const std::string& address) {
    add(address);
    add(address.starts_with('/') ? address.substr(1) : "/" + address);
  }

  void add_amqp(const std::string& address) {
    const auto exchange = binding("exchange");
    const auto queue = binding("queue");
    const auto name = exchange["name"].text();
    const auto type = exchange["type"].text();
    const auto host = first_text({exchange["vhost"].text(), queue["vhost"].text(), "/"});
    const auto scope_of = [&](const std::string& one) { return host == "/" ? one : one + " in " + host; };
    const auto default_exchange = scope_of("default exchange");
    const auto scope = !name.empty() ? scope_of("exchange " + name) : type == "default" ? default_exchange : "";
    auto keys = operation_binding("cc").texts();
    if (sends_) std::ranges::copy(operation_binding("bcc").texts(), std::back_inserter(keys));
    // Some documents give the exchange as the address, and the routing keys in `cc` or not at all.
    const bool whole = !name.empty() && (type == "fanout" || type == "headers" ||
                                         (keys.empty() && (address == name || address.empty())));
    if (whole) routes_.push_back({protocol_, name, scope, true});
    if (address != name) keys.push_back(address);
    for (const auto& key : keys) add(key, scope, type == "direct" || type == "default");
    if (!sends_ || name.empty()) add(queue["name"].text(), scope.empty() ? "" : default_exchange, true);
  }

  void add_solace(const std::string& address) {
    const auto destinations = operation_binding("destinations");
    if (!sends_ && destinations.size() > 0)
      for (const auto& destination : destinations.children()) {
        auto topics = destination["topicSubscriptions"].texts();
        if (topics.empty()) topics = destination["queue"]["topicSubscriptions"].texts();
        if (topics.empty()) topics = {address};
        for (const auto& topic : topics) add(topic);
      }
    if (routes_.empty()) add(address);
  }

  /// An SNS topic and the SQS queues that it feeds share a channel address, or the topic lists them as consumers.
  void add_aws(const std::string& address) {
    add(first_text({binding("name").text(), binding("queue")["name"].text()}));
    add(address);
    const auto consumers = operation_binding("consumers");
    if (sends_ && consumers.size() > 0)
      for (const auto& consumer : consumers.children()) add(consumer["endpoint"]["name"].text());
  }

  const Protocol* protocol_;
  const WithTraits& channel_;
  const WithTraits* operation_;
  bool sends_;
  std::vector<Route> routes_;
};

}  // namespace

std::string Channel::protocol_names() const {
  std::set<std::string> names;
  for (const auto& route : routes)
    if (!route.protocol->name.empty()) names.emplace(route.protocol->name);
  std::string text;
  for (const auto& name : names) text += (text.empty() ? "" : ", ") + name;
  return text;
}

std::string Channel::describe() const {
  if (is_in_catalog()) return "in the catalog";
  if (address.empty()) return key.empty() ? "at an unknown address" : "on channel " + key + ", which has no address";
  auto details = protocol_names();
  if (!routes.front().scope.empty()) details += ", " + routes.front().scope;
  return "at " + address + (details.empty() ? "" : " (" + details + ")");
}

ChannelReader::ChannelReader(Documents& documents, const Value& root, bool version_2)
    : documents_(documents), version_2_(version_2), servers_(documents.resolve_or_skip(root["servers"])) {
  for (const auto& server : documents.entries_or_skip(servers_))
    all_protocols_.insert(find_protocol(server["protocol"].text()));
}

const ChannelReader::Shared& ChannelReader::shared_by_operations(const Value& channel) {
  const auto [entry, added] = channels_.try_emplace(channel.exists() ? channel.node : nullptr);
  auto& shared = entry->second;
  if (!added) return shared;
  for (const auto& listed : documents_.entries_or_skip(channel["servers"])) {
    const auto server = listed.is(Node::Kind::scalar) ? documents_.resolve_or_skip(servers_[listed.text()]) : listed;
    shared.protocols.insert(find_protocol(server["protocol"].text()));
  }
  if (shared.protocols.empty()) shared.protocols = all_protocols_;
  Parameters parameters;
  if (const auto declared = documents_.resolve_or_skip(channel["parameters"]); declared.size() > 0)
    for (const auto& parameter : declared.children()) {
      auto schema = documents_.resolve_or_skip(parameter);
      if (version_2_) schema = documents_.resolve_or_skip(schema["schema"]);
      auto values = schema[schema["const"].exists() ? "const" : "enum"].texts();
      if (!values.empty()) parameters.emplace(parameter.key, std::move(values));
    }
  if (!parameters.empty()) shared.parameters = std::make_shared<const Parameters>(std::move(parameters));
  return shared;
}

Channel ChannelReader::read(const Value& channel, const std::string& key, const WithTraits* operation, bool sends) {
  const auto& shared = shared_by_operations(channel);
  const WithTraits source(documents_, channel, version_2_);
  auto used = shared.protocols;
  for (const auto& protocol : protocols) {
    if (&protocol == any_protocol) continue;
    if (source.at({"bindings", protocol.name}).missing &&
        (operation == nullptr || operation->at({"bindings", protocol.name}).missing))
      continue;
    used.erase(any_protocol);
    used.insert(&protocol);
  }
  if (used.empty()) used.insert(any_protocol);
  if (channel["address"].size() > 0)
    channel["address"].fail("the address must be a string; put it in quotes if it starts with { or [");
  Channel result{.key = key};
  for (const auto* protocol : used)
    for (auto& route :
         RouteBuilder(protocol, source, operation, sends).build(version_2_ ? key : channel["address"].text())) {
      constexpr std::size_t max_address = 4096;
      constexpr std::size_t max_routes = 1000;
      if (route.address.size() > max_address) channel.fail("an address is longer than 4,096 bytes; shorten it");
      if (result.routes.size() == max_routes)
        channel.fail("the bindings list more than 1,000 addresses; use wildcards");
      route.parameters = shared.parameters;
      if (result.address.empty()) result.address = route.address;
      result.identity += route.identity() + '\n';
      result.routes.push_back(std::move(route));
    }
  if (result.address.empty()) result.identity += key;
  return result;
}

}  // namespace quadrille::asyncapi
