// What the provider client sends, and to whom.
#include "local_servers/embedded/child_process.hpp"
#include "quadrille/testing/provider.hpp"
#include "runtime/config/settings.hpp"
#include "support/certificates.hpp"
#include "support/eventually.hpp"
#include "unit/provider/client.hpp"

#include <httplib.h>

#include <csignal>
#include <fstream>

namespace billed {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

TEST_F(ProviderClient, PostsJsonWithItsKeyAndToken) {
  server.answer_with(MockProvider::reply(201, R"({"id":"ch_1","lines":[{"cents":"7"}],"fee":12,"note":null})"));
  EXPECT_EQ(result_of([&](Step& step) {
              const auto answer = bank.post(step, "/charges", {{"order", "a\"\n"}, {"amount", 300}});
              EXPECT_FALSE(answer.is_declined());
              EXPECT_EQ(answer.text("id"), "ch_1");
              EXPECT_EQ(answer.text("fee"), "12");
              EXPECT_EQ(answer.integer("lines.0.cents"), 7);
              EXPECT_FALSE(answer.has("note") || answer.has("lines.1") || answer.has("id.0"));
              EXPECT_THROW(static_cast<void>(answer.text("lines")), quadrille::Error);
              EXPECT_THROW(static_cast<void>(answer.integer("id")), quadrille::Error);
            }),
            "done");
  const auto request = server.requests().at(0);
  EXPECT_EQ(request.line(), "POST /charges");
  EXPECT_EQ(request.body, R"({"amount":300,"order":"a\"\n"})");
  EXPECT_EQ(request.header("content-type"), "application/json");
  EXPECT_EQ(request.header("authorization"), std::string("Bearer ") + token);
  EXPECT_EQ(request.header("idempotency-key").size(), 36U);
}

TEST_F(ProviderClient, OptionsNameTheHeaders) {
  Provider other("other", {.keeps_keys = std::chrono::hours(6),
                           .key_header = "PayPal-Request-Id",
                           .token_scheme = "Basic",
                           .headers = {{"Version", "2"}}});
  other.connect_to(server.url() + "/v1/", "user:password");
  result_of([&](Step& step) { other.post(step, "/x", {}, {.method = "DELETE", .headers = {{"Account", "a b"}}}); });
  const auto request = server.requests().at(0);
  EXPECT_EQ(request.line() + request.body, "DELETE /v1/x");
  EXPECT_EQ(request.header("paypal-request-id").size(), 36U);
  EXPECT_EQ(request.header("idempotency-key") + request.header("Content-Type"), "");
  EXPECT_EQ(request.header("authorization"), "Basic dXNlcjpwYXNzd29yZA==");
  EXPECT_EQ(request.header("version") + request.header("account"), "2a b");
}

TEST_F(ProviderClient, TextStaysTextInPathsFormsAndQueries) {
  result_of([&](Step& step) {
    bank.post_form(step, {"/a/{}/b/{}", "../x?y#{}%", 7}, {{"n", "1&m=2 +ä"}, {"meta", {{"k", true}}}, {"l", {1, 2}}});
    EXPECT_EQ(bank.get(step, "/find?all=1", {{"q", "a&b"}, {"none", nullptr}}).text("id"), "ch_1");
  });
  const auto requests = server.requests();
  ASSERT_EQ(requests.size(), 2U);
  EXPECT_EQ(requests[0].line(), "POST /a/..%2Fx%3Fy%23%7B%7D%25/b/7");
  EXPECT_EQ(requests[0].body, "l%5B0%5D=1&l%5B1%5D=2&meta%5Bk%5D=true&n=1%26m%3D2%20%2B%C3%A4");
  EXPECT_EQ(requests[0].header("content-type"), "application/x-www-form-urlencoded");
  EXPECT_EQ(requests[1].line(), "GET /find?all=1&q=a%26b");
  EXPECT_EQ(requests[1].header("idempotency-key"), "");
}

