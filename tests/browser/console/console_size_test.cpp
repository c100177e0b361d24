// A hundred thousand sagas: the page stays as quick as with ten.
#include "browser/browser.hpp"
#include "console_system.hpp"
#include "local_servers/embedded/probe.hpp"
#include "support/campaign.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace quadrille {
namespace {

constexpr int sagas = 100'000;

/// As many as there would be after a busy night, made from one that the tracker has written itself.
void multiply(const ConsoleSystem& system) {
  system.sql(system.tracker_database(),
             "INSERT INTO tracker_1.saga SELECT lpad(n::text, 8, '0') || '-0000-7000-8000-000000000000', 0, saga, 'o-' "
             "|| n, state, started + n, ended, deadline, stuck_class, error, resolved, replace(replace(summary, "
             "saga_id, lpad(n::text, 8, '0') || '-0000-7000-8000-000000000000'), key, 'o-' || n) FROM "
             "tracker_1.saga CROSS JOIN generate_series(1, " +
                 std::to_string(sagas - 1) + ") AS n");
  // What PostgreSQL does by itself soon after so many rows.
  system.sql(system.tracker_database(), "ANALYZE tracker_1.saga");
}

TEST(ConsoleSize, ListsAHundredThousandSagasWithoutFreezing) {
  ConsoleSystem system;
  system.start_tracker();
  system.place(1);
  ASSERT_TRUE(embedded::await(
      [&] {
        return system.get("/api/count?state=COMPLETED")["count"] == 1 ||
               system.get("/api/count?state=CANCELLED")["count"] == 1;
      },
      std::chrono::seconds(30)));
  system.stop_tracker();
  multiply(system);
  system.start_tracker();
  ASSERT_EQ(system.get("/api/count")["count"], sagas);
  Browser browser;
  browser.resize(1280, 900, false);
  browser.open(system.url() + "#/sagas");
  browser.await("document.querySelector('.found')?.textContent.startsWith('100,000 sagas')");
  browser.await("document.querySelectorAll('.body .row').length > 10");
  const std::string read = "(document.querySelector('.grid').getAttribute('aria-rowcount') - 1)";
  const std::string scroll = "document.querySelector('.scroller').scrollTop = 1e9";
  for (const int wanted = campaign_size(8'000, sagas); browser.evaluate(read) < wanted;) {
    const auto before = browser.evaluate(read).dump();
    browser.await("(" + scroll + ", " + read + " > " + before + ")");
    ASSERT_LT(browser.evaluate("document.querySelectorAll('.body .row').length"), 100) << "only rows in sight";
  }
  // The sagas are numbered in the order of the list, so a lost or doubled row shifts those after it.
  browser.evaluate(scroll);
  const std::string last = "[...document.querySelectorAll('.body .row')].pop()";
  browser.await(last + ".ariaRowIndex > " + read + " - 2000");
  EXPECT_EQ(browser.evaluate("((row) => row.innerText.match(/o-(\\d+)/)[1] - row.ariaRowIndex)(" + last + ")"), -2);
  EXPECT_THAT(browser.complaints(), testing::IsEmpty());
}

}  // namespace
}  // namespace quadrille
