// How the settings become a login, and what a login may not do.
#include "adapters/failure.hpp"
#include "adapters/jetstream/jetstream_fixture.hpp"
#include "jetstream/handshake.hpp"
#include "jetstream/login.hpp"
#include "jetstream/server_api.hpp"
#include "jetstream/server_url.hpp"
#include "jetstream/stream_admin.hpp"
#include "support/eventually.hpp"

#include <gmock/gmock.h>
#include <openssl/pem.h>

#include <atomic>
#include <fstream>

namespace quadrille::jetstream {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::StartsWith;

class NatsLogin : public JetStream {
 protected:
  std::string file(const std::string& name, const std::string& text) {
    std::ofstream(folder_.path() / name) << text;
    return folder_.path() / name;
  }
  static natsStatus attempt(const JetStreamSettings& settings) {
    ConnectionHandle connection;
    const auto status = try_to_connect(login_options(settings), connection);
    EXPECT_EQ(connection != nullptr, status == NATS_OK);
    return status;
  }
  static std::string url(const std::string& login, const embedded::NatsServer& server) {
    return "nats://" + login + "@127.0.0.1:" + std::to_string(server.port());
  }
};

TEST_F(NatsLogin, UrlsAreDecodedOrRejectedWithoutBeingQuoted) {
  EXPECT_EQ(parse_server_urls(
                " TLS://a%40:p@:%2c%4z%4@one:1/x ,,\n, two,nats+tls://token%41@[::1],tcp://localhost:65535,[::1]:7"),
            (std::vector<ServerUrl>{{true, "a@", "p@:,%4z%4", "one:1"},
                                    {false, "", "", "two:4222"},
                                    {true, "tokenA", "", "[::1]:4222"},
                                    {false, "", "", "localhost:65535"},
                                    {false, "", "", "[::1]:7"}}));
  EXPECT_EQ(
      parse_server_urls("nats://a:12/b#c?d e@one,nats://to/ken@[fe80::1%eth0]"),
      (std::vector<ServerUrl>{{false, "a", "12/b#c?d e", "one:4222"}, {false, "to/ken", "", "[fe80::1%eth0]:4222"}}));
  for (const auto* port : {"a:0", "a:65536", "a:1x", "nats://a:secret", "nats://:1", "nats://a b"})
    EXPECT_THAT(FAILURE_IN(parse_server_urls(port)),
                StartsWith("stop configuration: setting nats-url has an invalid host or port;"));
  EXPECT_THAT(FAILURE_IN(parse_server_urls("ws://a")), HasSubstr("has an unsupported scheme"));
  EXPECT_THAT(FAILURE_IN(parse_server_urls(" , ")), HasSubstr("nats-url is empty"));
}

TEST_F(NatsLogin, InvalidSettingsAreNamedBeforeAnyConnection) {
  const auto jwt = "eyJ" + std::string(60, 'a');
  const auto seed = "SU" + std::string(56, 'A');
  const auto garbage = file("garbage", "SU eyJ " + seed.substr(0, 57));
  const auto missing = garbage + "-missing";
  for (auto [settings, failure] : std::vector<std::pair<JetStreamSettings, std::string>>{
           {{.credentials_file = file("both", "-- JWT\r\n" + jwt + "\r\n" + seed)}, "none"},
           {{.credentials_file = file("jwt", jwt)}, "stop configuration: setting nats-credentials: cannot read"},
           {{.credentials_file = file("seed", seed)}, "stop configuration: setting nats-credentials: cannot read"},
           {{.nkey_seed_file = garbage}, "stop configuration: setting nats-nkey-seed: cannot read"},
           {{.nkey_seed_file = missing}, "stop configuration: setting nats-nkey-seed: cannot read"},
           {{.password_file = garbage}, "stop configuration: setting nats-password-file needs a user name"},
           {{.url = "a%3Ab:c@one,a%3Ab:c@two,"}, "none"},
           {{.url = "a:b@one,a%3Ab:c@two,"}, "stop configuration: setting nats-url: logins that differ"},
           {{.tls_ca = missing}, "stop configuration: NATS: failed to use the setting tls-ca '" + missing},
           {{.tls_ca = garbage}, "stop technical: NATS: failed to use the setting tls-ca"},
           {{.tls_certificate = garbage, .tls_key = garbage},
            "stop technical: NATS: failed to use the settings tls-cert"},
           {{.tls_certificate = garbage}, "stop configuration: NATS: failed to use the settings tls-cert"},
           {{.tls_key = garbage}, "stop configuration: NATS: failed to use the settings tls-cert"}}) {
    settings.url += "three";
    EXPECT_THAT(failure_in([&given = settings] { return login_options(given); }), StartsWith(failure));
  }
}

TEST_F(NatsLogin, UsesTheUrlBeforeTheFileAndNeverFallsBackToPlainText) {
  const embedded::NatsServer server({.folder = folder_.path() / "users", .extra_config = R"(authorization { users: [
      { user: shop, password: 'p,"w' }, { user: old, password: 'p%41' } ] })"});
  const embedded::NatsServer other(
      {.folder = folder_.path() / "token", .extra_config = "authorization { token: 't%' }"});
  const auto password = file("password", "p,\"w\n");
  const auto shop = url("shop:p%2C%22w", server);
  EXPECT_EQ(attempt({.url = shop}), NATS_OK);
  EXPECT_EQ(attempt({.url = url("old:p%41", server)}), NATS_CONNECTION_AUTH_FAILED) << "the password is pA";
  EXPECT_EQ(attempt({.url = url("old:p%2541", server)}), NATS_OK);
  EXPECT_EQ(attempt({.url = server.url(), .user = "shop", .password_file = password}), NATS_OK);
  EXPECT_EQ(attempt({.url = url("old:%41", server), .user = "shop", .password_file = password}),
            NATS_CONNECTION_AUTH_FAILED);
  EXPECT_EQ(attempt({.url = url("t%25", other)}), NATS_OK);
  EXPECT_EQ(attempt({.url = url("wrong", other) + "," + shop}), NATS_OK) << "each server has its own login";
  EXPECT_EQ(attempt({.url = url("shop:wrong", server) + "," + url("t%25", other)}), NATS_OK);
  EXPECT_EQ(attempt({.url = "tls" + shop.substr(4)}), NATS_SECURE_CONNECTION_WANTED);
  EXPECT_EQ(attempt({.url = url("shop:old", server), .current_url = [&] { return std::string(shop); }}), NATS_OK);
  EXPECT_EQ(attempt({.url = shop, .current_url = [&] { return url("wrong", other); }}), NATS_OK) << "another cluster";
  EXPECT_EQ(attempt({.url = shop, .current_url = [&] { return "tls" + shop.substr(4); }}), NATS_OK);
  EXPECT_THAT(FAILURE_IN(connect(url("shop:wrong", server))),
              ::testing::AllOf(StartsWith("stop configuration: NATS at " + url("shop:***", server) +
                                          " (setting nats-url) refuses the connection: "),
                               HasSubstr("; check the login in the URL")));
}

