#include "telemetry/repeated_lines.hpp"

#include "core/uuid.hpp"

#include <gmock/gmock.h>

#include <algorithm>

namespace quadrille::telemetry {
namespace {

TEST(RepeatedLines, AnOutageWritesOneLineForEachInterval) {
  RepeatedLines lines;
  RepeatedLines::Time now;
  std::uint64_t written = 0;
  std::vector<std::uint64_t> counts;
  for (int interval = 0; interval < 3; ++interval) {
    for (int i = 0; i < 1000; ++i)
      written += lines.admit(Level::warn, "attempt " + std::to_string(i) + " of call " + new_uuid() + ": status 503",
                             {.saga = new_uuid(), .step = "Charge"}, now);
    EXPECT_TRUE(lines.take_due(now).empty());
    now += RepeatedLines::interval;
    for (const auto& line : lines.take_due(now)) counts.push_back(line.count);
  }
  EXPECT_EQ(written, 5U);
  EXPECT_THAT(counts, testing::ElementsAre(995, 1000, 1000));
  const auto is_written = [&](Level level, const char* text, const char* step) {
    return lines.admit(level, text, {.step = step}, now);
  };
  EXPECT_TRUE(is_written(Level::warn, "attempt 1 of call c1: status 401", "Charge")) << "another cause";
  EXPECT_TRUE(is_written(Level::warn, "attempt 1 of call c1: status 503", "Refund"));
  EXPECT_TRUE(is_written(Level::error, "attempt 1 of call c1: status 503", "Charge"));
  now += RepeatedLines::interval;
  EXPECT_TRUE(lines.take_due(now).empty());
  EXPECT_TRUE(is_written(Level::warn, "attempt 1 of call c1: status 503", "Charge")) << "after a quiet interval";
}

TEST(RepeatedLines, TheContextOfALockTimeoutMakesNoNewKind) {
  RepeatedLines lines;
  std::uint64_t written = 0;
  for (int i = 0; i < 20; ++i)
    for (const std::string context : {"", " while updating tuple (0,1)", " while locking tuple (0,2)"})
      written += lines.admit(Level::warn, "PostgreSQL: ERROR:  lock timeout" + context, {}, {});
  EXPECT_EQ(written, RepeatedLines::lines_in_full);
  for (int i = 0; i < 20; ++i) static_cast<void>(lines.admit(Level::warn, "PostgreSQL: refused while frozen", {}, {}));
  EXPECT_TRUE(lines.admit(Level::warn, "PostgreSQL: refused while audited", {}, {}));
}

TEST(RepeatedLines, LinesThatAllDifferAreLimitedToo) {
  RepeatedLines lines;
  std::uint64_t written = 0;
  for (std::size_t i = 1; i <= 500; ++i)
    written += lines.admit(Level::warn, "no account " + std::string(i, 'a'), {}, {});
  EXPECT_EQ(written, RepeatedLines::max_kinds + RepeatedLines::lines_in_full);
  EXPECT_EQ(lines.take_due(RepeatedLines::Time{} + RepeatedLines::interval).at(0).count, 500 - written);
}

TEST(RepeatedLines, LogWritesTheCountAtItsEndAndNeverCountsRecords) {
  const auto output = [](Level level, Format format) {
    testing::internal::CaptureStderr();
    {
      const Log log("shop", level, format);
      for (int i = 1; i <= 50; ++i) log.warn("failure " + std::to_string(i));
      for (int i = 1; i <= 20; ++i) log.record(Level::info, "accepted");
    }
    return testing::internal::GetCapturedStderr();
  };
  const auto text = output(Level::info, Format::text);
  EXPECT_EQ(std::ranges::count(text, '\n'), 26);
  EXPECT_THAT(text, testing::EndsWith("shop: failure 50 (the last of 45 such lines)\n"));
  EXPECT_THAT(output(Level::warn, Format::json), testing::EndsWith("\"text\":\"failure 50\",\"count\":45}\n"));
  EXPECT_EQ(std::ranges::count(output(Level::debug, Format::text), '\n'), 70);
}

}  // namespace
}  // namespace quadrille::telemetry
