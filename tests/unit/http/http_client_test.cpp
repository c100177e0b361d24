#include "http/http_client.hpp"

#include "support/mock_provider.hpp"

#include <gmock/gmock.h>

namespace quadrille::http {
namespace {

std::string parsed(const std::string& text) {
  const auto url = Url::parse_http(text);
  return url ? url->text() : "refused";
}

TEST(Urls, KeepTheirEscapesAndLoseTheirFragment) {
  EXPECT_EQ(parsed("HTTPS://host"), "https://host/");
  EXPECT_EQ(parsed("http://[::1]:80/a%2Fb?c=%20#d"), "http://[::1]:80/a%2Fb?c=%20");
}

TEST(Urls, ForHttpHaveNoLoginAndNoOtherScheme) {
  for (const auto* text : {"http://ada:secret@host", "http://ada@host", "file:///folder/file", "ftp://host", "host:80",
                           "http://", "http://host:65536", "http://host/a b", "http://host/a\r\nb"})
    EXPECT_EQ(parsed(text), "refused") << text;
  EXPECT_EQ(parsed(std::string("http://host") + '\0' + ".example"), "refused");
}

class HttpRequests : public testing::Test {
 protected:
  support::MockProvider peer_;
  ClientRequest request_{.url = Url::parse_http(peer_.url()).value_or(Url{}), .timeout = std::chrono::minutes(1)};
};

TEST_F(HttpRequests, FollowNoRedirect) {
  peer_.answer_with({.bytes = "HTTP/1.1 307 Moved\r\nLocation: /other\r\nContent-Length: 0\r\n\r\n"});
  EXPECT_EQ(HttpClient().send_or_throw(request_).status, 307);
}

TEST_F(HttpRequests, KeepTheStatusOfAResponseThatIsTooLarge) {
  request_.max_body_bytes = 4;
  for (const std::string rest :
       {"Content-Length: 5\r\n\r\nabcde", "Transfer-Encoding: chunked\r\n\r\n2\r\nab\r\n3\r\ncde\r\n0\r\n\r\n"}) {
    peer_.answer_with({.bytes = "HTTP/1.1 201 Created\r\n" + rest});
    const auto exchange = HttpClient().send_or_throw(request_);
    EXPECT_EQ(exchange.status, 201);
    EXPECT_TRUE(exchange.is_oversized);
    EXPECT_EQ(exchange.body, "");
  }
}

TEST_F(HttpRequests, EndWhenTheyAreCancelled) {
  request_.is_cancelled = [] { return true; };
  EXPECT_EQ(HttpClient().send(request_).failure, "Timeout was reached");
}

}  // namespace
}  // namespace quadrille::http
