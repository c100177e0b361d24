#include "system/http_api/stall.hpp"

namespace stall {
namespace {

using PreferWait = Stall;

TEST_F(PreferWait, ReturnsTheEndEventWithoutPersonalOrErasedFields) {
  start();
  httplib::Response response;
  ASSERT_TRUE(quadrille::eventually([&] {
    response = order("1");
    return response.body.find("CANCELLED") != std::string::npos;
  }));
  auto body = nlohmann::json::parse(response.body);
  EXPECT_EQ(body_of(response.get_header_value("Location")), body);
  EXPECT_EQ(body.erase("saga_id"), 1U);
  EXPECT_EQ(body, nlohmann::json::parse(R"({
    "key": "1", "state": "CANCELLED", "verdict": "CANCELLED", "event": "stall.Refused",
    "data": {"id": "1", "reason": "sold out", "account": "a-1", "cents": 0, "address": {"country": "NO"},
             "earlier": [{"country": "SE"}], "by_use": {"bill": {"country": "DK"}}}})"));
}

}  // namespace
}  // namespace stall
