#include "core/envelope.hpp"
#include "core/sha256.hpp"
#include "memory/memory_broker.hpp"
#include "memory/memory_store.hpp"
#include "order/order_service.hpp"
#include "runtime/http_api/openapi.hpp"
#include "runtime/outbox/polling_source.hpp"
#include "runtime/service/service.hpp"
#include "support/input_files.hpp"
#include "support/raw_client.hpp"
#include "support/validators.hpp"

#include <httplib.h>
#include <nlohmann/json.hpp>

namespace quadrille {
namespace {

class CommandRequests : public InputFiles, public runtime::Stopper {
 protected:
  void stop_because(const std::string& reason) override { FAIL() << reason; }

  httplib::Response send(const httplib::Request& request) {
    httplib::Client client("127.0.0.1", service_.http_port());
    client.set_read_timeout(60);
    client.set_write_timeout(60);
    const auto result = client.send(request);
    if (!result) throw std::runtime_error(httplib::to_string(result.error()));
    return *result;
  }
  httplib::Response post(const std::string& body, const std::string& key = "k", httplib::Headers headers = {}) {
    headers.emplace("Idempotency-Key", key);
    return send({.method = "POST", .path = "/orders", .headers = headers, .body = body});
  }
  auto events() { return store_.begin()->events().read_all({}, 100); }

