#include "system/recovery/fixture.hpp"

namespace quadrille {
namespace {

using StandingCall = RecoveryFixture;

TEST_F(StandingCall, OfAParkedStepIsShownToTheOperator) {
  prepare_with({.services = {dev::tracker_service(binaries(), folder_.path())}});
  launch();
  launch("tracker");
  order(1, "Charge:call Charge:park");
  ASSERT_TRUE(in_time([&] { return count("waiting WHERE state = 4") == 1; }));
  const auto saga = sql("SELECT saga_id FROM quadrille.calls");
  const auto shows = [&](const std::vector<std::string>& command) {
    return in_time([&] { return tool(command).output.find("is answered, but") != std::string::npos; });
  };
  EXPECT_TRUE(shows({"where", saga, "--nats-url", system_->nats_url("")}));
  EXPECT_TRUE(shows({"saga", "show", saga, "--format=table", "--tracker", "http://" + system_->http("tracker")}));
  halt("till");
  const auto shown = tool({"saga", "show", saga, "--format=table", "--tracker", "http://" + system_->http("tracker")});
  EXPECT_EQ(shown.exit_code, 0);
  EXPECT_THAT(shown.output, HasSubstr("calls may be missing"));
}

}  // namespace
}  // namespace quadrille
