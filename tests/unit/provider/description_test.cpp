// What ProviderOptions can say about a provider.
#include "core/base64.hpp"
#include "provider/outcome.hpp"
#include "unit/provider/shop.hpp"

#include <thread>

namespace billed {
namespace {

using namespace std::chrono_literals;
using quadrille::ProviderOptions;
using quadrille::ProviderResponse;
using quadrille::ProviderVerdict;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::StartsWith;

class DescribedProvider : public ::testing::Test {
 protected:
  Provider& describe(ProviderOptions options, const std::string& token = {}) {
    if (!options.keeps_keys) options.keeps_keys = std::chrono::hours(6);
    bank = std::make_unique<Provider>("bank", std::move(options));
    bank->connect_to(server.url(), token);
    payment.charging = [this](const OrderPlaced& order, Step& step) -> ChargeResult {
      if (bank->post(step, "/charges", {{"order", order.order_id()}}).is_declined()) return PaymentDeclined();
      return charged_as(order);
    };
    return *bank;
  }
  /// The last reply is repeated.
  void reply_in_turn(std::vector<MockProvider::Reply> replies) {
    server.answer_with([replies = std::move(replies), next = std::size_t{0}](const auto&) mutable {
      return replies.at(std::min(next++, replies.size() - 1));
    });
  }
  std::string post() {
    bool is_declined = false;
    const auto result = result_of([&](Step& step) { is_declined = bank->post(step, "/charges").is_declined(); });
    return is_declined ? "declined" : result;
  }
  std::string post(const MockProvider::Reply& reply) {
    server.answer_with(reply);
    return post();
  }

