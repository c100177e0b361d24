// A program's own SqlType replaces the built-in conversion of Timestamp, and the built-in one remains without it.
#include "quadrille/sql.hpp"
#include "support/program.hpp"

#include <google/protobuf/timestamp.pb.h>
#include <gtest/gtest.h>

#include <fstream>

namespace quadrille {
namespace {

/// Each specialization needs a program of its own, because it applies to the whole program.
Answer compile_with_sql_type(const std::string& specialization) {
  const embedded::TemporaryFolder folder;
  const auto source = folder.path() / "program.cpp";
  std::ofstream(source) << R"(#include "quadrille/sql.hpp"
    #include <google/protobuf/timestamp.pb.h>
    using namespace google::protobuf;
    )" << specialization << R"( { static constexpr bool is_own = true; };
    static_assert(quadrille::SqlType<Timestamp>::is_own);)";
  return run({"bash", "-c", R"(eval "$CXX $CXXFLAGS" '-fsyntax-only -I framework/include "$0"')", source},
             project_toolchain());
}

TEST(SqlTypes, OwnSpecializationReplacesTheConversionOfTimestamp) {
  for (const auto* specialization : {"template <> struct quadrille::SqlType<Timestamp>",
                                     "template <std::same_as<Timestamp> Time> struct quadrille::SqlType<Time>",
                                     "template <std::derived_from<Message> Any> struct quadrille::SqlType<Any>"}) {
    const auto compiled = compile_with_sql_type(specialization);
    EXPECT_EQ(compiled.exit_code, 0) << specialization << "\n" << compiled.output;
  }
}

TEST(SqlTypes, TimestampHasABuiltInConversion) {
  using Conversion = SqlType<google::protobuf::Timestamp>;
  google::protobuf::Timestamp time;
  ASSERT_TRUE(Conversion::read("2024-02-29 13:30:05.25+01:30", time));
  EXPECT_EQ(Conversion::write(time), "2024-02-29 12:00:05.250000+00");
  for (const auto* text : {"1890-01-01 00:53:28+00:53:28", "1890-01-01 00:00:00"}) {
    ASSERT_TRUE(Conversion::read(text, time));
    EXPECT_EQ(Conversion::write(time), "1890-01-01 00:00:00.000000+00");
  }
  for (const auto* text : {"infinity", "0044-03-15 12:00:00+00 BC"}) EXPECT_FALSE(Conversion::read(text, time));
  time.set_seconds(std::int64_t{1} << 62U);
  EXPECT_THROW(static_cast<void>(Conversion::write(time)), Error);
}

}  // namespace
}  // namespace quadrille
