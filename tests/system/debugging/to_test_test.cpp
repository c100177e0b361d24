#include "support/compile_command.hpp"
#include "system/debugging/live_shop.hpp"

namespace quadrille {
namespace {

using ToTest = LiveShop;

// The mutant aborts if it makes a real outside call in a test.
TEST_F(ToTest, GeneratedTestsAnswerSqlAndOutsideCallsFromTheRecording) {
  start();
  order("risk");
  await_finished(1);
  order("risk-timeout");
  await_rows("payment", "waiting", 1);
  expect_answer(cli({"case", "export", "--saga", "risk", "-o", at("Redacted")}), 0);
  expect_answer(cli({"case", "export", "--saga", "risk", "--with-personal-data", "-o", at("Healthy")}), 0);
  expect_answer(cli({"case", "export", "--saga", "risk-timeout", "--with-personal-data", "-o", at("Retrying")}), 0);
  const auto generate = [&](const std::string& name, const std::string& participant) {
    return cli({"case", "to-test", at(name), "--participant", participant + "=" + program("mutant"), "--test", name,
                "-o", at(name + ".cpp")},
               {{"MUTANT", participant}});
  };
  expect_answer(generate("Redacted", "payment"), 2, {"--with-personal-data"});

  std::string source;
  for (const auto& [name, participant] :
       Replacements{{"Healthy", "payment"}, {"Retrying", "payment"}, {"Redacted", "inventory"}}) {
    expect_answer(generate(name, participant), 0);
    source += replaced(content(at(name + ".cpp")), {{"namespace {", "namespace " + name + " {"}});
  }
  expect_answer(cli({"case", "to-test", at("Healthy"), "--participant", "shipping=" + program("mutant"), "--accept",
                     "--test", "NewCall", "-o", at("NewCall.cpp")},
                    {{"MUTANT", "shipping"}, {"MUTATION", "second-call"}}),
                0, {"the answer to a new call"});
  source += replaced(content(at("NewCall.cpp")), {{"namespace {", "namespace accepted {"}});
  source += replaced(content(at("Healthy.cpp")),
                     {{"namespace {", "namespace edited {"}, {"Healthy", "Unanswered"}, {R"(.outside("0.1"))", ""}});
  source +=
      replaced(content(at("Healthy.cpp")),
               {{"namespace {", "namespace corrected {"}, {"Healthy", "Corrected"}, {R"("1900"})", R"("1999"})"}});
  expect_answer(
      run({"sh", "-c", compile_command(write("all.cpp", source) + " " + QUADRILLE_MUTANT_OBJECTS, at("all"))}), 0);
  expect_answer(run({at("all")}), 1,
                {"OK ] PaymentCase.Healthy", "OK ] InventoryCase.Redacted", "FAILED  ] PaymentCase.Corrected",
                 "but it did:", "the recorded call was not answered",
                 "no answer for the outside call 'score private-row", "FAILED  ] ShippingCase.NewCall"});
  expect_answer(run({at("all"), "--gtest_filter=*NewCall"}, {{"MUTATION", "second-call"}}), 0, {"PASSED  ] 1 test"});
}

}  // namespace

}  // namespace quadrille