  MockProvider server;
  std::unique_ptr<Provider> bank;
  WrittenPayment payment;
};

TEST_F(DescribedProvider, AJudgeDecidesByStatusHeadersAndBody) {
  describe({.judge = [](const ProviderResponse& response) {
    if (response.text("result.code") == "Refused") return ProviderVerdict::declined;
    if (response.text("result.code") == "broken") throw std::runtime_error(response.body);
    if (response.header("Transient-Error") == "true") return ProviderVerdict::not_applied;
    if (response.status == 422)
      return response.path == "/charges" ? ProviderVerdict::success : ProviderVerdict::unknown;
    return ProviderVerdict::by_status;
  }});
  const auto refused = MockProvider::reply(200, R"({"result":{"code":"Refused"}})");
  EXPECT_EQ(post(refused), "declined");
  EXPECT_EQ(result_of([&](Step& step) { EXPECT_EQ(bank->get(step, "/1").text("result.code"), "Refused"); }), "done");
  EXPECT_EQ(post(MockProvider::reply(422)), "done");
  EXPECT_THAT(result_of([&](Step& step) { bank->post(step, "/other"); }), StartsWith("unknown|"));
  EXPECT_THAT(post(MockProvider::reply(200, "{}", "transient-error: true\r\n")), StartsWith("retry|"));
  EXPECT_EQ(post(MockProvider::reply(402)), "declined");
  EXPECT_THAT(post(MockProvider::reply(200, R"({"result":{"code":"broken"}})")),
              AllOf(StartsWith("unknown|"), Not(HasSubstr("broken"))));
  EXPECT_THAT(post({"HTTP/1.1 402 X\r\nContent-Length: 9\r\n\r\n{", true}), StartsWith("unknown|"));
}

TEST_F(DescribedProvider, AnAmbiguousDeclineOfAResendLeavesTheCallUnknown) {
  describe({.declines = {422}});
  reply_in_turn(
      {MockProvider::reply(504), MockProvider::reply(422), MockProvider::reply(200), MockProvider::reply(422)});
  BilledShop shop(payment);
  shop.place("1");
  shop.world.advance(1min);
  EXPECT_EQ(shop.count<OrderCompleted>(), 1);
  shop.place("2");
  EXPECT_EQ(shop.count<OrderCancelled>(), 1) << "the first response to a key is final";
}

TEST(RecordedResponse, HasTheHeadersForAJudgeButNoCredentials) {
  ProviderOptions options{.response_headers = {"Idempotency-Key"}};
  const quadrille::provider::Request request;
  const quadrille::provider::Expectation expected{
      .options = options, .request = request, .secrets = {"a-long-password"}};
  const quadrille::provider::Exchange exchange{
      .may_have_arrived = true,
      .status = 200,
      .headers = {{"echo", "a-long-password"}, {"idempotency-key", "7"}, {"set-cookie", "id=1"}}};
  const auto headers = [&] {
    return quadrille::provider::Outcome(exchange, expected)
        .response()
        .value_or(quadrille::detail::CallResponse())
        .headers;
  };
  EXPECT_THAT(headers(), ::testing::ElementsAre("idempotency-key: 7"));
  options.judge = [](const ProviderResponse&) { return quadrille::ProviderVerdict::by_status; };
  EXPECT_THAT(headers(), ::testing::ElementsAre("echo: ***", "idempotency-key: 7"));
}

TEST_F(DescribedProvider, AStepReadsTheHeadersThatAreRecordedAlsoInARetry) {
  describe({.response_headers = {"Capture-Id"}});
  server.answer_with(MockProvider::reply(201, "", "capture-id: cap_7\r\nother: x\r\n"));
  EXPECT_THAT(result_of([&](Step& step) { static_cast<void>(bank->post(step, "/x").header("other")); }),
              AllOf(StartsWith("park|"), HasSubstr("response_headers")));
  std::vector<std::string> seen;
  payment.charging = [&](const OrderPlaced& order, Step& step) {
    seen.push_back(bank->post(step, "/captures").header("CAPTURE-ID"));
    if (seen.size() == 1) throw std::runtime_error("not yet");
    return charged_as(order);
  };
  BilledShop shop(payment);
  shop.place("1");
  shop.world.advance(1min);
  EXPECT_THAT(seen, ElementsAre("cap_7", "cap_7"));
  EXPECT_EQ(server.requests().size(), 2U);
}

TEST_F(DescribedProvider, TheKeyGoesIntoTheBodyAndAFormRepeatsAName) {
  describe({.key_member = "meta.key", .repeats_names = true});
  ASSERT_EQ(result_of([&](Step& step) {
              bank->post(step, "/json", {{"amount", 5}});
              bank->post_form(step, "/form", {{"to", {"a", "b"}}});
            }),
            "done");
  const auto sent = server.requests();
  EXPECT_EQ(sent.at(0).body, R"({"amount":5,"meta":{"key":")" + sent.at(0).header("idempotency-key") + "\"}}");
  EXPECT_EQ(sent.at(1).body, "meta%5Bkey%5D=" + sent.at(1).header("idempotency-key") + "&to=a&to=b");
  EXPECT_THAT(result_of([&](Step& step) { bank->post(step, "/x", {{"meta", 1}}); }), HasSubstr("a place for the key"));
  EXPECT_THAT(result_of([&](Step& step) { bank->post(step, "/x", {{"meta", {{"key", 1}}}}); }),
              HasSubstr("leave it out"));
}

TEST_F(DescribedProvider, AHeaderSaysWhetherToRetry) {
  describe({.retry_header = "Should-Retry"});
  EXPECT_THAT(post(MockProvider::reply(400, "{}", "should-retry: true\r\n")), StartsWith("unknown|"));
  EXPECT_THAT(post(MockProvider::reply(429, "{}", "should-retry: false\r\n")), StartsWith("wait"));
  server.answer_with(MockProvider::reply(500, "{}", "should-retry: false\r\n"));
  BilledShop shop(payment);
  shop.place("1");
  shop.world.advance(5min);
  EXPECT_EQ(server.requests().size(), 3U);
  EXPECT_THAT(shop.stuck(), ElementsAre(HasSubstr("advises against a retry")));
  EXPECT_EQ(shop.listed().size(), 1U) << "a 500 may have been applied";
}

TEST_F(DescribedProvider, ALargeAnswerIsStoredAndOneAboveTheLimitIsNotRequestedAgain) {
  describe({});
  const auto label = [](std::size_t size) { return MockProvider::reply(200, '"' + std::string(size, 'x') + '"'); };
  reply_in_turn({label(300'000), label(8U << 20U)});
  int runs = 0;
  payment.charging = [&](const OrderPlaced& order, Step& step) {
    EXPECT_EQ(bank->post(step, "/labels").body().size(), 300'002U);
    if (runs++ == 0) throw std::runtime_error("not yet");
    return charged_as(order);
  };
  BilledShop shop(payment);
  shop.place("1");
  shop.world.advance(1min);
  EXPECT_EQ(shop.count<OrderCompleted>(), 1);
  shop.place("2");
  shop.world.advance(1min);
  EXPECT_THAT(shop.stuck(), ElementsAre(HasSubstr("raise --bank-response-limit")));
  EXPECT_EQ(server.requests().size(), 2U);
}

TEST_F(DescribedProvider, MaskingChangesOnlyTheSecret) {
  const auto recorded = [&](const std::string& secret, const std::string& body) {
    describe({.token_scheme = "Basic"}, secret);
    server.answer_with(MockProvider::reply(200, body));
    std::string answer;
    const auto result = result_of([&](Step& step) { answer = bank->post(step, "/x").body(); });
    return result == "done" ? answer : result;
  };
  EXPECT_EQ(recorded("AC0123456789abc:password01234567", R"({"uri":"/AC0123456789abc/1","by":"password01234567"})"),
            R"({"uri":"/AC0123456789abc/1","by":"***"})");
  EXPECT_EQ(recorded("123456789012", R"({"n":1234567890123, "s":"123456789012"})"),
            R"({"n":1234567890123, "s":"***"})");
  EXPECT_EQ(recorded("key0123456789:api_token", R"(["key0123456789"])"), R"(["***"])");
  EXPECT_EQ(recorded("nabcdefghijkl", R"(["\nabcdefghijkl"])"), R"(["\nabcdefghijkl"])");
}

TEST_F(DescribedProvider, AnErrorQuotesNoShortToken) {
  describe({}, "s3cret");
  EXPECT_THAT(post(MockProvider::reply(403, R"({"code":"bad_key_s3cret"})")), Not(HasSubstr("s3cret")));
}

class OAuthProvider : public DescribedProvider {
 protected:
  OAuthProvider() {
    server.answer_with([this](const MockProvider::Request& request) {
      const auto token = [this] { return "access-token-" + std::to_string(issued); };
      if (request.line() != "POST /token")
        return request.header("authorization") == "Bearer " + token() && !is_revoked
                   ? MockProvider::reply(200, R"({"by":")" + token() + "\"}")
                   : MockProvider::reply(401);
      if (token_status != 200) return MockProvider::reply(token_status, R"({"error":"invalid_client"})");
      ++issued;
      is_revoked = false;
      return MockProvider::reply(200, R"({"access_token":")" + token() + R"(","expires_in":")" + lifetime + "\"}");
    });
  }

  std::atomic<int> issued = 0;
  std::atomic<int> token_status = 200;
  std::atomic<bool> is_revoked = false;
  std::string lifetime = "3600";
};

TEST_F(OAuthProvider, FetchesOneTokenForAllThreadsAndRenewsItAfterA401) {
  describe({.oauth = {{.url = "/token", .parameters = {{"scope", "pay"}}}}}, "id:secret");
  for (const int expected : {1, 2}) {
    std::vector<std::jthread> threads;
    threads.reserve(4);
    for (int i = 0; i < 4; ++i) threads.emplace_back([this] { EXPECT_EQ(post(), "done"); });
    threads.clear();
    EXPECT_EQ(issued, expected);
    is_revoked = true;
  }
  EXPECT_EQ(server.requests().at(0).header("authorization"), "Basic aWQ6c2VjcmV0");
  EXPECT_EQ(server.requests().at(0).body, "grant_type=client_credentials&scope=pay");
  EXPECT_EQ(result_of([&](Step& step) { EXPECT_EQ(bank->post(step, "/x").text("by"), "***"); }), "done");
}

TEST_F(OAuthProvider, RenewsAnExpiredTokenAndNamesAFailedLogin) {
  lifetime = "0";
  describe({.oauth = {{.url = "https://login.invalid/token", .credentials_in_body = true}}}, "id:a+b");
  EXPECT_EQ(post() + post(), "donedone");
  EXPECT_EQ(issued, 2);
  EXPECT_EQ(server.requests().at(0).body, "client_id=id&client_secret=a%2Bb&grant_type=client_credentials");
  token_status = 401;
  EXPECT_THAT(post(), AllOf(StartsWith("retry|"), HasSubstr("status 401 (invalid_client)")));
}

TEST_F(OAuthProvider, LogsInWithOrWithoutFormEncodingAndKeepsWhatWorks) {
  const std::string plain = "my id:a+b/%:=";
  for (const auto& wanted : {plain, std::string("my%20id:a%2Bb%2F%25%3A%3D")})
    for (const int refusal : {400, 401, 500}) {
      describe({.oauth = {{"/token"}}}, plain);
      server.answer_with([=](const MockProvider::Request& request) {
        if (request.line() != "POST /token") return MockProvider::reply(200);
        if (request.header("authorization") != "Basic " + quadrille::to_base64(wanted))
          return MockProvider::reply(refusal);
        return MockProvider::reply(200, R"({"access_token":"t","expires_in":0})");
      });
      const auto before = server.requests().size();
      EXPECT_EQ(post() + post(), "donedone");
      EXPECT_EQ(server.requests().size() - before, wanted == plain ? 4U : 5U);
    }
}

TEST_F(OAuthProvider, ReplacesEachRevokedTokenAtOnce) {
  describe({.oauth = {{"/token"}}}, "id:secret");
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(post(), "done");
    is_revoked = true;
  }
}

TEST_F(OAuthProvider, ALasting401TakesFewTokensAlsoBesideAcceptedRequests) {
  describe({.oauth = {{"/token"}}}, "id:secret");
  server.answer_with([this](const MockProvider::Request& request) {
    if (request.line() != "POST /token") return MockProvider::reply(request.line() == "POST /other" ? 200 : 401);
    return MockProvider::reply(200, R"({"access_token":")" + std::to_string(++issued) + "\"}");
  });
  for (int i = 0; i < 30; ++i) {
    EXPECT_THAT(post(), AllOf(StartsWith("retry|"), HasSubstr("returned 401")));
    EXPECT_EQ(result_of([&](Step& step) { bank->post(step, "/other"); }), "done");
  }
  EXPECT_LE(issued, 10);
}

TEST_F(OAuthProvider, ObeysRetryAfterOfTheTokenEndpointUntilTheCredentialsChange) {
  describe({.oauth = {{"/token"}}});
  for (const int status : {429, 503}) {
    bank->connect_to(server.url(), "id:a+" + std::to_string(status));
    const auto before = server.requests().size();
    EXPECT_THAT(post(MockProvider::reply(status, "{}", "Retry-After: 3500\r\n")), StartsWith("wait 3"));
    EXPECT_THAT(post(), StartsWith("wait 3"));
    EXPECT_EQ(server.requests().size() - before, 1U);
  }
}

TEST_F(DescribedProvider, AMailIsSentAtMostOnceAndItsStepGoesOn) {
  describe({.key_header = "", .at_most_once = true});
  payment.charging = [this](const OrderPlaced& order, Step& step) {
    bank->post(step, "/mails");
    return charged_as(order);
  };
  reply_in_turn({{"", true}, MockProvider::reply(429), MockProvider::reply(200), MockProvider::reply(500)});
  BilledShop shop(payment);
  shop.place("1");
  shop.place("2");
  shop.world.advance(1min);
  EXPECT_EQ(shop.count<OrderCompleted>(), 2);
  EXPECT_EQ(server.requests().size(), 3U) << "only the mail that got a 429 is sent again";
  const auto is_unknown = ::testing::Property(&quadrille::CallRecord::is_unknown, true);
  EXPECT_THAT(shop.listed(), ElementsAre(is_unknown)) << "the mail whose answer was lost";
  EXPECT_THAT(result_of([&](Step& step) { static_cast<void>(bank->post(step, "/mails").text("id")); }),
              HasSubstr("does not ask is_lost()"));
  EXPECT_THAT(post(), HasSubstr("does not ask is_lost()")) << "it must not pass for a success";
}

TEST_F(DescribedProvider, ACallThatIsMadeOnceIsNotRepeatedAfterACrash) {
  std::vector<bool> results;
  int sent = 0;
  BilledShop shop(payment);
  payment.charging = [&](const OrderPlaced& order, Step& step) {
    results.push_back(step.call_once("mail", [&](const std::string&) {
      ++sent;
      shop.world.crash_before_next_commit();
    }));
    return charged_as(order);
  };
  shop.place("1");
  shop.world.advance(5min);
  EXPECT_EQ(sent, 1);
  EXPECT_THAT(results, ElementsAre(true, false));
  EXPECT_EQ(shop.listed().size(), 1U);
  EXPECT_EQ(shop.count<OrderCompleted>(), 1);
}

}  // namespace
}  // namespace billed
