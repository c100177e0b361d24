// Who may ask what, without a server.
#include "tracker/access/access.hpp"

#include "local_servers/embedded/child_process.hpp"
#include "quadrille/error.hpp"
#include "tracker/access/token.hpp"
#include "tracker/access/token_files.hpp"

#include <gtest/gtest.h>

#include <fstream>

namespace quadrille::tracker {
namespace {

http::Request request(const std::string& path, std::map<std::string, std::string> headers = {}) {
  headers.try_emplace("host", "127.0.0.1:8080");
  return {.method = "GET", .path = path, .peer = "127.0.0.1", .headers = std::move(headers)};
}

int status(const std::optional<http::Response>& response) { return response ? response->status : 200; }

constexpr const char* secret = "a-secret-of-the-test";
const http::Tls tls{"certificate.pem", "key.pem"};

TEST(Access, StartsBeyondThisMachineWithTlsAndTokenOnly) {
  for (const auto* address :
       {"0.0.0.0:8080", "10.0.0.7:8080", "127.0.0.1.example.org:8080", "[::]:8080", "tracker:1"}) {
    EXPECT_THROW(Access({}, address, {}).check_start(), Error) << address;
    EXPECT_THROW(Access({secret, ""}, address, {}).check_start(), Error) << address;
    EXPECT_THROW(Access({}, address, tls).check_start(), Error) << address;
    EXPECT_NO_THROW(Access({secret, ""}, address, tls).check_start()) << address;
  }
  for (const auto* address : {"127.0.0.1:8080", "127.1.2.3:0", "localhost:8080", "[::1]:8080"})
    EXPECT_NO_THROW(Access({}, address, {}).check_start()) << address;
}

TEST(Access, KnowsItselfByItsOwnNamesOnly) {
  const Access access({}, "127.0.0.1:8080", {});
  for (const auto* host : {"127.0.0.1:8080", "localhost:8080", "localhost", "[::1]:8080"})
    EXPECT_EQ(status(access.refused(request("/api/sagas", {{"host", host}}))), 200) << host;
  for (const auto* host : {"evil.example:8080", "127.0.0.1.evil.example:8080", "localhost.evil.example", ""})
    EXPECT_EQ(status(access.refused(request("/api/sagas", {{"host", host}}))), 421) << host;
}

TEST(Access, AnswersPagesOfItsOwnOnly) {
  const Access access({}, "127.0.0.1:8080", {});
  const auto asked = [&](std::map<std::string, std::string> headers) {
    return status(access.refused(request("/api/sagas", std::move(headers))));
  };
  EXPECT_EQ(asked({{"sec-fetch-site", "same-origin"}, {"origin", "http://127.0.0.1:8080"}}), 200);
  EXPECT_EQ(asked({{"sec-fetch-site", "none"}}), 200) << "typed into the address line";
  EXPECT_EQ(asked({{"sec-fetch-site", "same-site"}}), 403);
  EXPECT_EQ(asked({{"sec-fetch-site", "cross-site"}}), 403);
  EXPECT_EQ(asked({{"origin", "null"}}), 403);
  EXPECT_EQ(asked({{"origin", "http://127.0.0.1:9999"}}), 403);
}

TEST(Access, LetsInWhoIsRightHoweverManyHaveGuessedFromThere) {
  const Access access({secret, ""}, "127.0.0.1:8080", {});
  const auto act = [&](const std::string& token) {
    return status(access.refused_without_token(request("/api/acts", {{"authorization", "Bearer " + token}}), "An act"));
  };
  for (int i = 0; i < 1'000; ++i) EXPECT_EQ(act("guess"), 401);
  EXPECT_EQ(act(secret), 200);
}

TEST(Access, WantsATokenThatNobodyGuesses) {
  const embedded::TemporaryFolder folder;
  const auto file = folder.path() / "token";
  std::ofstream(file) << std::string(31, 'a') << "\n";
  EXPECT_THROW(static_cast<void>(read_token("token-file", file)), Error);
  std::ofstream(file) << std::string(32, 'a') << "\n";
  EXPECT_EQ(read_token("token-file", file).size(), 32U);
}

TEST(Access, WantsAnotherTokenForReading) {
  const std::string token(32, 'a');
  EXPECT_THROW(Access({token, token}, "127.0.0.1:8080", {}).check_start(), Error);
  EXPECT_NO_THROW(Access({token, ""}, "127.0.0.1:8080", {}).check_start());
}

TEST(Access, LetsNobodyActWithoutATokenFile) {
  const Access access({}, "127.0.0.1:8080", {});
  EXPECT_EQ(status(access.refused_without_token(request("/api/acts", {{"authorization", "Bearer "}}), "An act")), 403);
}

TEST(Access, AsksOthersForTheTokenEverywhere) {
  const Access access({secret, ""}, "0.0.0.0:8080", tls);
  const std::map<std::string, std::string> right{{"host", "tracker.example"},
                                                 {"authorization", std::string("Bearer ") + secret}};
  EXPECT_EQ(status(access.refused(request("/api/sagas", {{"host", "tracker.example"}}))), 401);
  EXPECT_EQ(status(access.refused(request("/metrics", {{"host", "tracker.example"}}))), 401);
  EXPECT_EQ(status(access.refused(request("/api/sagas", right))), 200);
  EXPECT_EQ(status(access.refused(request("/", {{"host", "tracker.example"}}))), 200);
}

TEST(Access, LetsWhoMayOnlyReadDoNothingElse) {
  const std::string reading = "another-secret-of-the-test";
  const Access access({secret, reading}, "0.0.0.0:8080", tls);
  const auto asked = request("/metrics", {{"host", "tracker.example"}, {"authorization", "Bearer " + reading}});
  EXPECT_EQ(status(access.refused(asked)), 200);
  EXPECT_EQ(status(access.refused_without_token(asked, "An act")), 401);
  const auto nothing = request("/metrics", {{"host", "tracker.example"}, {"authorization", "Bearer "}});
  EXPECT_EQ(status(Access({secret, ""}, "0.0.0.0:8080", tls).refused(nothing)), 401) << "no token is no token";
}

TEST(Access, AcceptsNoRevokedTokenWhileAFileIsInvalid) {
  const embedded::TemporaryFolder folder;
  const auto write = [&](const char* name, const std::string& text) {
    std::ofstream(folder.path() / name) << text;
    return (folder.path() / name).string();
  };
  const auto token = [](char letter) { return std::string(32, letter); };
  const TokenFiles files({write("act", token('a')), write("read", token('r')),
                          write("operators", "ann act " + token('o')), "", [](const std::string&) {}});
  const Access access("127.0.0.1:8080", {}, [&] { return files.get(); });
  const auto accepted = [&] {
    std::string letters;
    for (const char letter : std::string("abor"))
      if (!access.refused(request("/api/sagas", {{"authorization", "Bearer " + token(letter)}}))) letters += letter;
    return letters;
  };
  EXPECT_EQ(accepted(), "aor");
  write("operators", "# nobody");
  EXPECT_EQ(accepted(), "ar");
  std::filesystem::remove(folder.path() / "read");
  write("act", token('b'));
  EXPECT_EQ(accepted(), "br");
  write("read", token('b'));
  EXPECT_EQ(accepted(), "") << "readers could act";
  write("read", "");
  EXPECT_EQ(accepted(), "b");
}

}  // namespace
}  // namespace quadrille::tracker
