// The HTTP edge of the order service: Idempotency-Key and problem bodies.
#include "core/uuid.hpp"
#include "history/standing.hpp"
#include "local_servers/embedded/probe.hpp"
#include "memory/memory_broker.hpp"
#include "memory/memory_store.hpp"
#include "order/order_service.hpp"
#include "personal_field.hpp"
#include "runtime/outbox/polling_source.hpp"
#include "runtime/service/service.hpp"
#include "support/raw_client.hpp"

#include <gtest/gtest.h>
#include <httplib.h>
#include <nlohmann/json.hpp>

namespace quadrille {
namespace {

class EdgeTest : public ::testing::Test, public runtime::Stopper {
 protected:
  explicit EdgeTest(std::string caller_header = "") : caller_header_(std::move(caller_header)) {
    client_.set_read_timeout(60);
  }

  static constexpr const char* good =
      R"({"order_id": "o-1", "customer_id": "ada", "item": "clock", "quantity": 1, "amount_cents": 2500})";

  void stop_because(const std::string& reason) override { FAIL() << reason; }

  httplib::Result post(const std::string& body, const httplib::Headers& headers) {
    return client_.Post("/orders", headers, body, "application/json");
  }
  static void expect_problem(const httplib::Result& answer, int status) {
    ASSERT_TRUE(answer);
    EXPECT_EQ(answer->status, status) << answer->body;
    EXPECT_EQ(answer->get_header_value("Content-Type"), "application/problem+json");
    const auto problem = nlohmann::json::parse(answer->body);
    EXPECT_EQ(problem["status"], status);
    EXPECT_FALSE(problem["title"].get<std::string>().empty());
    EXPECT_FALSE(problem["detail"].get<std::string>().empty());
  }
  std::size_t events() {
    const auto transaction = store_.begin();
    return transaction->events().read_all({}, 1'000).size();
  }

  const std::string caller_header_;
  ::shop::order::OrderService order_;
  runtime::Part part_{order_};
  const Edge edge_ = [] {
    auto edge = ::shop::order::storefront();
    edge.command<::shop::order::v1::PlaceOrder>(
        "/broken", "Place", [](const auto& command) -> std::optional<std::string> {
          throw std::runtime_error("no account of " + command.order_id() + "; Canada is fine");
        });
    edge.open_to_all("/orders");
    edge.open_to_all("/broken");
    return edge;
  }();
  SystemClock clock_;
  memory::MemoryStore store_{clock_};
  runtime::PollingSource source_{store_};
  memory::MemoryBroker broker_;
  telemetry::Log log_{"order", telemetry::Level::warn, telemetry::Format::text};
  telemetry::Instruments instruments_{"order"};
  runtime::Service service_{part_, edge_, store_, source_, broker_, clock_, log_, instruments_, *this, [this] {
                              runtime::Settings settings;
                              settings.instance = "edge";
                              settings.http = "127.0.0.1:0";
                              settings.http_caller = caller_header_;
                              return settings;
                            }()};
  httplib::Client client_{"127.0.0.1", service_.http_port()};
};

TEST_F(EdgeTest, AcceptsAnOrderOnceHoweverOftenItIsSent) {
  const auto first = post(good, {{"Idempotency-Key", "k"}});
  ASSERT_TRUE(first);
  EXPECT_EQ(first->status, 201) << first->body;
  const auto body = nlohmann::json::parse(first->body);
  EXPECT_EQ(body["key"], "o-1");
  EXPECT_FALSE(body["saga_id"].get<std::string>().empty());
  const auto again = post(good, {{"Idempotency-Key", "k"}});
  ASSERT_TRUE(again);
  EXPECT_EQ(again->status, 201);
  EXPECT_EQ(again->body, first->body);
  EXPECT_EQ(again->get_header_value("Idempotency-Replayed"), "true");
  EXPECT_EQ(events(), 1U);
}

TEST_F(EdgeTest, RefusesAKeyThatWasUsedForAnotherBody) {
  ASSERT_EQ(post(good, {{"Idempotency-Key", "k"}})->status, 201);
  expect_problem(
      post(R"({"customer_id": "ada", "item": "lamp", "quantity": 1, "amount_cents": 1})", {{"Idempotency-Key", "k"}}),
      422);
}

TEST_F(EdgeTest, TakesTheSameCommandInAnotherSpellingForTheSame) {
  ASSERT_EQ(post(good, {{"Idempotency-Key", "k"}})->status, 201);
  EXPECT_EQ(post(R"({"amountCents":"2500","item":"clock","quantity":1,"customerId":"ada","orderId":"o-1"})",
                 {{"Idempotency-Key", "k"}})
                ->status,
            201);
}

TEST_F(EdgeTest, AnswersAProblemToWhatIsNotValid) {
  expect_problem(post(good, {}), 400);
  for (const auto& key : {std::string(256, 'k'), std::string("k\xff")})
    expect_problem(post(good, {{"Idempotency-Key", key}}), 400);
  // Current releases of cpp-httplib refuse to send a control character in a header.
  support::RawClient raw(service_.http_port());
  ASSERT_TRUE(
      raw.say("POST /orders HTTP/1.1\r\nHost: shop\r\nConnection: close\r\nIdempotency-Key: k\x7f\r\n"
              "Content-Type: application/json\r\nContent-Length: " +
              std::to_string(std::string_view(good).size()) + "\r\n\r\n" + good));
  const auto refusal = raw.hear();
  EXPECT_TRUE(refusal.starts_with("HTTP/1.1 400 ")) << refusal;
  EXPECT_NE(refusal.find("application/problem+json"), std::string::npos) << refusal;
  for (const auto* body :
       {"", "no json", "[]", R"({"customer_id": "ada"})",
        R"({"customer_id": "ada", "item": "clock", "quantity": -1, "amount_cents": 1})",
        R"({"customer_id": "ada", "item": "clock", "quantity": 1, "amount_cents": 1, "surprise": 1})",
        R"({"customer_id": "ada\u0000x", "item": "clock", "quantity": 1, "amount_cents": 1})"})
    expect_problem(post(body, {{"Idempotency-Key", "k"}}), 400);
  EXPECT_EQ(events(), 0U);
  ASSERT_EQ(post(good, {{"Idempotency-Key", "k"}})->status, 201) << "a refused request uses up no key";
}

TEST_F(EdgeTest, TakesTextThatOnlyLooksLikeAnEscape) {
  const auto* const body = R"({"customer_id": "ada\\u0000", "item": "clock", "quantity": 1, "amount_cents": 1})";
  EXPECT_EQ(post(body, {{"Idempotency-Key", "k"}})->status, 201);
}

TEST_F(EdgeTest, RefusesAnOrderWhoseEventTheBrokerWouldNotTake) {
  const auto answer = post(R"({"customer_id": "ada", "quantity": 1, "amount_cents": 1, "item": ")" +
                               std::string((1 << 20) - 200, 'x') + "\"}",
                           {{"Idempotency-Key", "k"}});
  expect_problem(answer, 422);
  EXPECT_NE(answer->body.find("max_payload"), std::string::npos);
  EXPECT_EQ(events(), 0U);
}

TEST_F(EdgeTest, RefusesAnOrderWhoseKeyIsLongerThanIndexesTake) {
  const auto post_called = [&](std::size_t bytes) {
    return post(R"({"customer_id": "ada", "item": "clock", "quantity": 1, "amount_cents": 1, "order_id": ")" +
                    std::string(bytes, 'k') + "\"}",
                {{"Idempotency-Key", std::to_string(bytes)}});
  };
  const auto answer = post_called(1'000);
  expect_problem(answer, 422);
  EXPECT_NE(answer->body.find("has a key of 1000 bytes"), std::string::npos) << answer->body;
  EXPECT_EQ(events(), 0U);
  EXPECT_EQ(post_called(900)->status, 201);
}

TEST_F(EdgeTest, TakesOnlyKeysThatEverybodyReadsAsTheyAre) {
  const auto post_called = [&](const std::string& key) {
    return post(
        R"({"customer_id": "ada", "item": "clock", "quantity": 1, "amount_cents": 1, "order_id": ")" + key + "\"}",
        {{"Idempotency-Key", new_uuid()}});
  };
  for (const auto* key : {"o-1 ", " o-1", "o-1\\n", "o-1\\r\\nce-id: x"}) {
    const auto answer = post_called(key);
    expect_problem(answer, 422);
    EXPECT_NE(answer->body.find("leading or trailing spaces"), std::string::npos) << key;
  }
  EXPECT_EQ(events(), 0U);
  for (const auto* key : {"a.b.*.>", "'; DROP TABLE events; --", "<b>\\\"\\\\{}", "\u202e€", "a/b?c#d%41"})
    EXPECT_EQ(post_called(key)->status, 201) << key;
  EXPECT_EQ(client_.Get("/orders/a%2Fb%3Fc%23d%2541")->status, 200);
  for (const auto* path : {"/orders/%00", "/orders/%ff", "/orders/o-1%20"}) expect_problem(client_.Get(path), 404);
}

TEST_F(EdgeTest, SaysThatAnOrderIsThereAlready) {
  ASSERT_EQ(post(good, {{"Idempotency-Key", "k1"}})->status, 201);
  expect_problem(post(good, {{"Idempotency-Key", "k2"}}), 409);
}

TEST_F(EdgeTest, LogsErrorsWithoutThePersonalDataInThem) {
  while (broker_.changes() == 0) std::this_thread::yield();  // the registrar reads the descriptor that changes here
  const PersonalField personal(*::shop::order::v1::PlaceOrder::descriptor(), "order_id");
  const auto* const body =
      R"({"order_id": "ada", "customer_id": "c", "item": "clock", "quantity": 1, "amount_cents": 1})";
  store_.refuse_events_of("ada");
  ::testing::internal::CaptureStderr();
  const auto refused = post(body, {{"Idempotency-Key", "k"}});
  const auto failed = client_.Post("/broken", {{"Idempotency-Key", "k"}}, body, "application/json");
  const auto logged = ::testing::internal::GetCapturedStderr();
  expect_problem(refused, 503);
  expect_problem(failed, 500);
  EXPECT_NE(logged.find("request not served: an event of '(personal)' is refused"), std::string::npos) << logged;
  EXPECT_NE(logged.find(" step=Place key=(personal)"), std::string::npos) << logged;
  EXPECT_EQ(refused->body.find("is refused"), std::string::npos) << refused->body;
  EXPECT_NE(logged.find("request failed: no account of (personal); Canada is fine"), std::string::npos) << logged;
}

TEST_F(EdgeTest, CreditsNoTimerWithAnEndThatAnotherParticipantHasCaused) {
  auto model = part_.model();
  for (auto& participant : model.participants)
    for (auto& step : participant.steps)
      if (step.name == "GiveUp") step.outcomes.front().events.front() = "shop.order.v1.OrderRejected";
  std::vector<Event> events;
  for (const std::string name : {"OrderPlaced", "OrderRejected"}) {
    auto& event = events.emplace_back();
    event.id = name;
    event.type = "shop.order.v1." + name;
    event.source = "order";
    event.stream = {"order", "o-1"};
    event.version = events.size();
    event.saga_id = "saga";
  }
  events.back().causation_id = "PaymentDeclined";
  const history::Declared declared(model, history::Declared::Knowledge::one_participant);
  EXPECT_EQ(history::name_of(history::standings(&declared, events, {}).front().state), "CANCELLED");
}

TEST_F(EdgeTest, ShowsAnOrder) {
  ASSERT_EQ(post(good, {{"Idempotency-Key", "k"}})->status, 201);
  const auto answer = client_.Get("/orders/o-1");
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->status, 200);
  EXPECT_EQ(nlohmann::json::parse(answer->body)["status"], "placed");
  expect_problem(client_.Get("/orders/nobody's"), 404);
  expect_problem(client_.Get("/elsewhere"), 404);
  EXPECT_EQ(client_.Get("/live")->status, 200);
  const auto ready = [&] { return client_.Get("/ready")->status == 200; };  // its leases come first
  EXPECT_TRUE(embedded::await(ready, std::chrono::seconds(20))) << client_.Get("/ready")->body;
}

