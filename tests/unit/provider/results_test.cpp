// How the provider client judges a response.
#include "quadrille/testing/choreography.hpp"
#include "unit/provider/client.hpp"

namespace billed {
namespace {

using namespace std::chrono_literals;
using quadrille::testing::Choreography;
using quadrille::testing::message;
using quadrille::testing::SagaState;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

constexpr const char* decline_body = R"({"error":{"code":"card_declined","message":"Ada has no funds"}})";

TEST_F(ProviderClient, EndlessHeadersOrTrailersLeaveTheResultUnknown) {
  std::string fields;
  while (fields.size() < 200'000) fields += "X-Note: a\r\n";
  const std::string chunks = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n";
  EXPECT_EQ(charge({chunks + "X-Note: a\r\n\r\n"}), "done");
  EXPECT_THAT(charge({chunks + fields + "\r\n"}), ::testing::StartsWith("unknown"));
  EXPECT_THAT(charge(MockProvider::reply(200, "{}", fields)), ::testing::StartsWith("unknown"));
}

TEST_F(ProviderClient, AStatusSaysWhetherTheCallWasApplied) {
  const std::map<std::string, std::vector<int>> statuses{{"done", {200, 201, 202}},
                                                         {"park|", {301, 307, 308, 400, 403, 404, 422}},
                                                         {"retry|", {401, 408, 425}},
                                                         {"wait 5|", {429}},
                                                         {"unknown|", {302, 303, 409, 500, 502, 503, 504}}};
  const MockProvider elsewhere;
  for (const auto& [result, all] : statuses)
    for (const int status : all)
      EXPECT_THAT(charge(MockProvider::reply(status, "{}", "Location: " + elsewhere.url() + "\r\n")),
                  StartsWith(result))
          << status;
  EXPECT_EQ(charge(MockProvider::reply(204, "")), "done");
  EXPECT_EQ(elsewhere.connections(), 0U);
}

TEST_F(ProviderClient, AConflictAfterALostAnswerIsNoDecline) {
  int requests = 0;
  server.answer_with([&](const MockProvider::Request&) {
    return MockProvider::reply(std::array{504, 409, 200}.at(std::min(requests++, 2)));
  });
  auto payment = std::make_unique<ScriptedPayment>();
  payment->act = [&](Step& step) {
    EXPECT_FALSE(bank.post(step, "/charges", {}, {.declines = std::set{409}}).is_declined());
  };
  Choreography system;
  system.add<Order>().add(std::move(payment)).when(message<PlaceOrder>("order_id: '1'"));
  EXPECT_EQ(system.advance(1min).count<PaymentCharged>(), 1);
}

TEST_F(ProviderClient, SaysHowLongItKeepsKeysUnlessItGetsNone) {
  EXPECT_THAT([] { Provider("silent"); }, ::testing::ThrowsMessage<quadrille::Error>(HasSubstr("{.keeps_keys = ")));
  Provider mail("mail", {.key_header = ""});
  mail.connect_to(server.url());
  server.answer_with(MockProvider::reply(200));
  EXPECT_EQ(result_of([&](Step& step) { mail.post(step, "/mails"); }), "done");
}

TEST_F(ProviderClient, RecordsNoFormOfABasicLogin) {
  Provider basic("basic", {.keeps_keys = std::chrono::hours(6), .token_scheme = "Basic"});
  basic.connect_to(server.url(), "sk/test_0123456789:");
  server.answer_with([](const MockProvider::Request& request) {
    return MockProvider::reply(200, R"({"by":"sk\/test_0123456789 )" + request.header("authorization") + "\"}");
  });
  EXPECT_EQ(result_of([&](Step& step) { EXPECT_EQ(basic.post(step, "/x").text("by"), "*** Basic ***"); }), "done");
}

TEST_F(ProviderClient, HonoursRetryAfterInBothForms) {
  const auto after = [&](int status, const std::string& value) {
    return charge(
        MockProvider::reply(status, "", "Date: Sun, 06 Nov 1994 08:49:37 GMT\r\nretry-after: " + value + "\r\n"));
  };
  EXPECT_THAT(after(429, "120"), StartsWith("wait 120|"));
  EXPECT_THAT(after(503, "120"), StartsWith("unknown 120|"));
  EXPECT_THAT(after(429, "Sun, 06 Nov 1994 08:51:07 GMT"), StartsWith("wait 90|"));
  EXPECT_THAT(after(503, "Sunday, 06-Nov-94 08:51:07 GMT"), StartsWith("unknown 90|"));
  EXPECT_THAT(after(429, "Sun, 06 Nov 1994 08:00:00 GMT"), StartsWith("wait 1|"));
  EXPECT_THAT(after(429, "0"), StartsWith("wait 1|"));
  EXPECT_THAT(after(429, "20.0"), StartsWith("wait 20|"));
  EXPECT_THAT(after(429, "99999999999999999999999"), StartsWith("wait 86400|"));
  EXPECT_THAT(after(429, "soon"), StartsWith("wait 5|"));
}

TEST_F(ProviderClient, ASuccessThatCannotBeReadIsUnknown) {
  EXPECT_THAT(charge(MockProvider::reply(200, "<html>Log in</html>")),
              AllOf(StartsWith("unknown|"), HasSubstr("not JSON")));
  EXPECT_THAT(charge(MockProvider::reply(200, std::string(60'000, '['))), StartsWith("unknown|"));
  EXPECT_THAT(charge({"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{}", true}), StartsWith("unknown|"));
  EXPECT_THAT(charge({"nonsense\r\n\r\n", true}), StartsWith("unknown|"));
  EXPECT_THAT(charge({"HTTP/1.1 100 Continue\r\n\r\n", true}), StartsWith("unknown|"));
  EXPECT_THAT(charge({"", true}), StartsWith("unknown|"));
}

TEST_F(ProviderClient, ATextIsAnAnswerIfTheOptionsSaySo) {
  Provider mail("mail", {.keeps_keys = std::chrono::hours(6), .requires_json = false});
  mail.connect_to(server.url());
  for (const std::string body : {"ok", "declined", "missing x", "success y"}) {
    server.answer_with(MockProvider::reply(200, body));
    EXPECT_EQ(result_of([&](Step& step) { EXPECT_EQ(mail.post(step, "/mails").body(), body); }), "done");
  }
}

TEST_F(ProviderClient, ARefusedConnectionHasAppliedNothing) {
  server.refuse_connections();
  EXPECT_THAT(charge(), AllOf(StartsWith("retry|"), HasSubstr("was not sent")));
}

TEST_F(ProviderClient, AReusedConnectionThatBreaksIsUnknownAndNotResent) {
  ASSERT_EQ(charge(), "done");
  server.answer_with([count = 0](const auto&) mutable {
    return count++ == 0 ? MockProvider::Reply{"", true} : MockProvider::reply(400);
  });
  EXPECT_THAT(charge(), StartsWith("unknown|"));
  EXPECT_EQ(server.requests().size(), 2U);
}

TEST_F(ProviderClient, AProviderThatDiesDuringARequestOnAReusedConnectionIsUnknown) {
  ASSERT_EQ(charge(), "done");
  server.answer_with([&](const auto&) {
    server.refuse_connections();
    return MockProvider::Reply{"", true};
  });
  EXPECT_THAT(charge(), StartsWith("unknown|"));
}

TEST_F(ProviderClient, ErrorsHaveOnlyAShortCodeOfTheResponseAndNoValueOfTheRequest) {
  const auto error_for = [&](const std::string& body) {
    server.answer_with(MockProvider::reply(400, body));
    return result_of([&](Step& step) { bank.post(step, {"/customers/{}", "ada"}, {{"name", "Ada"}}); });
  };
  const std::string plain = "park| bank POST /customers/{} returned 400";
  EXPECT_EQ(error_for(decline_body), plain + " (card_declined)");
  for (const std::string code : {"Ada has no funds", "ada@example.com", "4242424242424242", "\\u001b[2J", token})
    EXPECT_EQ(error_for(R"({"error":")" + code + "\"}"), plain);
}

TEST_F(ProviderClient, AnAnswerThatQuotesTheTokenIsRecordedWithoutIt) {
  server.answer_with(MockProvider::reply(200, std::string(R"({"by":")") + token + "\"}"));
  EXPECT_EQ(result_of([&](Step& step) { EXPECT_EQ(bank.post(step, "/x").text("by"), "***"); }), "done");
}

TEST_F(ProviderClient, AReadIsNeverUnknownAndMayFindNothing) {
  const auto read = [&](int status, const std::function<void(const quadrille::ProviderAnswer&)>& use) {
    server.answer_with(MockProvider::reply(status));
    return result_of([&](Step& step) { use(bank.get(step, {"/charges/{}", 1})); });
  };
  EXPECT_THAT(read(500, [](const auto&) {}), StartsWith("retry|"));
  EXPECT_EQ(read(404, [](const auto& answer) { EXPECT_TRUE(answer.is_missing()); }), "done");
  EXPECT_THAT(read(404, [](const auto& answer) { EXPECT_FALSE(answer.is_declined()); }), HasSubstr("is_missing()"));
}

TEST_F(ProviderClient, ADeclineThatTheStepDoesNotAskForParksIt) {
  server.answer_with(MockProvider::reply(402, decline_body));
  std::vector<quadrille::ProviderAnswer> kept;
  const std::vector<Act> acts{[&](Step& step) { bank.post(step, "/charges"); },
                              [&](Step& step) { const auto unused = bank.post(step, "/charges"); },
                              [&](Step& step) { static_cast<void>(bank.post(step, "/charges").text("id")); },
                              [&](Step& step) { kept.push_back(bank.post(step, "/charges")); },
                              [&](Step& step) {
                                auto answer = bank.post(step, "/first");
                                if (answer.is_declined()) answer = bank.post(step, "/second");
                              }};
  for (const auto& act : acts)
    EXPECT_THAT(result_of(act),
                AllOf(StartsWith("park|"), HasSubstr("declined (card_declined)"), Not(HasSubstr("Ada"))));
  EXPECT_EQ(result_of([&](Step& step) {
              auto answer = bank.post(step, "/first");
              if (answer.is_declined()) answer = bank.post(step, "/second");
              if (answer.is_declined()) kept.push_back(answer);
            }),
            "done");
  EXPECT_EQ(kept.at(0).text("error.message") + kept.at(0).text("absent"), "Ada has no funds");
}

class ProviderSaga : public ::testing::Test {
 protected:
  std::string buy(const std::string& item, std::unique_ptr<Payment> payment = std::make_unique<Payment>()) {
    payment->bank.connect_to(server.url());
    system.add<Order>().add(std::move(payment)).add<Shipping>();
    return system.when(message<PlaceOrder>("order_id: '1' cents: 300 item: '" + item + "'"));
  }
  void decline_refunds() {
    server.answer_with([](const MockProvider::Request& request) {
      return request.line() == "POST /refunds" ? MockProvider::reply(402, decline_body)
                                               : MockProvider::reply(200, R"({"id":"ch_1"})");
    });
  }

  MockProvider server;
  Choreography system;
};

TEST_F(ProviderSaga, ADeclinedChargeCancelsTheOrder) {
  server.answer_with(MockProvider::reply(402, decline_body));
  system.expect_state(buy("book"), SagaState::cancelled);
  EXPECT_EQ(server.requests().size(), 1U);
}

TEST_F(ProviderSaga, ALostAnswerIsAskedForUnderTheSameKey) {
  server.answer_with(MockProvider::Reply{"", true});
  const auto saga = buy("book");
  server.answer_with(MockProvider::reply(200, R"({"id":"ch_1"})"));
  system.advance(1min).expect_state(saga, SagaState::completed);
  EXPECT_EQ(server.requests().at(0).header("idempotency-key"), server.requests().at(1).header("idempotency-key"));
}

TEST_F(ProviderSaga, ADeclinedRefundIsNotDoneAndIsSentAgainByARetry) {
  decline_refunds();
  const auto saga = buy("lamp");
  system.advance(1min).expect_state(saga, SagaState::stuck);
  EXPECT_THAT(system.stuck("payment"), ElementsAre(HasSubstr("POST /refunds was declined (card_declined)")));
  EXPECT_EQ(system.count<PaymentRefunded>(), 0);

  const auto before = server.requests().size();
  server.answer_with(MockProvider::reply(200, R"({"id":"re_1"})"));
  system.retry("payment").advance(1min).expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(server.requests().at(before).body, R"({"charge":"ch_1"})");
  EXPECT_NE(server.requests().at(before).header("idempotency-key"), server.requests().at(1).header("idempotency-key"));
}

struct ForgivingPayment : Payment {
  PaymentRefunded refund(const PaymentCharged& charged, Step& step) override {
    const auto refund = bank.post(step, "/refunds", {{"charge", charged.charge_id()}}, {.declines = std::set{402}});
    EXPECT_TRUE(refund.is_declined());
    return quadrille::from<PaymentRefunded>(charged);
  }
};

TEST_F(ProviderSaga, ACompensationGetsADeclineThatItAsksFor) {
  decline_refunds();
  system.expect_state(buy("lamp", std::make_unique<ForgivingPayment>()), SagaState::cancelled);
}

}  // namespace
}  // namespace billed
