#include "support/input_files.hpp"

namespace quadrille {
namespace {

class WhatIf : public InputFiles {
 protected:
  static std::string program(const std::string& name) { return name + "=" + (binaries() / ("shop-" + name)).string(); }

  /// As in the event store of payment: its own event, without the event that caused it.
  const std::string recording_ =
      write("t.ndjson",
            R"({"id": "b", "type": "shop.payment.v1.PaymentAuthorized", "source": "payment", "stream": "payment-1", )"
            R"("version": 1, "saga": "s", "cause": "a", "time": "2026-12-01T10:00:00Z", "payload": "CgEx"})");
};

TEST_F(WhatIf, StepThatWasNotRunDoesNotCountAsTheSame) {
  expect_answer(tool({"case", "what-if", "--file", recording_, "--participant", program("payment")}), 2,
                {"0 the same", "1 could not be run", "lacks its trigger"});
  expect_answer(tool({"case", "export", "--saga", "s", "--file", recording_, "--contracts", "tests/contracts/shop",
                      "-o", at("s.case")}),
                0);
  expect_answer(tool({"case", "run", at("s.case"), "--participant", program("payment")}), 2, {"lacks its trigger"});
}

TEST_F(WhatIf, ProgramWithoutAStepInAnySagaDoesNotPass) {
  expect_answer(tool({"case", "what-if", "--file", recording_, "--participant", program("order")}), 2,
                {"0 the same", "1 not compared", "nothing was compared"});
}

TEST_F(WhatIf, IsNamedWhenItsGroupIsMissingAndHasHelp) {
  expect_answer(tool({"what-if", "--strict"}), 2, {"no command 'what-if'; try: case what-if"});
  expect_answer(tool({"help"}), 0, {tool({"--help"}).output});
  expect_answer(tool({"help", "case", "what-if"}), 0, {"would end differently"});
}

}  // namespace
}  // namespace quadrille
