// The lag that the console and the alert TrackerLag go by.
#include "console_system.hpp"
#include "support/eventually.hpp"
#include "support/tcp_link.hpp"

#include <gtest/gtest.h>

namespace quadrille {
namespace {

TEST(TrackerLag, IsZeroAtTheEndOfTheStreamAlthoughThePendingCountHasDrifted) {
  ConsoleSystem system;
  support::TcpLink link([](std::string& piece) {
    const std::string_view subject = "$JS.ACK.EVT.";
    for (auto at = piece.find(subject); at != std::string::npos; at = piece.find(subject, at + 1))
      if (const auto end = piece.find(' ', at); end != std::string::npos && piece.compare(end - 2, 2, ".0") == 0)
        piece[end - 1] = '1';
  });
  const auto url = system.system().nats_url("tracker");
  const auto port = url.rfind(':') + 1;
  link.lead_to(std::stoi(url.substr(port)));
  system.start_tracker("127.0.0.1:0", {"--nats-url", url.substr(0, port) + std::to_string(link.port())});
  system.place(1);
  ASSERT_TRUE(system.await_sagas("COMPLETED", 1));
  EXPECT_TRUE(eventually([&] { return system.get("/api/overview")["tracker"]["lag_ms"] == 0; }));
  system.stop_tracker();
}

}  // namespace
}  // namespace quadrille
