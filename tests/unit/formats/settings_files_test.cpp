#include "support/input_files.hpp"

namespace quadrille {
namespace {

class SettingsFiles : public InputFiles {
 protected:
  Answer printed(const std::string& text, const std::map<std::string, std::string>& environment = {}) const {
    return run({binaries() / "shop-payment", "--config", write("s.toml", text), "--print-config"}, environment);
  }
  const std::string sample_ = "database-url = \"host=db dbname=pay\"\n# Tuning\nbatch = 7\ninstance = one\n";
};

TEST_F(SettingsFiles, EditorFormsGiveTheSameSettings) {
  const auto expected = printed(sample_);
  expect_answer(expected, 0, {"batch = \"7\"", "instance = \"one\""});
  EXPECT_EQ(printed("\ufeff" + sample_).output, expected.output);
  EXPECT_EQ(printed(as_utf16(sample_)).output, expected.output);
  for (const auto& edit : Replacements{{"\n", "\r\n"},
                                       {"\n", "\r"},
                                       {" = ", "\u00a0=\u00a0"},
                                       {"\n", "\u00a0\n"},
                                       {"\"", "'"},
                                       {"\"", ""},
                                       {"\n", " # why\n"},
                                       {"\n", "\t; why\n"},
                                       {"Tuning", "Gr\xF6\xDF"}})
    EXPECT_EQ(printed(replaced(sample_, {edit})).output, expected.output) << edit.second;
}

TEST_F(SettingsFiles, ConfigureEachParticipantOfAProgram) {
  const auto several = [&](const std::string& text, const std::string& selected = "") {
    return run({binaries() / "purchase", "--config", write("s.toml", text), "--print-config"},
               {{"QUADRILLE_PARTICIPANT", selected}});
  };
  const std::string text =
      "database-url = dbname={participant}\nbatch = 2\norder.batch = 3\npayment.batch = 4\n"
      "order.max-hops = 9\nparticipant = payment\n";
  expect_answer(several(text), 0, {"\"dbname=payment\"", "batch = \"4\"", "max-hops = \"64\""});
  expect_answer(several(text, "shipping"), 0, {"\"dbname=shipping\"", "batch = \"2\""});
  EXPECT_THAT(several(text).output, Not(HasSubstr("warning")));
  expect_answer(several(text + "ordr.http = :80"), 2, {"s.toml:7: this program has no participant 'ordr'"});
  expect_answer(several("participant = billing"), 2, {"no participant 'billing'"});
  expect_answer(several("participant = [order, payment]"), 2, {"s.toml:1: participant takes one value"});
  expect_answer(printed(sample_ + "participant = payment"), 0, {"batch = \"7\""});
  expect_answer(printed(sample_ + "participant = order"), 2, {"the file is for another participant"});
}

TEST_F(SettingsFiles, NameFilesBesideThem) {
  const std::string file = write("ca.pem", "");
  expect_answer(printed(sample_ + "tls-ca = {config-folder}/ca.pem"), 0, {file});
}

TEST_F(SettingsFiles, HashInAUrlIsKeptAndThePasswordHidden) {
  for (const std::string quote : {"", "\"", "'"}) {
    const auto answer =
        printed("database-url = " + quote + "postgresql://u:top#secret@db1,db2/pay" + quote + " # main\n");
    expect_answer(answer, 0, {"\"postgresql://u:***@db1,db2/pay\""});
    EXPECT_THAT(answer.output, Not(HasSubstr("u:top")));
  }
}

TEST_F(SettingsFiles, ListsAddressesAndEscapesAreRead) {
  for (const auto* list :
       {"[\n \"A=3s\", # first\n B=1m,\n]", "A=3s B=1m", "A=3s, B=1m", "\"A=3s\", 'B=1m'", "A=3s\ntimeout = B=1m"})
    expect_answer(printed(sample_ + "timeout = " + list), 0, {R"(timeout = ["A=3s", "B=1m"])"});
  expect_answer(printed("[default]\n" + sample_ + "http = [::1]:80"), 0, {"http = \"[::1]:80\""});
  const auto first = printed(replaced(sample_, {{"one", R"('a"b\')"}}));
  expect_answer(printed(first.output), 0, {R"(instance = "a\"b\\")"});
}

TEST_F(SettingsFiles, CommentsAndCommasEndNumbersTimesAndLists) {
  for (const auto& [line, setting] :
       Replacements{{"max-attempts = 20# tuned in May", R"(max-attempts = "20")"},
                    {"max-attempts = 20,", R"(max-attempts = "20")"},
                    {"lease-time = 7s#Gr\xF6\xDF", R"(lease-time = "7s")"},
                    {"log-level = warn#", R"(log-level = "warn")"},
                    {"timeout = A=3s, 'B=1m' C=2s#why", R"(timeout = ["A=3s", "B=1m", "C=2s"])"},
                    {R"(timeout = ["A=3s" "B=1m"])", R"(timeout = ["A=3s", "B=1m"])"},
                    {R"(instance = 'a \'b\' c')", R"(instance = "a 'b' c")"}}) {
    const auto answer = printed(replaced(sample_, {{"instance = one", line}}));
    expect_answer(answer, 0, {"\n" + setting});
    EXPECT_THAT(answer.output, Not(HasSubstr("warning:")));
  }
}

TEST_F(SettingsFiles, TheFirstOfTwoLinesCountsWithAWarning) {
  expect_answer(printed(sample_ + "batch = 8"), 0, {"s.toml:5: batch is already set in line 3", "\nbatch = \"7\""});
}

TEST_F(SettingsFiles, SlipsThatCouldChangeAValueAreRefused) {
  for (const auto& [line, cause] : Replacements{{"shop.instance = s3cret", "this program has no participant 'shop'"},
                                                {"--", "expected name = value"},
                                                {"instance = \"s3cret b # why", "the closing quote"},
                                                {"instance = s3cret#1", "the # may begin a comment"},
                                                {"instance = s3cret# of three", "the # may begin a comment"},
                                                {"nats-url = nats://s3cret:4222#main", "the # may begin a comment"},
                                                {"instance = \u201cs3cret\u201d", "the value has typographic"},
                                                {"instance = \"s3cret\u00a0\"", "the value contains a no-break"},
                                                {"instance = s3cret\xE4", "the value is not UTF-8"}}) {
    const auto answer = printed(replaced(sample_, {{"instance = one", line}}));
    expect_answer(answer, 2, {"s.toml:4: " + cause});
    EXPECT_THAT(answer.output, Not(HasSubstr("s3cret")));
  }
}

TEST_F(SettingsFiles, RefusalsNameLineAndCauseButNoValue) {
  for (const auto& [line, cause] : Replacements{{"nats-url = \"s3cret", "closing quote"},
                                                {"nats-url: s3cret", "name = value"},
                                                {"nats-url = \"a\"s3cret", "after the value"},
                                                {"[nats]", "sections"},
                                                {"max-attempts = 8,9", "after the value"},
                                                {"timeout = [A=1s,\n", "end it with ]"},
                                                {"max-attempts = 99999999999999999999", "max-attempts"},
                                                {"lease-time = 9999999999999h", "lease-time"}}) {
    const auto answer = printed(sample_ + line);
    expect_answer(answer, 2, {"s.toml:5", cause});
    EXPECT_THAT(answer.output, Not(HasSubstr("s3cret")));
  }
  expect_answer(run_capped({"shop-payment", "--config", write_huge("huge")}), 2, {"1 MiB"});
}

TEST_F(SettingsFiles, MisspeltVariablesGetAWarning) {
  const auto answer =
      printed(sample_, {{"QUADRILLE_NATS_ULR", "x"}, {"QUADRILLE_DB_URL", "x"}, {"QUADRILLE_TRACKER", "x"}});
  expect_answer(answer, 0,
                {"QUADRILLE_NATS_ULR; did you mean QUADRILLE_NATS_URL?", "did you mean QUADRILLE_DATABASE_URL?"});
  EXPECT_EQ(occurrences(answer.output, "warning:"), 2) << answer.output;
  expect_answer(run({binaries() / "quadrille", "--version"}, {{"QUADRILLE_TRAKER", "x"}}), 0, {"QUADRILLE_TRACKER?"});
}

TEST_F(SettingsFiles, VariablesLoseTheLineEndOfASecretFile) {
  expect_answer(printed(sample_, {{"QUADRILLE_INSTANCE", "two\r"}}), 0, {"instance = \"two\""});
}

}  // namespace
}  // namespace quadrille
