// An operator ends one incident after another with the commands of the manual, and the bank's ledger stays exact.
#include "core/subject.hpp"
#include "jetstream/jetstream_broker.hpp"
#include "quadrille/control/v1/control.pb.h"
#include "troubled_shop.hpp"

#include <google/protobuf/text_format.h>

#include <numeric>
#include <sstream>

namespace quadrille {
namespace {

using testing::HasSubstr;

class OperatorIncidents : public TroubledShop {
 protected:
  static constexpr int cents = 700;
  const int per_customer_ = campaign_size(4, 1'000);
  const int wrongly_refused_ = campaign_size(2, 60);

  void place(const std::string& key, const std::string& account, const std::string& item,
             const std::string& prefix = "") {
    const nlohmann::json line{{"item", item}, {"count", 1}};
    const nlohmann::json order{
        {"order_id", key}, {"account", account}, {"cents", cents}, {"lines", nlohmann::json::array({line})}};
    ASSERT_LT(post("/orders", order, prefix + key), 300) << key;
    expected_[key].push_back(cents);
  }
  Words place_many(const std::string& account, const std::string& item, int number) {
    Words keys;
    for (int n = 0; n < number; ++n) place(keys.emplace_back(account + "-" + std::to_string(n)), account, item);
    return keys;
  }
  void expect_refunds(const Words& keys) {
    for (const auto& key : keys) expected_[key].push_back(-cents);
  }
  void await_state(const std::string& key, const std::string& state) const {
    await_count({{"exact", key}, {"state", state}}, 1);
  }
  void await_state_of_all(const std::string& account, const std::string& state, int number) const {
    await_count({{"field", "account=" + account}, {"state", state}}, number);
  }
  /// The result can commit although its answer comes too late, so only the saga's state counts.
  void record(const std::string& key, const std::string& event, const std::string& state) {
    wait_for(event, [&] {
      command({"saga", "resolve", key, "--event", event, "--why", "done by hand"});
      return count({{"exact", key}, {"state", state}}) == 1;
    });
  }
  /// The rows of a list without its heading. No cell that a test reads follows a quoted one.
  std::vector<Words> csv(Words words) {
    words.insert(words.end(), {"--format", "csv"});
    std::istringstream lines(command(words).output);
    std::vector<Words> rows;
    for (std::string line; std::getline(lines, line, '\n');) {
      std::istringstream cells(line.substr(0, line.find('\r')));
      rows.emplace_back();
      for (std::string cell; std::getline(cells, cell, ',');) rows.back().push_back(cell);
    }
    return {rows.begin() + 1, rows.end()};
  }

  void start_wrongly_refused_orders_again() {
    release_with("no-pens");
    const auto keys = place_many("kim", "pen", wrongly_refused_);
    place("rightly", "kim", "lamp");
    await_state_of_all("kim", "CANCELLED", wrongly_refused_ + 1);
    expect_refunds(keys);
    expect_refunds({"rightly"});
    repair("no-pens");
    const auto found =
        command({"case", "what-if", "--participant", "shipping=" + program_.string(), "--format", "keys"});
    Words printed;
    std::istringstream lines(found.output);
    for (std::string line; std::getline(lines, line);)
      if (line.find(' ') == std::string::npos) printed.push_back(line);  // the others are notes
    ASSERT_THAT(printed, testing::UnorderedElementsAreArray(keys)) << found.output;
    for (const auto& key : printed) place(key, "kim", "pen", "redo-");
    await_state_of_all("kim", "COMPLETED", wrongly_refused_);
  }

  void correct_a_message() {
    place("typo", "mistyped", "book");
    await_state("typo", "STUCK");
    const auto parked =
        nlohmann::json::parse(await_output({"parked", "list", "--participant", "payment"}, "message_id"));
    const auto file = folder_.path() / "corrected.json";
    std::ofstream(file) << R"({"account": "kim"})";
    command({"parked", "retry", "--participant", "payment", "--message", parked.at(0).at("message_id"), "--payload",
             file, "--why", "a wrong account"});
    await_state("typo", "COMPLETED");
  }

  void record_work_done_by_hand() {
    release_with("wrong-charge-id");
    place("lost", "zoe", "lamp");
    await_state("lost", "STUCK");
    repair("wrong-charge-id");
    bank_.refund_by_hand("lost");
    expect_refunds({"lost"});
    record("lost", "PaymentRefunded", "CANCELLED");

    place("courier", "zoe", "piano");
    await_state("courier", "STUCK");
    record("courier", "ParcelShipped", "COMPLETED");
    EXPECT_THAT(post("/orders/cancel", {{"order_id", "courier"}}, "too-late", "zoe"), testing::AnyOf(409, 410));
  }

  /// A running instance follows a pause only within seconds, and one that starts has it at once.
  void pause_shipping() {
    act({"step", "pause", "shipping.Ship"});
    for (const int instance : {0, 1}) system_.start("shipping", instance);
    for (const int instance : {0, 1}) system_.await_ready("shipping", instance);
    await_output({"status", "--format", "table"}, "shipping has step Ship paused by ada");
  }

  void retry_what_a_release_has_parked() {
    release_with("no-currency");
    place_many("ada", "book", per_customer_);
    expect_refunds(place_many("bob", "book", per_customer_));
    expect_refunds(place_many("eve", "piano", per_customer_));
    await_count({{"state", "STUCK"}}, 3 * per_customer_);
    repair("no-currency");
    const auto shown = await_output({"saga", "show", "ada-0", "--format", "table"}, "--cause ");
    act({"saga", "retry", "--cause", shown.substr(shown.find("--cause ") + 8, 12), "--rate", "200", "--yes"});
    await_count({{"step", "shipping.Ship"}, {"state", "RUNNING"}}, 3 * per_customer_);
  }

  void outlast_the_timeout() {
    act({"saga", "postpone", "--step", "shipping.Ship", "--for", "3h", "--yes"});
    place("overdue", "zoe", "book");
    await_count({{"exact", "overdue"}, {"step", "shipping.Ship"}}, 1);
    sql("order", "UPDATE quadrille.deadlines SET due_at = due_at - interval '1 hour'");
    wait_for("the timeout of the order that was not postponed", [&] { return timeouts() != "0"; });
    EXPECT_EQ(timeouts(), "1");
    expect_refunds({"overdue"});
    await_state("overdue", "CANCELLED");
  }
  std::string timeouts() {
    return sql("order", "SELECT count(*) FROM quadrille.events WHERE type = 'card.OrderExpired'");
  }

  void cancel_exactly_the_orders_that_were_shown() {
    const auto rows = csv({"saga", "list", "--field", "account=bob"});
    ASSERT_EQ(std::ssize(rows), per_customer_);
    for (const auto& row : rows) EXPECT_THAT(row.at(2) + " " + row.at(3), testing::MatchesRegex("bob-[0-9]+ RUNNING"));
    const auto unanswered = command({"saga", "cancel", "--field", "account=bob", "--why", "a stolen card"});
    EXPECT_EQ(unanswered.exit_code, 2);
    EXPECT_THAT(unanswered.output, HasSubstr("nothing was done"));
    EXPECT_EQ(sql("order", "SELECT count(*) FROM quadrille.audit WHERE act = 'cancel'"), "0");

    const auto [answer, output] = std::pair{folder_.path() / "answer", folder_.path() / "cancel.out"};
    const auto* script = R"((until [ -s "$1" ] || ! kill -0 $$; do sleep 0.1; done; cat "$1") |
                            "$0" saga cancel --field account=bob --why 'a stolen card')";
    embedded::ChildProcess asking({.arguments = {"sh", "-c", script, binaries() / "quadrille", answer},
                                   .environment = operator_environment(),
                                   .output = output});
    const auto question = "Type yes to cancel " + std::to_string(per_customer_) + " sagas";
    wait_for(question, [&] { return content(output).find(question) != std::string::npos; });
    place("not-shown", "bob", "book");
    await_state_of_all("bob", "RUNNING", per_customer_ + 1);
    std::ofstream(answer) << "yes\n";
    wait_for("the cancellation", [&] { return !asking.running(); });
    await_state_of_all("bob", "CANCELLED", per_customer_);
    await_state("not-shown", "RUNNING");
  }