TEST_F(NatsLogin, CutConnectionPointsToTheClientCertificate) {
  const auto certificate = [&](long from_day, long to_day) {
    const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"),
                                                                  EVP_PKEY_free);
    const std::unique_ptr<X509, decltype(&X509_free)> made(X509_new(), X509_free);
    X509_gmtime_adj(X509_getm_notBefore(made.get()), from_day * 86'400);
    X509_gmtime_adj(X509_getm_notAfter(made.get()), to_day * 86'400);
    X509_set_pubkey(made.get(), key.get());
    X509_sign(made.get(), key.get(), nullptr);
    auto name = file(std::to_string(from_day) + ".pem", "");
    const std::unique_ptr<BIO, decltype(&BIO_free)> output(BIO_new_file(name.c_str(), "w"), BIO_free);
    PEM_write_bio_X509(output.get(), made.get());
    return name;
  };
  const auto valid = certificate(-1, 1);
  const auto expired = certificate(-2, -1);
  EXPECT_THAT(connect_failure(NATS_IO_ERROR, {.tls_certificate = certificate(1, 2)}),
              EndsWith("not valid yet: check the clocks"));
  for (const auto status : {NATS_PROTOCOL_ERROR, NATS_IO_ERROR, NATS_CONNECTION_CLOSED, NATS_SSL_ERROR}) {
    EXPECT_THAT(connect_failure(status, {.tls_certificate = valid}),
                EndsWith("issuer of the client certificate " + valid));
    EXPECT_THAT(connect_failure(status, {.tls_certificate = expired}), EndsWith(expired + " has expired: renew it"));
  }
  EXPECT_THAT(connect_failure(NATS_IO_ERROR, {.tls_certificate = valid + "-missing"}), EndsWith(valid + "-missing"));
  EXPECT_THAT(connect_failure(NATS_SSL_ERROR, {}), EndsWith("expiry date of the server's certificate"));
  EXPECT_THAT(connect_failure(NATS_SECURE_CONNECTION_WANTED, {.tls_certificate = valid}),
              EndsWith("enable it on the server"));
}

TEST_F(NatsLogin, TakesARotatedPasswordAndGoesOnReceiving) {
  const auto with_password = [&](const std::string& password, int port) {
    file("password", password);
    return embedded::NatsServer::Options{.folder = folder_.path() / "nats",
                                         .port = port,
                                         .extra_config = "authorization { user: shop, password: " + password + " }"};
  };
  auto server = std::make_unique<embedded::NatsServer>(with_password("first", 0));
  std::atomic<int> reconnects = 0;
  const auto broker = jetstream::connect({.url = server->url(),
                                          .client_name = "tester",
                                          .user = "shop",
                                          .password_file = folder_.path() / "password",
                                          .publish_timeout = answer_limit(),
                                          .reconnected = [&] { ++reconnects; }});
  broker->ensure(topology());
  const auto receiver = broker->receiver();
  receiver->listen({"tester-order-1"});
  EXPECT_TRUE(receiver->receive(1, {}).empty());
  const auto rotated = with_password("second", server->port());
  server->stop();
  ASSERT_TRUE(eventually([&] { return !broker->connected(); }));
  EXPECT_TRUE(receiver->receive(1, {}).empty());
  server.reset();
  server = std::make_unique<embedded::NatsServer>(rotated);
  ASSERT_TRUE(eventually([&] { return reconnects >= 2 && publish(*broker, "again") == Published::stored; }));
  EXPECT_TRUE(eventually([&] { return !receiver->receive(1, std::chrono::milliseconds(50)).empty(); }));
}

TEST_F(NatsLogin, ForbiddenRequestsNameTheSubjectAndTheRemedy) {
  const embedded::NatsServer server({.folder = folder_.path(), .extra_config = R"(authorization { users: [
      { user: shop, password: pw, permissions: { publish: { deny: "$JS.API.STREAM.DELETE.*" }, subscribe: "own.>" } } ] })"});
  JetStreamSettings settings{.url = url("shop:pw", server), .client_name = "tester"};
  EXPECT_THAT(FAILURE_IN(ServerApi(settings).answer({"$JS.API.INFO", {}, ""})),
              StartsWith("stop configuration: this NATS user may not subscribe to replies on _INBOX_tester."));
  settings.inbox_prefix = "own";
  const ServerApi api(settings);
  const std::string removal = "$JS.API.STREAM.DELETE.EVT";
  EXPECT_THAT(api.answer({"$JS.API.INFO", {}, ""}), HasSubstr("account_info_response"));
  EXPECT_THAT(FAILURE_IN(api.answer({removal, {}, ""})),
              StartsWith("stop configuration: this NATS user may not send requests to " + removal + ": log in"));
  EXPECT_THAT(FAILURE_IN(api.answer({"nobody", {}, ""})), StartsWith("stop technical: nobody got no response"));
  EXPECT_THAT(FAILURE_IN(jetstream::connect(settings)->ask(removal, "", 1, answer_limit())),
              ::testing::AllOf(StartsWith("stop configuration"), HasSubstr(removal)));
  const StreamAdmin admin(settings);
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(FAILURE_IN(admin.remove("EVT")), "stop configuration: this NATS user may not publish to " + removal);
}

}  // namespace
}  // namespace quadrille::jetstream
