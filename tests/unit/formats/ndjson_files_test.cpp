#include "support/input_files.hpp"

namespace quadrille {
namespace {

class NdjsonFiles : public InputFiles {
 protected:
  Answer conform(const std::string& file) const {
    return run_capped({"quadrille", "conform", "contracts/examples/bookshop", "--file", file, "--save", at("saved")});
  }
  /// The events as the tool writes them after reading `text`.
  std::string events_in(const std::string& text) const {
    expect_answer(conform(write("t.ndjson", text)), 0);
    return content(at("saved"));
  }

  const std::string sample_ =
      replaced(content(root() / "contracts/examples/bookshop/traffic.ndjson"), {{"}", R"(, "payload": "+/8="})"}});
};

TEST_F(NdjsonFiles, EverydayFormsGiveTheSameEvents) {
  const auto expected = events_in(sample_);
  ASSERT_EQ(occurrences(expected, "\n"), 6);
  for (const auto& edit : Replacements{{"\n", "\r\n\r\n"},
                                       {"\n", "\r"},
                                       {"\n", " \n \t\n"},
                                       {"{", "\ufeff{"},
                                       {"\"\"", "null"},
                                       {": 1,", ": \"1\","},
                                       {": 2,", ": 2.0,"},
                                       {"+/8=", "-_8"},
                                       {"}", ", \"Note\": [1]}"}})
    EXPECT_EQ(events_in(replaced(sample_, {edit})), expected) << edit.second;
  EXPECT_EQ(events_in(replaced(sample_, {{"T10:00", " 15:30"}, {"Z", "+05:30"}})), expected);
}

TEST_F(NdjsonFiles, TracestateIsKept) {
  const std::string trace =
      R"({"traceparent": "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", "tracestate": "a=1",)";
  EXPECT_THAT(events_in(replaced(sample_, {{"{", trace}})), HasSubstr(R"("tracestate":"a=1")"));
}

TEST_F(NdjsonFiles, RefusalsNameLineAndCauseInOneLine) {
  const auto with = [&](const std::string& from, const std::string& to) { return replaced(sample_, {{from, to}}); };
  for (const auto& [text, cause] :
       Replacements{{as_utf16(sample_), "not UTF-8"},
                    {with("A1", "\xC4"), "not UTF-8"},
                    {"[" + sample_, "jq -c '.[]'"},
                    {with("{", "{\n"), "several lines"},
                    {with("}", "},"), "trailing comma"},
                    {with("\"", "'"), "double quotes"},
                    {with("cause", "Cause"), "spelt \"cause\""},
                    {with("cause", "id"), "duplicate key \"id\""},
                    {with("saga", "story"), "saga is missing"},
                    {with("Z", ""), "offset"},
                    {with(": 1,", ": 18446744073709551616,"), "version is not a whole number"},
                    {with(": 1,", ": 1e999,"), "too large"},
                    {with("+/8=", "a=bc"), "not base64"},
                    {sample_.substr(0, 30), "ends before"}}) {
    const auto answer = conform(write("t.ndjson", text));
    expect_answer(answer, 2, {"t.ndjson:1: ", cause});
    EXPECT_EQ(occurrences(answer.output, "\n"), 1) << answer.output;
    EXPECT_THAT(answer.output, Not(HasSubstr("json.exception")));
  }
}

TEST_F(NdjsonFiles, InputPastALimitIsRefusedUnderAMemoryCap) {
  expect_answer(conform(write_huge("huge")), 2, {"16 MiB"});
  expect_answer(conform(write("deep", repeated("{\"a\":", 100'000))), 2, {"100 levels"});
  expect_answer(conform(write("wide", "{\"a\":[" + repeated("0,", 1'100'000))), 2, {"1000000 values"});
}

}  // namespace
}  // namespace quadrille