  void resume_shipping_and_discard_the_pianos() {
    EXPECT_THAT(act({"step", "resume", "shipping.Ship", "--rate", "200/s"}), HasSubstr("runs at 200/s"));
    await_state_of_all("ada", "COMPLETED", per_customer_);
    await_state("not-shown", "COMPLETED");
    await_state_of_all("eve", "STUCK", per_customer_);
    act({"saga", "discard", "--error", "no carrier", "--yes"});
    EXPECT_EQ(sql("shipping", "SELECT count(*) FROM quadrille.audit WHERE act = 'discard'"),
              std::to_string(per_customer_));
    act({"saga", "cancel", "--field", "account=eve", "--yes"});
    await_state_of_all("eve", "CANCELLED", per_customer_);
  }

  void expect_every_action_listed_and_audited() {
    const std::map<std::string, int> wanted{{"cancel", 2 * per_customer_},
                                            {"discard", per_customer_},
                                            {"postpone", 3 * per_customer_},
                                            {"record", 2},
                                            {"retry", 3 * per_customer_},
                                            {"retry-edited", 1},
                                            {"pause", 1},
                                            {"limit", 1}};
    std::map<std::string, int> listed;
    for (const auto& row : csv({"saga", "actions", "--by", "ada"})) {
      EXPECT_EQ(row.at(2), "false") << "a typed name is not verified";
      ++listed[row.at(3).substr(0, row.at(3).find(':'))];
    }
    for (const auto& [action, number] : wanted) {
      int audited = 0;
      for (const auto& name : participants_)
        audited += std::stoi(sql(name,
                                 "SELECT count(*) FROM quadrille.audit WHERE who = 'ada' AND "
                                 "split_part(act, ':', 1) = '" +
                                     action + "'"));
      EXPECT_GE(audited, number) << action;  // one that has timed out was repeated
      EXPECT_EQ(listed[action], audited) << action;
    }
  }

