// The console under `quadrille dev`.
#include "browser/browser.hpp"
#include "local_servers/embedded/probe.hpp"
#include "support/places.hpp"
#include "support/program.hpp"
#include "support/shop_arguments.hpp"

#include <gtest/gtest.h>
#include <httplib.h>

#include <csignal>
#include <regex>

namespace quadrille {
namespace {

TEST(DevConsole, OpensFromThePrintedLinkAndStartsASaga) {
  const embedded::TemporaryFolder folder;
  embedded::ChildProcess dev(
      {.arguments = with_shop({binaries() / "quadrille", "dev", "run"}), .output = folder.path() / "output"});
  std::string output;
  ASSERT_TRUE(embedded::await(
      [&] {
        output = content(folder.path() / "output");
        return output.find("Ctrl-C") != std::string::npos;
      },
      std::chrono::seconds(60)))
      << output;
  std::smatch link;
  ASSERT_TRUE(std::regex_search(output, link, std::regex(R"((http://[0-9.:]+)/#/start\?token=(\S+))"))) << output;

  httplib::Client client(link.str(1));
  client.set_read_timeout(60);
  const auto status_of = [&](const std::string& path) {
    const auto answer = client.Post("/api/commands?participant=order&path=" + path, "{}", "application/json");
    return answer ? answer->status : 0;
  };
  EXPECT_EQ(status_of("/orders"), 401);
  client.set_bearer_token_auth(link.str(2));
  EXPECT_EQ(status_of("/orders"), 400);
  EXPECT_EQ(status_of("/ready"), 404);

  Browser browser;
  browser.open(link.str(0));
  browser.click("document.querySelector('.command button')");
  browser.await("document.querySelector('.command .bad')");
  EXPECT_EQ(browser.evaluate("location.hash"), "#/start");
  for (const auto& [name, value] : std::map<std::string, std::string>{{"order_id", "<i>7"},
                                                                      {"customer_id", "ada"},
                                                                      {"item", "clock"},
                                                                      {"quantity", "1"},
                                                                      {"amount_cents", "2500"}}) {
    browser.evaluate("document.querySelector('.command [name=" + name + "]').focus()");
    browser.type(value);
  }
  if (const char* pictures = std::getenv("QUADRILLE_SCREENSHOTS"))
    browser.screenshot(std::string(pictures) + "/command.png");
  browser.click("document.querySelector('.command button')");
  browser.await("document.querySelector('h1')?.textContent === 'checkout <i>7'");
  browser.click("document.querySelector('.locked button')");
  browser.await("document.querySelector('.state table')");
  EXPECT_EQ(dev.stop(std::chrono::seconds(60), SIGINT), 0);
}

}  // namespace
}  // namespace quadrille