class EdgeBehindAProxy : public EdgeTest {
 protected:
  EdgeBehindAProxy() : EdgeTest("X-User") {}

  /// The key of the order that the request made or had made.
  std::string ordered_by(const std::string& caller) {
    const auto answer = post(R"({"customer_id": "ada", "item": "clock", "quantity": 1, "amount_cents": 2500})",
                             {{"Idempotency-Key", "k"}, {"X-User", caller}});
    EXPECT_EQ(answer->status, 201) << answer->body;
    return nlohmann::json::parse(answer->body)["key"];
  }
};

TEST_F(EdgeBehindAProxy, KeepsTheIdempotencyKeysOfEachCallerApart) {
  const auto order = ordered_by("ada");
  EXPECT_NE(ordered_by("bob"), order) << "bob is told of ada's order";
  EXPECT_EQ(ordered_by("ada"), order);
  EXPECT_EQ(events(), 2U);
}

TEST_F(EdgeBehindAProxy, TakesNoCommandOfNobodyNorOneInAnothersName) {
  expect_problem(post(good, {{"Idempotency-Key", "k"}}), 401);
  expect_problem(post(good, {{"Idempotency-Key", "k"}, {"X-User", std::string(256, 'a')}}), 401);
  EXPECT_EQ(events(), 0U);
  const auto order = ordered_by("ada");
  const auto slipped_past = post(R"({"customer_id": "ada", "item": "clock", "quantity": 1, "amount_cents": 2500})",
                                 {{"Idempotency-Key", "k"}, {"X-User", "bob"}, {"X-User", "ada"}});
  EXPECT_NE(nlohmann::json::parse(slipped_past->body)["key"], order) << "the proxy's word counts beside the client's";
}

}  // namespace
}  // namespace quadrille