TEST_F(ProviderClient, ARequestThatWouldChangeItsMeaningIsNotSent) {
  const std::vector<Act> acts{
      [&](Step& step) { bank.post(step, {"/charges/{}/refunds", ".."}); },
      [&](Step& step) { bank.post(step, {"/charges/{}", ""}); },
      [&](Step& step) { bank.post(step, "/charges/{}"); },
      [&](Step& step) { bank.post(step, {"/charges", 1}); },
      [&](Step& step) { bank.post(step, "charges"); },
      [&](Step& step) { bank.post(step, "/x", {}, {.headers = {{"Note", "a\r\nOther: b"}}}); },
      [&](Step& step) { bank.post(step, "/x", {}, {.headers = {{"Content-Length", "0"}}}); },
      [&](Step& step) { bank.post(step, "/x", {}, {.method = "GET"}); },
      [&](Step& step) { bank.post(step, "/x", {{"name", "\xff"}}); },
      [&](Step& step) { bank.post(step, "/x", {{"amount", std::numeric_limits<double>::infinity()}}); },
      [&](Step& step) { bank.post_form(step, "/x", {"name", "value"}); }};
  for (const auto& act : acts) EXPECT_THAT(result_of(act), AllOf(StartsWith("park"), HasSubstr("was not sent")));
  EXPECT_EQ(server.connections(), 0U);
}

