// The expected signatures were computed with the module hmac of Python.
#include "quadrille/signature.hpp"

#include "core/base64.hpp"
#include "core/hmac.hpp"

#include <gmock/gmock.h>

namespace quadrille {
namespace {

class Signatures : public ::testing::Test {
 protected:
  using Headers = std::map<std::string, std::string>;
  static constexpr std::chrono::years any_time{200};

  /// Also expects that the same headers do not pass with another body.
  static bool passes(const SignatureCheck& check, const Headers& headers) {
    EXPECT_FALSE(check({headers, R"({"id":2})"}));
    return check({headers, R"({"id":1})"});
  }

  Secret secret_{"signature-test-key", ""};
};

TEST_F(Signatures, HmacAcceptsItsUsualSpellingsAndEachLineOfTheSecret) {
  const auto check = hmac_signature(secret_, "X-Signature");
  const std::string hex = "36dc3bcc65c87a0602753b56538bd1599960b271d2ca6198ab6e2b7bf44bfdf1";
  secret_.set("old\r\n\n new ");
  for (const auto& sent : std::vector<std::string>{
           hex, "sha256=" + hex, "54D82D3971145884EA2CBF6C573A2C2E332EC11A7EB115E5F3DBC7DBF69E128A",
           "Ntw7zGXIegYCdTtWU4vRWZlgsnHSymGYq24re/RL/fE=",
           "alV7Ad8HpWrdCdcQwdEtyGhGfr1IC8iENKvhO/IDV++7BJGgwm02vqRsArvQcc39mzCz6sunBVOGcQ3EW/v25Q=="})
    EXPECT_TRUE(passes(check, {{"x-signature", sent}})) << sent;
  for (const auto& sent : std::vector<std::string>{"", "sha256=", hex.substr(0, 62), hex + "00"})
    EXPECT_FALSE(passes(check, {{"x-signature", sent}})) << sent;
  EXPECT_FALSE(passes(check, {{"x-other", hex}}));
  secret_.set("old");
  EXPECT_FALSE(passes(check, {{"x-signature", hex}}));
  secret_.set("");
  EXPECT_FALSE(passes(check, {{"x-signature", "387e07ac43322361b2974371f40b6a847393235d6f33c562fe20d1045bbddb98"}}));
}

TEST_F(Signatures, StripeSignsItsTimestampToo) {
  secret_.set("whsec_abc");
  const auto check = stripe_signature(secret_, any_time);
  const std::string hex = "18c046f8eef45b069779eaa1dca0fd321afacde38b5c7b2b9d1a88a11cd9dc5e";
  for (const auto& header : {"t=1700000000,v1=" + hex, "v1=00, t=1700000000, v1=" + hex + ",v0=11"})
    EXPECT_TRUE(passes(check, {{"stripe-signature", header}})) << header;
  for (const auto& header :
       {"t=1700000001,v1=" + hex, "t=1700000000,v0=" + hex, "v1=" + hex, "t=1700000000,t=1,v1=" + hex})
    EXPECT_FALSE(passes(check, {{"stripe-signature", header}})) << header;
}

TEST_F(Signatures, StandardWebhooksSignIdAndTimestampWithADecodedKey) {
  const auto check = standard_webhooks_signature(secret_, any_time);
  const Headers headers{{"webhook-id", "m1"},
                        {"webhook-timestamp", "1700000000"},
                        {"webhook-signature", "v1a,AAAA v1,AAAA v1,VzSFxrOl14ZRVwB8xx0Kybu33eNoh09FXDBZ+Tx3fFs="}};
  for (const auto* secret : {"whsec_c2l4dGVlbiBieXRlIGtleQ==", "not a key!\nc2l4dGVlbiBieXRlIGtleQ"}) {
    secret_.set(secret);
    EXPECT_TRUE(passes(check, headers)) << secret;
  }
  for (const auto& [name, value] : headers) {
    auto changed = headers;
    changed[name].back() = '7';
    EXPECT_FALSE(passes(check, changed)) << name;
  }
  secret_.set("not a key!");
  EXPECT_THAT([&] { check({headers, ""}); }, ::testing::ThrowsMessage<Error>(::testing::HasSubstr("not Base64")));
}

TEST_F(Signatures, TimestampMustBeRecent) {
  secret_.set("a2V5");
  for (const int offset : {-3600, 0, 3600}) {
    const auto time = std::to_string(std::time(nullptr) + offset);
    const auto sign = [&](const char* key, const std::string& start) {
      return to_base64(hmac(Digest::sha256, key, start + time + R"(.{"id":1})"));
    };
    const Headers headers{{"stripe-signature", "t=" + time + ",v1=" + sign("a2V5", "")},
                          {"webhook-id", "m1"},
                          {"webhook-timestamp", time},
                          {"webhook-signature", "v1," + sign("key", "m1.")}};
    EXPECT_EQ(passes(stripe_signature(secret_), headers), offset == 0);
    EXPECT_EQ(passes(standard_webhooks_signature(secret_), headers), offset == 0);
  }
}

}  // namespace
}  // namespace quadrille
