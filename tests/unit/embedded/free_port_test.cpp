#include "http/http_server.hpp"
#include "local_servers/embedded/child_process.hpp"

#include <gtest/gtest.h>

#include <set>
#include <string>

namespace quadrille::embedded {
namespace {

/// Who looks for a port starts its server a little later, and so do others beside it.
TEST(FreePort, IsGivenOnceAndAServerMayListenOnIt) {
  std::set<int> ports;
  for (int i = 0; i < 1'000; ++i) {
    const int port = free_port();
    EXPECT_TRUE(ports.insert(port).second) << port << " was given before";
  }
  http::HttpServer server;
  EXPECT_EQ(server.start("127.0.0.1:" + std::to_string(*ports.begin()), "http"), *ports.begin());
}

}  // namespace
}  // namespace quadrille::embedded