  const std::string body_ = R"({"customer_id": "ada", "item": "clock", "quantity": 1, "amount_cents": 2500})";
  ::shop::order::OrderService order_;
  runtime::Part part_{order_};
  const Edge edge_ = ::shop::order::storefront();
  SystemClock clock_;
  memory::MemoryStore store_{clock_};
  runtime::PollingSource source_{store_};
  memory::MemoryBroker broker_;
  telemetry::Log log_{"order", telemetry::Level::warn, telemetry::Format::text};
  telemetry::Instruments instruments_{"order"};
  runtime::Service service_{part_, edge_, store_, source_, broker_, clock_, log_, instruments_, *this, [] {
                              runtime::Settings settings;
                              settings.instance = "test";
                              settings.http = "127.0.0.1:0";
                              return settings;
                            }()};
};

TEST_F(CommandRequests, InvalidBodiesGetTheCauseAndStartNothing) {
  const auto with = [&](const std::string& from, const std::string& to) { return replaced(body_, {{from, to}}); };
  for (const auto& [body, cause] : Replacements{{with("}", ",,}"), "invalid JSON"},
                                                {"{,}", "invalid JSON"},
                                                {with("}", "/* why */}"), "no comments"},
                                                {with("\"ada\"", "ada"), "double quotes"},
                                                {with("\"ada\"", "'ada\""), "invalid JSON"},
                                                {with("ada", "C:\\data"), "backslash"},
                                                {with("2500", "007"), "invalid JSON"},
                                                {with("2500", "-."), "invalid JSON"},
                                                {with("}", ", quantity: 9}"), "double quotes"},
                                                {body_ + body_, "expected end of input"},
                                                {with("}", ", \"quantity\": 9}"), "duplicate key"},
                                                {with("}", ", \"amountCents\": 9}"), "same field"},
                                                {with("1,", "1.5,"), "quantity must be a whole number"},
                                                {with("1,", "[1, 2],"), "quantity must be"},
                                                {with("1,", "4294967297,"), "quantity must be"},
                                                {with("1,", "true,"), "quantity must be"},
                                                {with("2500", "9007199254740993.0"), "amount_cents must be"},
                                                {with("\"ada\"", "7"), "must be a string"},
                                                {with("item", "Item"), "unknown field"},
                                                {with("ada", "\xE4"), "not UTF-8"},
                                                {as_utf16(body_), "not UTF-8"},
                                                {"[" + body_ + "]", "JSON array"},
                                                {repeated("[", 100'000), "100 levels"}}) {
    const auto response = post(body);
    EXPECT_EQ(response.status, 400) << cause;
    EXPECT_EQ(response.get_header_value("Content-Type"), "application/problem+json");
    EXPECT_THAT(response.body, HasSubstr(cause));
  }
  const auto compressed = post("\x1f\x8b\x08", "k", {{"Content-Encoding", "gzip"}});
  EXPECT_EQ(compressed.status, 415);
  EXPECT_EQ(compressed.get_header_value("Accept-Encoding"), "identity");
  EXPECT_TRUE(events().empty());
}

TEST_F(CommandRequests, SpellingsOfOneRequestStartOneSaga) {
  const auto first = post(body_, R"("a\"b")");
  EXPECT_EQ(first.status, 201);
  EXPECT_EQ(post("\ufeff" + body_, "a\"b", {{"Content-Encoding", "Identity"}}).body, first.body);
  EXPECT_EQ(post(replaced(body_, {{"2500", "2.5e3"}, {"1,", "\"1\","}}), R"("a\"b";v=1)").body, first.body);
  EXPECT_EQ(post(body_, "\"\"").status, 400);
  EXPECT_EQ(events().size(), 1U);
}

TEST_F(CommandRequests, TextThatOnlyResemblesJsonIsRefusedWithItsPlace) {
  for (const auto& edit : Replacements{{"2500}", "2500 ,}"},
                                       {"\"item\":", "item:"},
                                       {"\"amount_cents\"", "'amountCents'"},
                                       {"ada", "a\tda"},
                                       {"2500", "2500."}}) {
    ASSERT_THAT(body_, HasSubstr(edit.first));
    const auto refused = post(replaced(body_, {edit}));
    EXPECT_EQ(refused.status, 400) << edit.second;
    EXPECT_THAT(refused.body, HasSubstr("column")) << edit.second;
  }
  EXPECT_TRUE(events().empty());
  EXPECT_EQ(post(body_, "k", {{"Content-Encoding", "UTF-8"}}).status, 201);
}

TEST_F(CommandRequests, LargeNumberWithAnExponentIsAcceptedIfItIsExact) {
  const auto first = post(replaced(body_, {{"2500", "1000000000000000000"}}));
  EXPECT_EQ(first.status, 201);
  EXPECT_EQ(post(replaced(body_, {{"2500", "1e+18"}})).body, first.body);
  EXPECT_EQ(post(replaced(body_, {{"2500", "1.000000000000000001e18"}})).status, 400);
}

TEST_F(CommandRequests, TracestateReachesTheEvent) {
  support::RawClient client(service_.http_port());  // httplib may reorder headers
  ASSERT_TRUE(
      client.say("POST /orders HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nIdempotency-Key: k\r\n"
                 "traceparent: 00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01\r\n"
                 "tracestate: a=1\r\ntracestate: b=2\r\nContent-Length: " +
                 std::to_string(body_.size()) + "\r\n\r\n" + body_));
  ASSERT_TRUE(client.hear().starts_with("HTTP/1.1 201"));
  EXPECT_EQ(to_message(events().at(0).second).headers["tracestate"], "a=1,b=2");
}

TEST_F(CommandRequests, OpenApiDescribesRealRequestsAndResponses) {
  const auto text = runtime::openapi_document(order_, edge_);
  EXPECT_EQ(complaints("openapi", {write("openapi.json", text)}), "");
  auto document = nlohmann::json::parse(text);
  for (auto& schema : document["components"]["schemas"]) schema["additionalProperties"] = false;
  nlohmann::json schemas;
  nlohmann::json bodies;
  const auto add = [&](const nlohmann::json& described, const std::string& body) {
    schemas["items"].push_back(described.at("content").front().at("schema"));
    bodies.push_back(nlohmann::json::parse(body));
  };
  auto& command = document["paths"]["/orders"]["post"];
  add(command["requestBody"], body_);
  add(command["responses"]["400"], post("{").body);
  add(command["responses"]["201"], post(body_).body);
  add(document["paths"]["/orders/{key}"]["get"]["responses"]["200"],
      send({.method = "GET", .path = "/orders/" + bodies.back().value("key", "")}).body);
  schemas["components"] = document["components"];
  EXPECT_EQ(complaints("schema:" + write("schema.json", schemas.dump()), {write("bodies.json", bodies.dump())}), "");
}

}  // namespace
}  // namespace quadrille