  void expect_exact_ledger() {
    EXPECT_EQ(bank_.ledger(), expected_);
    std::map<std::string, int> paid;
    std::map<std::string, int> sold;
    for (const auto& [order, amounts] : bank_.ledger())
      if (const auto sum = std::accumulate(amounts.begin(), amounts.end(), 0); sum != 0) paid[order] = sum;
    const auto rows = csv({"saga", "list"});
    EXPECT_EQ(rows.size(), expected_.size() + static_cast<std::size_t>(wrongly_refused_));
    for (const auto& row : rows)
      if (row.at(3) == "COMPLETED") sold[row.at(2)] += std::stoi(row.back());
    EXPECT_EQ(sold, paid);
    EXPECT_EQ(sql("order", "SELECT count(*) FROM orders WHERE status = 'shipped'"), std::to_string(paid.size()));
    EXPECT_EQ(count({{"state", "RUNNING"}, {"state", "COMPENSATING"}, {"state", "STUCK"}}), 0);
    await_output({"calls", "list"}, "[]");
    await_output({"parked", "list"}, "[]");
  }

  void expect_actions_refused_without_a_token() const {
    httplib::Client client("http://" + system_.http("tracker"));
    client.set_read_timeout(60);
    for (const auto* action : {"pause", "resume", "postpone", "record", "resolve"}) {
      const nlohmann::json body{{"act", action}, {"who", "mallory"}, {"why", "no token"}};
      const auto answer = client.Post("/api/acts", body.dump(), "application/json");
      EXPECT_EQ(answer ? answer->status : 0, 401) << action;
    }
  }

  /// The login `tracker` may ask questions, so a participant must take no action on the subject for those.
  void expect_actions_refused_to_a_reader() {
    const auto reader = system_.nats_url("tracker");
    const auto broker = jetstream::connect({.url = reader, .client_name = "tracker"});
    for (const std::string action : {"limit_step", "postpone", "record_result", "close_saga"}) {
      control::v1::Ask ask;
      ASSERT_TRUE(
          google::protobuf::TextFormat::ParseFromString("who: 'mallory' why: 'may only read' " + action + " {}", &ask));
      control::v1::Answer answer;
      const auto answers =
          broker->ask(control_subject("shipping"), ask.SerializeAsString(), 1, std::chrono::seconds(60));
      ASSERT_TRUE(answer.ParseFromString(answers.at(0)));
      EXPECT_THAT(answer.failure().text(), HasSubstr("this is an operator action")) << action;
    }
    const auto refused = command({"step", "pause", "shipping.Ship", "--why", "may only read", "--nats-url", reader});
    EXPECT_EQ(refused.exit_code, 2) << refused.output;
    EXPECT_EQ(sql("shipping", "SELECT count(*) FROM quadrille.audit"), "0");
  }

  LedgerBank::Ledger expected_;
};

TEST_F(OperatorIncidents, EndWithAnExactLedger) {
  expect_actions_refused_without_a_token();
  expect_actions_refused_to_a_reader();
  ASSERT_NO_FATAL_FAILURE(start_wrongly_refused_orders_again());
  correct_a_message();
  record_work_done_by_hand();
  pause_shipping();
  retry_what_a_release_has_parked();
  outlast_the_timeout();
  ASSERT_NO_FATAL_FAILURE(cancel_exactly_the_orders_that_were_shown());
  resume_shipping_and_discard_the_pianos();
  expect_every_action_listed_and_audited();
  expect_exact_ledger();
}

}  // namespace
}  // namespace quadrille
