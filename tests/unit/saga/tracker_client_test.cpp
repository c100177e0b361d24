#include "operations/saga/tracker_client.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include <netinet/in.h>
#include <sys/socket.h>
#include <thread>
#include <unistd.h>

namespace quadrille::saga {
namespace {

using testing::HasSubstr;

/// Why it does not even begin to ask; empty where it would.
std::string refusal(const std::string& url, const std::string& token, const std::string& tls_ca) {
  try {
    const TrackerClient client(url, token, tls_ca);
  } catch (const std::runtime_error& error) {
    return error.what();
  }
  return {};
}

TEST(TrackerClient, SendsNoTokenInPlainTextToOtherMachines) {
  for (const auto* url : {"http://tracker.example:8080", "tracker.example:8080", "http://127.0.0.1.example.org"})
    EXPECT_THAT(refusal(url, "s3cret", ""), HasSubstr("write https://")) << url;
  EXPECT_EQ(refusal("http://tracker.example:8080", "", ""), "") << "nothing secret";
  EXPECT_EQ(refusal("https://tracker.example:8080", "s3cret", ""), "");
  for (const auto* url : {"http://127.0.0.1:8080/", "http://localhost", "http://[::1]:8080", "127.0.0.1:8080"})
    EXPECT_EQ(refusal(url, "s3cret", ""), "") << url;
}

TEST(TrackerClient, LeavesNoAuthorityUnused) {
  EXPECT_THAT(refusal("http://127.0.0.1:8080", "", "ca.pem"), HasSubstr("--tracker-tls-ca"));
  EXPECT_EQ(refusal("https://127.0.0.1:8080", "", "ca.pem"), "");
}

/// Runs `ask` against a server that passes each connection to `serve`, and then closes it.
void with_tracker(const std::function<void(int)>& serve, const std::function<void(const TrackerClient&)>& ask) {
  const int listener = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  socklen_t size = sizeof address;
  ASSERT_EQ(::bind(listener, reinterpret_cast<sockaddr*>(&address), size), 0);
  ASSERT_EQ(::listen(listener, 1), 0);
  ASSERT_EQ(::getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size), 0);
  std::thread tracker([&] {
    for (int connection = 0; (connection = ::accept(listener, nullptr, nullptr)) >= 0;) {
      serve(connection);
      ::close(connection);
    }
  });
  const TrackerClient client("http://127.0.0.1:" + std::to_string(ntohs(address.sin_port)), "", "");
  ask(client);
  ::shutdown(listener, SHUT_RDWR);
  tracker.join();
  ::close(listener);
}

// The test ends by SIGPIPE if the client writes to the closed connection without MSG_NOSIGNAL.
TEST(TrackerClient, ReportsATrackerThatHangsUpDuringARequest) {
  const auto hang_up = [](int) {};
  with_tracker(hang_up, [](const TrackerClient& client) {
    const auto post = [&] { static_cast<void>(client.post("/sagas", {{"reason", std::string(300'000, 'x')}})); };
    for (int request = 0; request < 50; ++request)
      EXPECT_THAT(post, testing::ThrowsMessage<std::runtime_error>(HasSubstr("does not respond")));
  });
}

TEST(TrackerClient, StopsReadingAnEndlessAnswer) {
  for (const std::string start :
       {"X-Long: ", "Content-Length: 999999999999\r\n\r\n", "Transfer-Encoding: chunked\r\n\r\n0\r\nX-Long: "}) {
    const auto flood = [&](int connection) {
      const auto send = [&](const std::string& text) {
        return ::send(connection, text.data(), text.size(), MSG_NOSIGNAL) > 0;
      };
      send("HTTP/1.1 200 OK\r\n" + start);
      int megabytes = 0;
      while (megabytes < 100 && send(std::string(1'000'000, 'x'))) ++megabytes;
      EXPECT_LT(megabytes, 100) << start;
    };
    with_tracker(flood, [](const TrackerClient& client) {
      EXPECT_THROW(static_cast<void>(client.get("/sagas")), std::runtime_error);
    });
  }
}

}  // namespace
}  // namespace quadrille::saga
