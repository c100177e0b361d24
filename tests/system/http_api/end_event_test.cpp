#include "runtime/http_api/event_fields.hpp"
#include "system/http_api/stall.hpp"

#include <gmock/gmock.h>

namespace stall {
namespace {

class PreferWait : public Stall {
 protected:
  /// Returns the response to an order that has ended, without its saga id. Its Location must answer the same.
  nlohmann::json result_of_an_order() {
    httplib::Response response;
    EXPECT_TRUE(quadrille::eventually([&] {
      response = order("1");
      return response.body.find("CANCELLED") != std::string::npos;
    }));
    auto body = nlohmann::json::parse(response.body);
    EXPECT_EQ(body_of(response.get_header_value("Location")), body);
    EXPECT_EQ(body.erase("saga_id"), 1U);
    return body;
  }
};

TEST_F(PreferWait, ReturnsOnlyTheReasonUnlessTheAuthorChoosesFields) {
  start();
  EXPECT_EQ(result_of_an_order(), nlohmann::json::parse(R"({
    "key": "1", "state": "CANCELLED", "verdict": "CANCELLED", "event": "stall.Refused", "data": {"reason": "sold out"}})"));
  stop();
  auto& edge = edge_;  // the manual quotes the next line
  edge.end_event<Refused>({"reason", "cents"});
  start();
  EXPECT_EQ(result_of_an_order()["data"], nlohmann::json::parse(R"({"reason": "sold out", "cents": 0})"));
}

TEST_F(PreferWait, ReturnsOnlyTheChosenFieldsAndNeverPersonalOnes) {
  edge_.end_event<Refused>({"id", "email", "note", "address.country", "address.street", "earlier", "by_use"});
  start();
  EXPECT_EQ(result_of_an_order()["data"],
            nlohmann::json::parse(R"({"id": "1", "address": {"country": "NO"}, "earlier": [{"country": "SE"}],
                                      "by_use": {"bill": {"country": "DK"}}})"));
}

TEST_F(PreferWait, AWrongChoiceOfFieldsStopsTheStart) {
  const auto fails_with = [](const std::string& reason) {
    return ::testing::ThrowsMessage<quadrille::Error>(::testing::HasSubstr(reason));
  };
  const quadrille::runtime::Part part(counter_);
  for (const std::string name : {"raeson", "", "reason.text", "earlier.country"}) {
    edge_.end_event<Refused>({name});
    EXPECT_THAT([&] { quadrille::runtime::check_end_events(part, edge_); },
                fails_with("end_event<stall.Refused>: '" + name + "' is no field of it"));
  }
  edge_.end_event<Refused>({});
  edge_.end_event<Placed>({"id"});
  EXPECT_THAT([&] { start(); }, fails_with("end_event<stall.Placed>: name an event that ends a saga of counter"));
}

}  // namespace
}  // namespace stall
