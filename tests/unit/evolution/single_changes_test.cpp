// One change of a contract at a time, with all findings that it gives.
#include "checker/evolution/evolution.hpp"
#include "checker/load.hpp"
#include "support/input_files.hpp"

namespace quadrille::evolution {
namespace {

using namespace std::chrono_literals;

/// Each finding without its explanation, which follows the colon.
std::string headlines(const std::vector<checker::Finding>& findings) {
  std::string text;
  for (const auto& finding : findings)
    text += (text.empty() ? "" : "; ") + std::string(name_of(finding.severity)) + " " +
            finding.message.substr(0, finding.message.find(": "));
  return text;
}

class ChangedFields : public InputFiles {
 protected:
  struct Row {
    std::string before;
    std::string after;
    std::string findings;
  };

  void expect_rows(const std::string& place, decltype(&wire_changes) compare, const std::vector<Row>& rows) const {
    const auto read = [&](const std::string& name, const std::string& fields) {
      return checker::Contracts({kitchen(name, {{place, fields}, {"proto3", "proto2"}})}, {});
    };
    for (const auto& row : rows) {
      const auto before = read("before", row.before);
      const auto after = read("after", row.after);
      ASSERT_TRUE(before.reading().faults.empty() && after.reading().faults.empty()) << row.before << row.after;
      const auto found = compare({before.reading().model, before.pool()}, {after.reading().model, after.pool()});
      EXPECT_EQ(replaced(headlines(found), {{"command field ", ""}, {"tea.OrderCup.", ""}, {"tea.Sugar.", ""}}),
                row.findings);
    }
  }
};

TEST_F(ChangedFields, OfACommandAreJudgedAsItsHttpClientsSeeThem) {
  expect_rows(
      "optional uint32 spoons = 2;", command_changes,
      {{"optional int32 a = 2; optional uint32 b = 3; optional uint32 c = 4; optional float d = 5; optional OrderCup e "
        "= 6;",
        "optional int64 a = 2; optional int64 b = 3; optional uint64 c = 4; optional double d = 5; optional OrderCup e "
        "= 6;",
        ""},
       {"optional int32 a = 2; optional int64 b = 3; map<string, int32> c = 4;",
        "repeated int64 a = 2; optional int32 b = 3; repeated Sugar c = 4;",
        "error a changed from int32 to repeated int64; error b changed from int64 to int32; error c changed from map "
        "to repeated message"},
       {"optional int32 a = 2 [json_name = 'x']; optional int32 b_c = 3 [json_name = 'b_c']; optional int32 d = 4;",
        "optional int32 a = 2; optional int32 b_c = 3; optional int32 d = 5;",
        "error a lost its JSON name x; warning d has a new number"},
       {"optional int32 a = 2; required int32 b = 3;",
        "required int32 a = 2; required int32 b = 3; required int32 c = 4;",
        "error a is now required; error c is now required"},
       {"optional int32 a = 2; optional int32 b = 3; oneof x { int32 c = 4; int32 d = 5; } oneof y { int32 e = 6; }",
        "oneof w { int32 n = 9; int32 a = 2; int32 b = 3; } oneof x { int32 c = 4; int32 d = 5; int32 e = 6; }",
        "error b now shares a oneof with another field; error e now shares a oneof with another field"},
       {"enum E { A = 0; B = 1; } optional E e = 2;", "enum E { B = 1; C = 2; } optional E e = 2;",
        "error e no longer accepts A"}});
}

TEST_F(ChangedFields, OfAnEventAreJudgedAsItsStoredBytesAreRead) {
  expect_rows("optional uint32 lumps = 1;", wire_changes,
              {{"optional int32 a = 1; optional int64 b = 2; optional int32 c = 3;",
                "optional int64 a = 1; optional sint64 b = 2; repeated int64 c = 3;",
                "warning a was int32 and is int64 now; error b was int64 and is sint64 now; error c was int32 and is "
                "repeated int64 now"},
               {"optional sint32 a = 1; optional uint32 b = 2; optional Sugar c = 3; optional bytes d = 4;",
                "optional int32 a = 1; optional uint64 b = 2; optional bytes c = 3; optional Sugar d = 4;",
                "error a was sint32 and is int32 now; warning b was uint32 and is uint64 now; error c was message and "
                "is bytes now; error d was bytes and is message now"},
               {"reserved 5 to 7;", "reserved 5;", "error tea.Sugar"},
               {"optional int32 a = 1; required int32 b = 2; reserved 3, 4;",
                "required int32 a = 1; required int32 b = 2; optional int32 c = 3; reserved 4;",
                "error a is required in only one version, which cannot parse events without it; error c uses number 3, "
                "which was "
                "reserved for a field that stored events still hold"},
               {"optional int32 a = 1; optional int32 b = 2;", "reserved 1; reserved 'b';",
                "error a was removed, and its number or name may be used again; error b was removed, and its number or "
                "name may be used again"},
               {"oneof x { int32 a = 1; } oneof y { int32 b = 2; } optional Sugar c = 3;",
                "oneof x { int32 a = 1; } oneof z { int32 b = 2; } optional CupServed c = 3;",
                "error b was moved into or out of a oneof; error c was a tea.Sugar and is a tea.CupServed now"},
               {"enum E { A = 0; B = 1; C = 2; } optional E e = 1; optional E f = 2;",
                "enum E { A = 0; D = 1; } optional E e = 1; optional E f = 2;",
                "error E.B = 1 means D now; error E.C = 2 was removed"}});
}

contract::Step& step_in(contract::Model& model, const std::string& name) {
  for (auto& participant : model.participants)
    for (auto& step : participant.steps)
      if (step.name == name) return step;
  throw std::invalid_argument(name);
}

TEST(ChangedFlow, IsJudgedInBothDirectionsAndNamesWhoMustBeDeployed) {
  const checker::Contracts shop({root() / "tests/contracts/shop"}, {});
  const auto& original = shop.reading().model;
  contract::Model model;
  const auto step = [&](const char* name) -> auto& { return step_in(model, name); };
  const auto event = [&](const std::string& name) -> auto& { return model.events.at("shop.payment.v1." + name); };
  struct Row {
    std::function<void()> change;
    std::string findings;
    std::string findings_of_the_way_back;
    std::vector<std::string> deployed;
  };
  const std::vector<Row> rows{
      {[&] { step("Authorize").compensated_by.clear(); },
       "error payment.Authorize was compensated by Void and is by nothing",
       "error payment.Authorize was compensated by nothing and is by Void",
       {"payment"}},
      {[&] { step("Overdue").kind = v1::QUERY; },
       "warning inventory.Overdue was OBSERVER and is QUERY now",
       "warning inventory.Overdue was QUERY and is OBSERVER now",
       {"inventory"}},
      {[&] { step("Abandon").kind = v1::RETRIABLE; },
       "error inventory.Abandon was QUERY and is RETRIABLE",
       "error inventory.Abandon was RETRIABLE and is QUERY",
       {"inventory"}},
      {[&] { step("Reject").start = contract::Start::all_of; },
       "error order.Reject waits for all its events now; error order.Reject joins other events, so the partial joins "
       "of running sagas may never complete",
       "error order.Reject no longer waits for all its events; error order.Reject joins other events, so the partial "
       "joins of running sagas may never complete",
       {"order"}},
      {[&] { step("Reject").triggers.pop_back(); },
       "error order.Reject no longer consumes shop.payment.v1.PaymentVoided",
       "warning order.Reject consumes shop.payment.v1.PaymentVoided now",
       {"order"}},
      {[&] { step("Lapse").timeout = {"Authorize", 1min}; },
       "warning payment.Lapse fires after 1 min instead of 1 h; timers that are armed keep the old time",
       "",
       {"payment"}},
      {[&] { step("Reserve").settles.clear(); },
       "warning inventory.Reserve no longer settles Abandon",
       "",
       {"inventory"}},
      {[&] { step("Lapse").outcomes.at(0).may_be_nothing = false; }, "", "", {"payment"}},
      {[&] { event("PaymentVoided").fields.back().type = "bytes"; }, "", "", {"payment"}},
      {[&] { event("PaymentVoided").fields.back().name = "why"; }, "", "", {"payment"}},
      {[&] { event("PaymentVoided").key_field = "id"; },
       "error shop.payment.v1.PaymentVoided was keyed by order_id and is by id",
       "error shop.payment.v1.PaymentVoided was keyed by id and is by order_id",
       {}},
      {[&] { event("PaymentDeclined").failure = false; },
       "error shop.payment.v1.PaymentDeclined is no longer a failure",
       "error shop.payment.v1.PaymentDeclined is a failure now",
       {}},
      {[&] { model.sagas.clear(); }, "warning saga checkout had a deadline of 24 h and has none now", "", {}},
      {[&] { model.sagas.at(0).deadline = 0s; },
       "warning saga checkout had a deadline of 24 h and has none now",
       "",
       {}}};
  for (const auto& row : rows) {
    model = original;
    row.change();
    EXPECT_EQ(headlines(flow_changes(original, model)), row.findings);
    EXPECT_EQ(headlines(flow_changes(model, original)), row.findings_of_the_way_back);
    EXPECT_EQ(deploy_order(original, model), row.deployed) << &row - rows.data();
  }

  model = original;
  step("Capture").bound = {"tries", 3, "", {}};
  const auto three_tries = model;
  step("Capture").bound = {"tries", 2, "", {}};
  EXPECT_EQ(headlines(flow_changes(three_tries, model)), "warning payment.Capture may run 2 times instead of 3");
  EXPECT_EQ(headlines(flow_changes(model, model)) + headlines(flow_changes(model, three_tries)), "");
}

}  // namespace
}  // namespace quadrille::evolution
