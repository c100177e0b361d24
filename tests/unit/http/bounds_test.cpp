// No peer can make the HTTP server or client buffer without a limit, or end the process.
#include "http/http_client.hpp"
#include "http/http_server.hpp"
#include "support/mock_provider.hpp"
#include "support/raw_client.hpp"

#include <gmock/gmock.h>

#include <atomic>
#include <stdexcept>

namespace quadrille::http {
namespace {

using support::RawClient;
using testing::EndsWith;
using testing::StartsWith;

class HttpBounds : public testing::Test {
 protected:
  HttpBounds() {
    using Pieces = std::function<std::string()>;
    server_.post("/caller", [](const Request& request) { return Response{200, "<" + request.header("x-user") + ">"}; });
    server_.get("/number", [](const Request&) -> Response { throw 1; });
    server_.get("/header",
                [](const Request&) { return Response{.headers = {{"Location", std::string(70'000, 'x')}}}; });
    server_.stream("/start", "text/plain", [](const Request&) -> Pieces { throw std::runtime_error("no start"); });
    server_.stream("/piece", "text/plain", [](const Request&) -> Pieces { return []() -> std::string { throw 1; }; });
    server_.on_error([this](const std::string&) { ++errors_; });
    port_ = server_.start("127.0.0.1:0", "http");
  }

  [[nodiscard]] std::string response_to(const std::string& request) const {
    RawClient client(port_);
    client.say(request);
    return client.hear();
  }
  [[nodiscard]] bool serves_others() const { return response_to(chunked_ + "0\r\n\r\n").ends_with("<>"); }

  static std::string fields(int count) {
    std::string text;
    for (int i = 0; i < count; ++i) text += std::to_string(i) + ":\r\n";
    return text;
  }

  const std::string chunked_ = "POST /caller HTTP/1.1\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n";
  std::atomic<int> errors_ = 0;
  HttpServer server_{{}, {.most_bytes = 3U << 20U, .most_streams = 1}};
  int port_ = 0;
};

TEST_F(HttpBounds, RefusesLongTrailersAndChunkLines) {
  const std::string zeros(70'000, '0');
  for (const auto& body : {"0\r\nX: " + zeros + "\r\n\r\n", "0\r\n" + zeros + ": x\r\n\r\n", "0\r\n" + fields(20'000),
                           "1;name=" + zeros, "1\r\na\r\n" + zeros})
    EXPECT_THAT(response_to(chunked_ + body), StartsWith("HTTP/1.1 431 ")) << body.substr(0, 10);
  // Beast throws for a field of about this size.
  for (std::size_t size = 65'525; size < 65'537; ++size)
    EXPECT_THAT(response_to(chunked_ + "0\r\nX:" + zeros.substr(0, size) + "\r\n\r\n"), StartsWith("HTTP/1.1 "));
}

TEST_F(HttpBounds, TrailerCannotNameTheCaller) {
  EXPECT_THAT(response_to(chunked_ + "0\r\nX-User: admin\r\n\r\n"), EndsWith("<>"));
}

TEST_F(HttpBounds, ReadsALastChunkThatArrivesByteByByte) {
  RawClient client(port_);
  client.say(chunked_);
  for (const char byte : std::string("0\r\n\r\n")) {
    client.say({byte});
    ASSERT_TRUE(serves_others());
  }
  EXPECT_THAT(client.hear(), EndsWith("<>"));
}

TEST_F(HttpBounds, CountsTheMemoryOfManyShortHeaders) {
  std::vector<RawClient> clients;
  while (clients.size() < 5) {
    clients.emplace_back(port_).say("POST /caller HTTP/1.1\r\nContent-Length: 1\r\nExpect: 100-continue\r\n" +
                                    fields(8'000) + "\r\n");
    ASSERT_THAT(clients.back().hear("\r\n\r\n"), StartsWith("HTTP/1.1 100 "));
  }
  for (auto& client : clients) client.say("a");
  EXPECT_EQ(clients.front().hear("<>"), "");
  EXPECT_THAT(clients.back().hear("<>"), EndsWith("<>"));
}

TEST_F(HttpBounds, ExceptionEndsOnlyItsConnection) {
  EXPECT_THAT(response_to("GET /number HTTP/1.0\r\n\r\n"), StartsWith("HTTP/1.0 500 "));
  EXPECT_EQ(response_to("GET /header HTTP/1.1\r\n\r\n"), "");
  EXPECT_EQ(response_to("GET /start HTTP/1.1\r\n\r\n"), "");
  EXPECT_THAT(response_to("GET /piece HTTP/1.1\r\n\r\n"), StartsWith("HTTP/1.1 200 "));
  EXPECT_TRUE(serves_others());
  EXPECT_EQ(errors_, 3);
}

TEST_F(HttpBounds, ClientRefusesLongTrailers) {
  support::MockProvider peer;
  const ClientRequest request{.url = Url::parse_http(peer.url()).value_or(Url{}), .timeout = std::chrono::minutes(1)};
  for (const auto& body : {"0\r\nX: " + std::string(70'000, '0') + "\r\n", "0\r\n" + fields(20'000)}) {
    peer.answer_with({.bytes = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n" + body + "\r\n"});
    const auto exchange = HttpClient().send(request);
    EXPECT_EQ(exchange.status, 200);
    EXPECT_NE(exchange.failure, "");
  }
}

}  // namespace
}  // namespace quadrille::http
