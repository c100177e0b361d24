#pragma once

#include "jetstream/server_api.hpp"
#include "jetstream/tool_settings.hpp"
#include "local_servers/embedded/nats_server.hpp"
#include "support/drawn_edges.hpp"

#include <nlohmann/json.hpp>

#include <memory>

namespace quadrille {

/// A system that was built without Quadrille, on a server of its own.
class ObservedSystem : public DrawnEdges {
 protected:
  using json = nlohmann::json;

  void start(const std::string& config = "", const std::string& login = "") {
    nats_ = std::make_unique<embedded::NatsServer>(
        embedded::NatsServer::Options{.folder = server_folder_.path(), .extra_config = config});
    api_ = std::make_unique<jetstream::ServerApi>(jetstream::settings_of_tool({.url = url(login)}));
  }

  [[nodiscard]] std::string url(const std::string& login = "") const {
    return "nats://" + login + "127.0.0.1:" + std::to_string(nats_->port());
  }

  json ask(const Message& request) const {
    auto answer = json::parse(api_->answer(request));
    EXPECT_FALSE(answer.contains("error")) << request.subject << ": " << answer;
    return answer;
  }

  void stream(const std::string& name, json config) const {
    config["name"] = name;
    ask({"$JS.API.STREAM.CREATE." + name, {}, config.dump()});
  }

  void stream_of(const std::string& name, const std::string& subject) const {
    stream(name, {{"subjects", json::array({subject})}});
  }

  void consumer(const std::string& stream, const std::string& name, const std::string& filter = "") const {
    const json config{{"durable_name", name}, {"ack_policy", "explicit"}, {"filter_subject", filter}};
    ask({"$JS.API.CONSUMER.DURABLE.CREATE." + stream + "." + name,
         {},
         json{{"stream_name", stream}, {"config", config}}.dump()});
  }

  void event(const std::string& subject, const std::string& source, const std::string& type, const std::string& id,
             const std::string& cause = "") const {
    Message message{subject, {{"ce-type", type}, {"ce-source", source}, {"ce-id", id}}, "a secret"};
    if (!cause.empty()) message.headers["ce-causationid"] = cause;
    ask(message);
  }

  /// Six services. A declined payment makes orders ask again, which is a loop.
  void build_shop() const {
    stream_of("ORDERS", "orders.>");
    stream_of("MONEY", "money.>");
    stream_of("GOODS", "goods.>");
    consumer("ORDERS", "billing-orders", "orders.*.placed");
    consumer("ORDERS", "audit-orders");
    consumer("MONEY", "orders_declines", "money.declined");
    consumer("MONEY", "stock", "money.paid");
    consumer("GOODS", "ShippingService", "goods.reserved");
    consumer("GOODS", "mailer", "goods.shipped");
    for (const std::string order : {"17", "18"}) {
      event("orders." + order + ".placed", "/shop/orders", "OrderPlaced", order + "a");
      event("money.declined", "/shop/billing/4711", "Declined", order + "b", order + "a");
      event("orders." + order + ".placed", "/shop/orders", "OrderPlaced", order + "c", order + "b");
      event("money.paid", "/shop/billing/4712", "Paid", order + "d", order + "c");
      ask({"goods.reserved", {{"X-Event-Type", "Reserved"}, {"Source", "stock"}}, ""});
      ask({"goods.shipped", {}, R"({"specversion": "1.0", "type": "Shipped", "source": "urn:shop:shipping"})"});
    }
  }

  /// The consumers with their positions, and the streams with their sizes.
  [[nodiscard]] json state() const {
    auto all = json::array();
    const auto listed = ask({"$JS.API.STREAM.LIST", {}, ""});
    for (const auto& info : listed["streams"]) {
      const auto consumers = ask({"$JS.API.CONSUMER.LIST." + info["config"]["name"].get<std::string>(), {}, ""});
      all.push_back(info["state"]);
      for (const auto& one : consumers["consumers"]) all.push_back(json::array({one["name"], one["delivered"]}));
    }
    return all;
  }

  const Edges shop_edges_{"orders>billing OrderPlaced", "orders>audit-orders OrderPlaced", "billing>orders Declined",
                          "billing>stock Paid",         "stock>shipping Reserved",         "shipping>mailer Shipped"};
  embedded::TemporaryFolder server_folder_;
  std::unique_ptr<embedded::NatsServer> nats_;
  std::unique_ptr<jetstream::ServerApi> api_;
};

}  // namespace quadrille
