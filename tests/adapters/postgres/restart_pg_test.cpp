// It needs a cluster of its own, which is too slow for the quick run.
#include "adapters/failure.hpp"
#include "local_servers/embedded/postgres_server.hpp"
#include "local_servers/embedded/probe.hpp"
#include "postgres/postgres_store.hpp"

#include <gtest/gtest.h>

#include <future>

namespace quadrille {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST(Postgres, WaitsAtStartForAServerThatWasKilledAndComesBack) {
  const embedded::TemporaryFolder folder;
  const std::string long_name(100, 'p');  // longer than the path of a socket may be
  embedded::PostgresServer server({.folder = folder.path() / long_name});
  server.kill();
  // Its databases have no schema of ours: that it says so shows that it was reached again.
  const postgres::PostgresSettings settings{.url = server.conninfo("postgres"),
                                            .application_name = "test",
                                            .connect_timeout = seconds(30) * embedded::slowness};
  auto text = std::async(std::launch::async, [&] { return FAILURE_IN(postgres::connect(settings)); });
  EXPECT_EQ(text.wait_for(milliseconds(500)), std::future_status::timeout) << "it gave up at once";
  server.start();
  EXPECT_NE(text.get().find("quadrille migrate"), std::string::npos);
}

}  // namespace
}  // namespace quadrille
