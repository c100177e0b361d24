#include "formats/input_files.hpp"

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

TEST_F(SettingsFiles, RefusalsNameLineAndCauseButNoValue) {
  for (const auto& [line, cause] : Replacements{{"nats-url = \u201cs3cret\u201d", "typographic"},
                                                {"nats-url = \"s3cret", "closing quote"},
                                                {"nats-url = \"s3cret\u00a0\"", "no-break"},
                                                {"nats-url = s3cret\xE4", "Latin-1"},
                                                {"nats-url: s3cret", "name = value"},
                                                {"nats-url = \"a\"s3cret", "after the value"},
                                                {"[nats]", "sections"},
                                                {"batch = 8", "already set in line 3"},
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
