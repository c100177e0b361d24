#include "system/recovery/fixture.hpp"

#include <future>

namespace quadrille {
namespace {

using IdempotencyDraft = RecoveryFixture;

TEST_F(IdempotencyDraft, ErrorsLinkToThePolicyAndKeysExpire) {
  prepare();
  launch("desk");
  const std::string slow = "1 Order:call Order:wait";
  const auto expect_error = [&](int status, const std::vector<std::string>& keys, const std::string& ticket) {
    httplib::Headers headers;
    for (const auto& key : keys) headers.emplace("Idempotency-Key", key);
    httplib::Client client("http://" + system_->http("desk"));
    client.set_read_timeout(60);
    const auto response = client.Post("/Order", headers, nlohmann::json{{"ticket", ticket}}.dump(), "application/json");
    ASSERT_TRUE(response);
    EXPECT_EQ(response->status, status) << response->body;
    EXPECT_EQ(response->get_header_value("Content-Type"), "application/problem+json");
    EXPECT_THAT(response->get_header_value("Link"), HasSubstr("</idempotency-policy>; rel=\"describedby\""));
  };
  expect_error(400, {}, "a");
  expect_error(400, {"\"\""}, "a");
  expect_error(400, {"\"a\"", "\"b\""}, "a");
  auto first = std::async(std::launch::async, [&] { return post("Order", slow, "key").status; });
  EXPECT_TRUE(called(1));
  expect_error(409, {"\"key\""}, slow);
  expect_error(422, {"key"}, "a");
  release();
  EXPECT_EQ(first.get(), 201);
  EXPECT_EQ(post("Order", slow, "\"key\";parameter=1").status, 201);
  EXPECT_EQ(count("events", "desk"), 1);
  expect_error(422, {"key"}, "a");
  EXPECT_THAT(get("desk", "/idempotency-policy").body, HasSubstr("24 hours"));
  sql("UPDATE quadrille.idempotency_keys SET expires_at = expires_at - interval '24 hours'", "desk");
  EXPECT_EQ(post("Order", "a", "key").status, 201);
}

}  // namespace
}  // namespace quadrille
