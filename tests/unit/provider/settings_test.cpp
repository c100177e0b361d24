// The settings and secrets that a service declares.
#include "local_servers/embedded/child_process.hpp"
#include "quadrille/error.hpp"
#include "quadrille/setting.hpp"
#include "runtime/config/own_settings.hpp"

#include <gmock/gmock.h>

#include <cstdlib>
#include <fstream>

namespace quadrille::runtime {
namespace {

using ::testing::AllOf;
using ::testing::ContainsRegex;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;
using ::testing::ThrowsMessage;

class DeclaredSettings : public ::testing::Test {
 protected:
  ~DeclaredSettings() override { ::unsetenv("QUADRILLE_CARD_FEE"); }

  /// The exit code and all output, or an empty text if the program would go on.
  static std::string start(std::vector<std::string> words) {
    words.insert(words.begin(), {"payment", "--database-url", "unused"});
    std::vector<char*> pointers(words.size());
    std::ranges::transform(words, pointers.begin(), [](std::string& word) { return word.data(); });
    ::testing::internal::CaptureStdout();
    ::testing::internal::CaptureStderr();
    const auto code = parse_settings(static_cast<int>(words.size()), pointers.data(), "payment").exit_code;
    const auto output = ::testing::internal::GetCapturedStdout();
    return (code ? std::to_string(*code) + " " : "") + output + ::testing::internal::GetCapturedStderr();
  }
  std::string file(const std::string& name, const std::string& content) {
    std::ofstream(folder.path() / name) << content;
    return folder.path() / name;
  }

