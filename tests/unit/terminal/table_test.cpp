// What others have written is shown, and steers nothing.
#include "support/terminal/table.hpp"

#include "telemetry/log.hpp"

#include <gtest/gtest.h>

namespace quadrille::terminal {
namespace {

/// Clears the screen, twice, and turns the rest of its line round.
const std::string hostile = "a\x1b[2J\u009b2J\u202eb\u2028c\u2066d\x7f";

TEST(Printable, HasNoSignThatSteersATerminal) {
  EXPECT_EQ(printable(hostile), "a?[2J?2J?b?c?d?");
  EXPECT_EQ(printable("Zoë – 10 €, 日本"), "Zoë – 10 €, 日本");
}

TEST(Printable, JsonSaysTheSameWithoutThem) {
  EXPECT_EQ(printable_json("{\n  \"key\": \"a\u009b2J\u202eb\u2028c\u2066d\x7f €\"\n}"),
            "{\n  \"key\": \"a\\u009b2J\\u202eb\\u2028c\\u2066d\\u007f €\"\n}");
}

TEST(Printable, NorHasALineOfTheLog) {
  testing::internal::CaptureStderr();
  telemetry::Log("payment", telemetry::Level::info, telemetry::Format::text).info("key a\x1b[2J\u009b2J\x7f\nb");
  const auto line = testing::internal::GetCapturedStderr();
  EXPECT_NE(line.find("key a [2J 2J  b\n"), std::string::npos) << testing::PrintToString(line);
}

}  // namespace
}  // namespace quadrille::terminal
