// The values that the flags of every program take.
#include "runtime/config/common_options.hpp"

#include <gtest/gtest.h>

namespace quadrille::runtime {
namespace {

TEST(CommonOptions, TakeOnlyNamesAndTimesThatCanWork) {
  for (const auto& [flag, value, result] :
       std::vector<std::array<std::string, 3>>{{"--nats-domain", "hub", "hub//7"},
                                               {"--nats-domain", "a.b", "is not a JetStream domain"},
                                               {"--nats-domain", "a*", "is not a JetStream domain"},
                                               {"--nats-inbox-prefix", "_INBOX.evt", "/_INBOX.evt/7"},
                                               {"--nats-inbox-prefix", "evt.x", "below 'evt' are reserved"},
                                               {"--nats-inbox-prefix", "quadrille", "below 'quadrille' are reserved"},
                                               {"--nats-inbox-prefix", "$JS.x", "below '$JS' are reserved"},
                                               {"--nats-inbox-prefix", "a.", "is not a subject prefix"},
                                               {"--nats-inbox-prefix", "a.>", "is not a subject prefix"},
                                               {"--stop-delay", "0", "//0"},
                                               {"--stop-delay", "2s", "//2000"},
                                               {"--stop-delay", "2", "'2' is not a time"}}) {
    std::array<std::string, 11> to;
    std::chrono::milliseconds delay{7};
    CLI::App app;
    add_nats_options(app, {to[0], to[1], to[2], to[3], to[4], to[5], to[6], to[7], to[8], to[9], to[10]});
    add_stop_delay(app, delay);
    try {
      app.parse(std::vector{value, flag});  // CLI11 takes them in reverse order
      EXPECT_EQ(to[9] + "/" + to[10] + "/" + std::to_string(delay.count()), result);
    } catch (const CLI::ValidationError& error) {
      EXPECT_NE(std::string(error.what()).find(result), std::string::npos) << error.what();
    }
  }
}

}  // namespace
}  // namespace quadrille::runtime