  const embedded::TemporaryFolder folder;
  Setting<int> fee{"card-fee", "Cents per order", 30};
};

TEST_F(DeclaredSettings, FlagsPrecedeVariablesWhichPrecedeTheFile) {
  const auto config = file("config", "card-fee = 010 # ten\n");
  const auto fee_with = [&](const std::vector<std::string>& words) {
    EXPECT_EQ(start(words), "");
    return fee.get();
  };
  EXPECT_EQ(fee_with({}), 30);
  EXPECT_EQ(fee_with({"--config", config}), 10);
  ::setenv("QUADRILLE_CARD_FEE", "2\n", 1);
  EXPECT_EQ(fee_with({"--config", config}), 2);
  EXPECT_EQ(fee_with({"--config", config, "--card-fee", "-3"}), -3);
  fee.set(4);
  EXPECT_EQ(fee.get(), 4);
}

TEST_F(DeclaredSettings, EachTypeIsReadAndAWrongValueIsNamed) {
  const Setting<bool> live{"live", "", false};
  const Setting<std::uint8_t> tries{"tries", "", 1};
  const Setting<double> rate{"rate", "", 0.5, [](double value) { return value <= 1 ? "" : "use at most 1"; }};
  const Setting<std::string> shop{"shop", "", "none"};
  const Setting<std::chrono::milliseconds> grace{"grace", "", std::chrono::minutes(15)};
  EXPECT_THAT(start({"--print-config"}), HasSubstr("# grace = \"15m\""));
  EXPECT_EQ(start({"--config", file("c", "live = Yes\ntries = 255\nrate = 0.25\nshop = Ada, Bo & Co\ngrace = 2s\n")}),
            "");
  EXPECT_EQ(std::tuple(live.get(), tries.get(), rate.get(), shop.get(), grace.get().count()),
            std::tuple(true, 255, 0.25, "Ada, Bo & Co", 2000));

  EXPECT_THAT(start({"--tries", "256"}), StartsWith("2 --tries: '256' is not an integer from 0 to 255"));
  EXPECT_THAT(start({"--live", "maybe"}), StartsWith("2 --live: 'maybe' is not true or false"));
  EXPECT_THAT(start({"--grace", "2"}), StartsWith("2 --grace: '2' is not a time"));
  EXPECT_THAT(start({"--rate", "2"}), StartsWith("2 --rate: use at most 1"));
  for (const auto* wrong : {"0,5", "nan", "", "+-1"})
    EXPECT_THAT(start({"--rate", wrong}), StartsWith("2 --rate")) << wrong;
  for (const auto* wrong : {"rate = 0,5\n", "tries = 1,000\n"})
    EXPECT_THAT(start({"--config", file("c", wrong)}), StartsWith("2 ")) << wrong;
  ::setenv("QUADRILLE_CARD_FEE", "3.5", 1);
  EXPECT_THAT(start({}), HasSubstr("It comes from: environment QUADRILLE_CARD_FEE"));
}

TEST_F(DeclaredSettings, HelpAndPrintConfigShowThemWithoutASecret) {
  const Secret key{"webhook-key", "Signs the webhooks"};
  EXPECT_THAT(start({"--help"}), AllOf(StartsWith("0 "), HasSubstr("Settings of this service"),
                                       HasSubstr("Cents per order"), HasSubstr("QUADRILLE_WEBHOOK_KEY_FILE")));
  EXPECT_THAT(start({"--webhook-key-file", file("key", "s3cret\n"), "--print-config"}),
              AllOf(StartsWith("0 "), ContainsRegex("# card-fee = \"30\" +# default"),
                    ContainsRegex("webhook-key-file = \".*/key\" +# flag"), Not(HasSubstr("s3cret"))));
}

TEST_F(DeclaredSettings, ASecretMustExistAtTheStartAndFollowsItsFile) {
  const Secret key{"webhook-key", ""};
  const Secret spare{"spare-key", "", Secret::Need::optional};
  EXPECT_THAT(start({}), AllOf(StartsWith("2 "), HasSubstr("QUADRILLE_WEBHOOK_KEY_FILE")));
  EXPECT_THAT(start({"--webhook-key-file", folder.path() / "none"}), StartsWith("2 --webhook-key-file: cannot read"));
  EXPECT_THAT(start({"--webhook-key-file", file("key", "\n")}), HasSubstr("is empty"));
  ASSERT_EQ(start({"--webhook-key-file", file("key", "\xEF\xBB\xBFone\r\ntwo\r\n")}), "");
  EXPECT_EQ(key.get() + spare.get(), "one\ntwo");
  file("key", "three");
  EXPECT_EQ(key.get(), "three");
  file("key", "");
  EXPECT_EQ(key.get(), "three");
  std::filesystem::remove(folder.path() / "key");
  EXPECT_EQ(key.get(), "three");
}

TEST_F(DeclaredSettings, ANameThatCannotBeUsedStopsTheStart) {
  const auto with = [](const std::string& name) {
    const Setting<int> other{name, "", 0};
    return start({});
  };
  EXPECT_THAT(with("card-fee"), StartsWith("2 the program's setting 'card-fee' is declared twice"));
  for (const auto* name : {"batch", "config", "help", "participant", "seed", "token-file"})
    EXPECT_THAT(with(name), HasSubstr("has a name that Quadrille uses")) << name;
  for (const auto* name : {"", "--fee", "card_fee", "Fee", "a,b", "order.fee"})
    EXPECT_THAT(with(name), HasSubstr("has an invalid name")) << name;
}

TEST_F(DeclaredSettings, ADefaultNeverReplacesAGivenValueSilently) {
  EXPECT_EQ(fee.get(), 30);
  EXPECT_THAT(start({"--card-fee", "5"}), HasSubstr("read it in a step instead of a constructor"));
  const auto closed = OwnSettings::close();
  const Setting<int> late{"late", "", 1};
  EXPECT_THAT([&] { return late.get(); }, ThrowsMessage<Error>(HasSubstr("declared after the settings were read")));
}

TEST_F(DeclaredSettings, AReplayTakesItsOwnAndNeedsNoOther) {
  const Setting<std::string> region{"region", ""};
  const Setting<int> limit{"limit", ""};
  const Secret key{"webhook-key", ""};
  const auto config = file("config", "tls-ca = /none\nwebhook-key-file = /none\nlimit = 7\n");
  std::vector<std::string> words{"payment", "case", "run", "--card-fee", "5", "a.case", "--config=" + config,
                                 "--fuzz",  "2"};
  EXPECT_EQ(take_replay_settings(words, "payment"), std::nullopt);
  EXPECT_THAT(words, ElementsAre("payment", "case", "run", "a.case", "--fuzz", "2"));
  EXPECT_EQ(fee.get() + limit.get(), 12);
  EXPECT_THAT([&] { return region.get(); }, ThrowsMessage<Error>(HasSubstr("set QUADRILLE_REGION")));
}

}  // namespace
}  // namespace quadrille::runtime