TEST_F(ProviderClient, LargeRequestsThatDifferAtTheirEndAreDifferentCalls) {
  std::string text;
  while (text.size() < 200'000) text += "€";
  for (const auto* end : {"a", "b", "a"}) result_of([&](Step& step) { bank.post(step, "/x", {{"text", text + end}}); });
  const auto requests = server.requests();
  ASSERT_EQ(requests.size(), 3U);
  EXPECT_GT(requests[0].body.size(), text.size());
  EXPECT_NE(requests[0].header("idempotency-key"), requests[1].header("idempotency-key"));
  EXPECT_EQ(requests[0].header("idempotency-key"), requests[2].header("idempotency-key"));
}

TEST_F(ProviderClient, ThreadsShareItsConnections) {
  constexpr std::size_t threads = 4;
  constexpr std::size_t rounds = 10;
  for (std::size_t round = 0; round < rounds; ++round) {
    std::vector<std::jthread> workers(threads);
    for (auto& worker : workers) worker = std::jthread([&] { EXPECT_EQ(charge(), "done"); });
  }
  EXPECT_EQ(server.requests().size(), threads * rounds);
  EXPECT_LT(server.connections(), threads * rounds);
}

TEST_F(ProviderClient, ATestReachesNoServerUnlessItConnects) {
  const Provider unconnected("mail", {.keeps_keys = std::chrono::hours(6), .url = server.url()});
  const Act send = [&](Step& step) { unconnected.post(step, "/charges", {{"amount", 1}}); };
  EXPECT_THAT(result_of(send), AllOf(StartsWith("park"), HasSubstr("FakeProvider")));
  const quadrille::testing::FakeProvider fake;
  EXPECT_EQ(result_of(send), "done");
  EXPECT_EQ(server.connections(), 0U);
  EXPECT_EQ(charge(), "done");
  EXPECT_EQ(fake.requests() + server.requests().size(), 2U);
}

/// A provider that has read its settings as a program does.
class ConfiguredProvider : public ::testing::Test {
 protected:
  /// Returns the complaint, if any.
  static std::string configure(std::vector<std::string> words) {
    words.insert(words.begin(), {"payment", "--database-url", "unused"});
    std::vector<char*> pointers(words.size());
    std::ranges::transform(words, pointers.begin(), [](std::string& word) { return word.data(); });
    ::testing::internal::CaptureStderr();
    static_cast<void>(quadrille::runtime::parse_settings(static_cast<int>(words.size()), pointers.data(), "payment"));
    return ::testing::internal::GetCapturedStderr();
  }
  std::string token_file(const std::string& content) {
    std::ofstream(folder.path() / "token") << content;
    return folder.path() / "token";
  }
  std::string charge() {
    return result_of([&](Step& step) { bank.post(step, "/charges"); });
  }

  const quadrille::embedded::TemporaryFolder folder;
  Provider bank{"bank", {.keeps_keys = std::chrono::hours(6)}};
};

TEST_F(ConfiguredProvider, AWrongAddressStopsTheStart) {
  const auto file = token_file("s3cret\n");
  const auto with = [&](const std::string& url) { return configure({"--bank-token-file", file, "--bank-url", url}); };
  EXPECT_THAT(configure({}), HasSubstr("QUADRILLE_BANK_URL"));
  for (const auto* url : {"bank.example", "ftp://bank.example", "https://u:s3cret@bank.example", "https://a/?key=1"})
    EXPECT_THAT(with(url), AllOf(HasSubstr("--bank-url: use an https"), Not(HasSubstr("s3cret")))) << url;
  for (const auto* url : {"http://bank.example", "http://127.0.0.1.bank.example", "http://localhost.example"})
    EXPECT_THAT(with(url), HasSubstr("--bank-allow-http")) << url;
  for (const auto* url : {"https://bank.example/v1", "http://localhost:1", "http://127.0.0.2", "http://[::1]:1"})
    EXPECT_EQ(with(url), "") << url;
  EXPECT_EQ(configure({"--bank-url", "http://bank.example"}), "");
  EXPECT_EQ(configure({"--bank-url=http://bank.example", "--bank-token-file", file, "--bank-allow-http=true"}), "");
  token_file("one\ntwo\n");
  EXPECT_THAT(with("https://bank.example"), HasSubstr("must have one line"));
}

TEST_F(ConfiguredProvider, SendsARotatedTokenAndUsesNoProxyWithoutTls) {
  const MockProvider server;
  const MockProvider proxy;
  ASSERT_EQ(configure({"--bank-url", server.url(), "--bank-token-file", token_file("old\r\n")}), "");
  ::setenv("http_proxy", proxy.url().c_str(), 1);
  charge();
  token_file("new");
  charge();
  ::unsetenv("http_proxy");
  EXPECT_EQ(server.requests().at(0).header("authorization"), "Bearer old");
  EXPECT_EQ(server.requests().at(1).header("authorization"), "Bearer new");
  EXPECT_EQ(proxy.connections(), 0U);
}

TEST_F(ConfiguredProvider, SilenceEndsAtTheTimeoutAsUnknown) {
  MockProvider server;
  server.answer_with(MockProvider::Reply{});
  ASSERT_EQ(configure({"--bank-url", server.url(), "--bank-timeout", "200ms"}), "");
  std::string result;  // on a busy machine, the time may end before the request is sent
  EXPECT_TRUE(quadrille::eventually([&] { return !(result = charge()).starts_with("retry"); }));
  EXPECT_THAT(result, AllOf(StartsWith("unknown|"), HasSubstr("Timeout")));
}

class TlsProvider {
 public:
  explicit TlsProvider(const quadrille::support::Certificates::Pair& own, const char* client_authority = nullptr)
      : server_(own.certificate.c_str(), own.key.c_str(), client_authority) {
    std::signal(SIGPIPE, SIG_IGN);
    server_.set_keep_alive_max_count(1);
    server_.Post("/charges", [this](const httplib::Request&, httplib::Response& response) {
      ++requests;
      response.set_content("{}", "application/json");
    });
    url = "https://127.0.0.1:" + std::to_string(server_.bind_to_any_port("127.0.0.1"));
    thread_ = std::jthread([this] { server_.listen_after_bind(); });
    quadrille::eventually([&] { return server_.is_running(); });
  }
  ~TlsProvider() { server_.stop(); }
  TlsProvider(const TlsProvider&) = delete;
  TlsProvider& operator=(const TlsProvider&) = delete;

  std::string url;
  std::atomic<int> requests = 0;

 private:
  httplib::SSLServer server_;
  std::jthread thread_;
};

TEST_F(ConfiguredProvider, VerifiesTheCertificateBeforeItSends) {
  quadrille::support::Certificates certificates(folder.path());
  const std::string authority = certificates.authority("ca").certificate;
  const auto right = certificates.signed_by("ca", "right", "IP:127.0.0.1");
  const TlsProvider server(right);
  const TlsProvider misnamed(certificates.signed_by("ca", "misnamed", "DNS:bank.example"));
  const auto not_sent = AllOf(StartsWith("retry|"), HasSubstr("was not sent"), HasSubstr("--bank-tls-ca"));

  ASSERT_EQ(configure({"--bank-url", server.url}), "");
  EXPECT_THAT(charge(), not_sent);
  ASSERT_EQ(configure({"--bank-url", misnamed.url, "--bank-tls-ca", authority}), "");
  EXPECT_THAT(charge(), not_sent);
  EXPECT_EQ(server.requests + misnamed.requests, 0);
  ASSERT_EQ(configure({"--bank-url", server.url, "--bank-tls-ca", authority}), "");
  EXPECT_EQ(charge(), "done");

  const TlsProvider mutual(right, authority.c_str());
  ASSERT_EQ(configure({"--bank-url", mutual.url, "--bank-tls-ca", authority}), "");
  EXPECT_NE(charge(), "done");
  ASSERT_EQ(configure({"--bank-url", mutual.url, "--bank-tls-ca", authority, "--bank-tls-certificate",
                       right.certificate, "--bank-tls-key", right.key}),
            "");
  EXPECT_EQ(charge(), "done");
}

}  // namespace
}  // namespace billed
