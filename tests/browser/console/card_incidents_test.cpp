// Incidents of the card example, in which the console and the commands must neither mislead nor cost money.
#include "card_console.hpp"
#include "console_user.hpp"

#include <fstream>
#include <mutex>

namespace quadrille {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

/// Applies the first charge of each order, answers it with 500, and refuses the resend.
class ForgetfulBank {
 public:
  ForgetfulBank() {
    server_.Post("/charges", [this](const httplib::Request& request, httplib::Response& response) {
      const auto body = nlohmann::json::parse(request.body);
      const std::scoped_lock lock(mutex_);
      const bool is_resend = !keys_.insert(request.get_header_value("Idempotency-Key")).second;
      auto& charges = charges_[body.at("order")];
      if (!is_resend) charges.push_back(body.at("amount"));
      response.status = is_resend ? 400 : charges.size() == 1 ? 500 : 200;
      response.set_content(response.status == 200 ? paid("ch_second") : "{}", "application/json");
    });
    url_ = "http://127.0.0.1:" + std::to_string(server_.bind_to_any_port("127.0.0.1"));
    serving_ = std::jthread([this](const std::stop_token& stopping) {
      const std::stop_callback stop(stopping, [this] { server_.stop(); });
      server_.listen_after_bind();
    });
    EXPECT_TRUE(embedded::await([this] { return server_.is_running(); }, std::chrono::seconds(60)));
  }

  static std::string paid(const std::string& id) { return nlohmann::json{{"id", id}, {"status", "succeeded"}}.dump(); }
  [[nodiscard]] const std::string& url() const { return url_; }
  [[nodiscard]] std::vector<int> charges_of(const std::string& order) {
    const std::scoped_lock lock(mutex_);
    return charges_[order];
  }

 private:
  std::mutex mutex_;
  std::set<std::string> keys_;
  std::map<std::string, std::vector<int>> charges_;
  std::string url_;
  httplib::Server server_;
  std::jthread serving_;
};

class CardIncident : public CardConsole {
 protected:
  void open_console() {
    token_ = match(content(log_), R"(#/start\?token=(\S+))");
    user_.opens(console_ + "/#/overview?token=" + token_);
    user_.sees("#token", "Token: set");
  }
  [[nodiscard]] nlohmann::json get(const std::string& path) const {
    httplib::Client client(console_);
    client.set_read_timeout(60);
    client.set_bearer_token_auth(token_);
    const auto answer = client.Get(path);
    if (!answer || answer->status != 200) throw std::runtime_error(path + ": " + (answer ? answer->body : "no answer"));
    return nlohmann::json::parse(answer->body);
  }
  /// Returns the saga's id.
  std::string await_state(const std::string& key, const std::string& state) {
    nlohmann::json rows;
    const auto is_listed = [&] {
      return !(rows = get("/api/sagas?exact=" + key + "&state=" + state)["sagas"]).empty();
    };
    if (!embedded::await(is_listed, patience, pause)) throw std::runtime_error(key + " is not " + state);
    return rows[0]["saga_id"];
  }
  void open_saga(const std::string& key, const std::string& state) {
    browser_.go("#/saga/" + await_state(key, state));
    user_.sees(".head h1", key);
  }
  Answer command(std::vector<std::string> words) {
    words.insert(words.begin(), binaries() / "quadrille");
    const embedded::TemporaryFolder own;
    const auto code = embedded::ChildProcess({.arguments = words, .output = own.path() / "out", .directory = project_})
                          .wait(patience);
    return {code.value_or(-1), content(own.path() / "out")};
  }
  void in_payments_database(const std::string& statement) {
    pqxx::connection payment(variable("PAYMENT_DATABASE") +
                             " user=postgres password=" + content(project_ / ".dev/postgres/password"));
    pqxx::nontransaction(payment).exec(statement);
  }
  void choose_finding(const std::string& value) { browser_.click(ConsoleUser::select("dialog [value=" + value + "]")); }

  ConsoleUser user_{browser_};
  std::string token_;
};

TEST_F(CardIncident, SettlingACallNeverChargesTwiceUnnoticed) {
  ForgetfulBank bank;
  ASSERT_NO_FATAL_FAILURE(start({"--set", "payment.bank-url=" + bank.url()}));
  browser_.resize(390, 800, false);
  open_console();
  place("17", 1200);
  open_saga("17", "STUCK");
  const auto saga = await_state("17", "STUCK");
  const std::string key = get("/api/calls?saga=" + saga)["calls"].at(0).at("key");

  user_.clicks(".incident", "Settle call");
  user_.fills_signature();
  browser_.press("Enter");
  EXPECT_EQ(user_.count("dialog.act [name=finding]:checked"), 0);
  EXPECT_EQ(user_.count("dialog.act [name=finding]:invalid"), 3);
  EXPECT_EQ(browser_.evaluate("((one) => one.scrollWidth <= one.clientWidth)(document.querySelector('dialog'))"), true);
  screenshot("settle-narrow");
  const nlohmann::json bare{
      {"act", "settle_call"}, {"participant", "payment"}, {"key", key}, {"who", "ada"}, {"why", "an old page"}};
  const auto refusal = httplib::Client(console_).Post("/api/acts", {{"Authorization", "Bearer " + token_}}, bare.dump(),
                                                      "application/json");
  EXPECT_THAT(refusal ? refusal->body : "", HasSubstr("needs either answer, or dismiss"));
  user_.fills("dialog [name=answer]", "ch_3");
  user_.clicks("dialog.act", "Settle call");
  user_.sees("dialog.act .bad", "the answer is not JSON");

  // A colleague settles the call, and the dialog is stale.
  await_output({"calls", "settle", key, "--answer", ForgetfulBank::paid("ch_3"), "--why", "the bank has it"},
               "answered: ");
  await_state("17", "COMPLETED");
  user_.fills("dialog [name=answer]", "");
  choose_finding("not_applied");
  user_.clicks("dialog.act", "Settle call");
  user_.sees("dialog.act .bad", "no longer unknown");
  choose_finding("reversed");
  user_.clicks("dialog.act", "Settle call");
  user_.sees("dialog.act .bad", "it cannot be dismissed");
  EXPECT_THAT(command({"calls", "settle", key, "--dismiss", "--why", "never arrived"}).output,
              HasSubstr("cannot be dismissed"));
  EXPECT_THAT(bank.charges_of("17"), ElementsAre(1200));

  // A corrected amount replaces a charge that the bank has applied.
  browser_.resize(1280, 800, false);
  place("18", 1200);
  await_state("18", "STUCK");
  browser_.go("#/parked");
  user_.clicks("main article", "Retry edited");
  user_.fills("dialog textarea", R"({"cents": 1100})");
  user_.confirms("Retry with this payload");
  user_.sees("#report", "18, failed: parked again");
  user_.clicks("main article", "Settle call");
  user_.fills("dialog [name=answer]", ForgetfulBank::paid("ch_4"));
  user_.confirms("Settle call");
  open_saga("18", "COMPLETED");
  EXPECT_THAT(bank.charges_of("18"), ElementsAre(1200, 1100));
  user_.sees(".debt", "no step has recorded it");
  user_.sees("#alarm", "1 outside call has to be checked");
  screenshot("debt");
  await_output({"saga", "show", "18", "--format", "table"}, "has been applied, but no step has recorded it");
  user_.clicks("[data-key=calls]", "Settle");
  choose_finding("reversed");
  user_.confirms("Settle call");
  user_.await("!document.querySelector('.debt')");
}

TEST_F(CardIncident, ThePageShowsWhatHasHappened) {
  ASSERT_NO_FATAL_FAILURE(start({"--set", "order.timeout=Expire=2h", "--set", "payment.max-attempts=2"}));
  browser_.resize(1280, 800, false);
  open_console();
  in_payments_database("ALTER TABLE payments ADD CHECK (order_id <> 'kept' OR NOT refunded)");
  place("lamp", 20000, "lamp");
  await_output({"saga", "show", "lamp", "--format", "table"}, "Waits for the webhook");
  post("BANK_URL", "/charges/ch_1/pay", nlohmann::json::object());
  await_state("lamp", "CANCELLED");
  post("BANK_URL", "/charges/ch_1/fail-refund", nlohmann::json::object());
  open_saga("lamp", "STUCK");
  user_.sees(".timeline li:last-child", "stuck");
  EXPECT_EQ(user_.count(".timeline [data-step='payment.FinishCharge']"), 2) << user_.text(".timeline");
  EXPECT_THAT(user_.text(".timeline [data-step='payment.FinishCharge']"),
              Not(testing::AnyOf(HasSubstr("stuck"), HasSubstr("failed"))));
  browser_.go("#/parked");
  user_.sees("main article a", "lamp");

  place("at-once", 900);
  const auto paid = await_state("at-once", "COMPLETED");
  const auto are_webhooks_delivered = [&] {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(project_ / ".dev/providers"))
      if (entry.path().filename() == "bank.json")
        return nlohmann::json::parse(content(entry.path()))["webhooks"].empty();
    return false;
  };
  ASSERT_TRUE(embedded::await(are_webhooks_delivered, patience, pause));
  for (const auto steps = get("/api/steps/" + paid + "?personal=1")["steps"]; const auto& step : steps)
    EXPECT_TRUE(step["step"] == "Charge" || step.dump().find("INSERT INTO payments") == std::string::npos) << step;
  open_saga("at-once", "COMPLETED");
  user_.sees(".inspector h2", "order.Complete");
  user_.await("document.querySelector('.path .visited[data-node=COMPLETED]')");

  place("watched", 20000);
  open_saga("watched", "RUNNING");
  user_.await("/order.Expire in (119 min|[12] h)$/.test(document.querySelector('.timers').textContent)");
  place("pending", 20000);
  await_output({"saga", "show", "pending", "--format", "table"}, "Waits for the webhook");
  browser_.go("#/flow/purchase");
  user_.sees("[data-node='payment.FinishCharge']", "1 STUCK, 2 waiting");
  browser_.evaluate(
      "document.querySelector('[data-node=\"payment.FinishCharge\"]').dispatchEvent(new MouseEvent('click', {bubbles: "
      "true}))");
  user_.sees(".found", "3 sagas");
  open_saga("watched", "RUNNING");
  post("BANK_URL", "/charges/ch_3/pay", nlohmann::json::object());
  user_.sees(".inspector h2", "order.Complete");
  user_.await("document.querySelector('.path .visited[data-node=COMPLETED]')");

  place("kept", 900, "lamp");
  open_saga("kept", "STUCK");
  user_.sees(".acts", "Cannot discard: payment.Refund is retried until it succeeds");
  EXPECT_THAT(user_.text(".incident"), Not(HasSubstr("Discard")));
  browser_.go("#/parked");
  user_.sees("article[aria-label*=' kept ']", "Retry");
  EXPECT_THAT(user_.text("article[aria-label*=' kept ']"), Not(HasSubstr("Discard")));
  EXPECT_THAT(command({"saga", "discard", "kept", "--why", "refunded by hand"}).output,
              HasSubstr("quadrille saga resolve --event"));
}

TEST_F(CardIncident, AStepIsPausedWhileItsOrdersArePostponedAndShippedByHand) {
  ASSERT_NO_FATAL_FAILURE(start());
  browser_.resize(390, 800, false);
  open_console();
  const auto choose = [&](const std::string& name, const std::string& text) {
    const auto select = ConsoleUser::select("dialog.act [name=" + name + "]");
    user_.await(select + "?.matches(':invalid')");  // nothing is chosen beforehand
    browser_.evaluate("[..." + select + ".options].find((one) => one.text === '" + text + "').selected = true");
    EXPECT_EQ(browser_.evaluate("((one) => one.scrollWidth <= one.clientWidth)(document.querySelector('dialog'))"),
              true);
  };
  for (const auto* key : {"1", "2"}) place(key, 20000);
  browser_.go("#/participants");
  user_.sees("[data-key=order]", "2 open");
  user_.clicks("[data-key=shipping]", "Pause a step…");
  user_.sees("dialog.act", "order has 2 timers, and the first falls due in");
  choose("step", "Ship");
  user_.confirms("Pause");
  user_.sees("[data-key=shipping]", "Ship is paused by ada");
  user_.sees("#alarm", "shipping.Ship is paused");
  screenshot("paused");
  ASSERT_TRUE(
      embedded::await([&] { return get("/api/count?step=payment.FinishCharge")["count"] == 2; }, patience, pause));
  for (const std::string charge : {"ch_1", "ch_2"})
    post("BANK_URL", "/charges/" + charge + "/pay", nlohmann::json::object());
  for (const auto* key : {"1", "2"}) await_output({"where", key}, "ada has paused step Ship");
  ASSERT_TRUE(embedded::await([&] { return get("/api/count?step=shipping.Ship")["count"] == 2; }, patience, pause));

  browser_.go("#/sagas?step=shipping.Ship");
  user_.clicks("main", "Postpone matching…");
  user_.fills("dialog.act [name=hours]", "3");
  user_.confirms("Postpone 2 sagas");
  user_.sees("#report", "Postpone 2 sagas: 2 done.");
  EXPECT_LE(browser_.evaluate("document.documentElement.scrollWidth"), 390);
  browser_.resize(1280, 800, false);
  open_saga("1", "RUNNING");
  user_.await("/order.Expire in [23] h$/.test(document.querySelector('.timers').textContent)");
  user_.clicks(".acts", "Postpone");
  user_.fills("dialog.act [name=hours]", "6");
  user_.confirms("Postpone 1 saga");
  user_.await("/order.Expire in [56] h$/.test(document.querySelector('.timers').textContent)");

  user_.clicks(".acts", "Record result");
  choose("result", "shipping.Ship: ParcelShipped");
  screenshot("record");
  user_.fills("dialog.act [name=payload]", R"({"carrier": "bike"})");
  user_.confirms("Record result");
  user_.sees("dialog.act .bad", "carrier");
  user_.fills("dialog.act [name=payload]", "");
  user_.clicks("dialog.act", "Record result");
  user_.sees(".standing", "COMPLETED");
  await_state("2", "RUNNING");

  browser_.go("#/participants");
  user_.clicks("[data-key=shipping]", "Resume…");
  user_.fills("dialog.act [name=rate]", "5/s");
  user_.confirms("Resume");
  user_.sees("[data-key=shipping]", "Ship is limited to 5/s by ada");
  await_state("2", "COMPLETED");
  user_.clicks("[data-key=shipping]", "Resume…");
  user_.confirms("Resume");
  user_.await("!document.querySelector('[data-key=shipping]').textContent.includes('limited')");
  browser_.go("#/actions?who=ada");
  for (const auto* action : {"pause", "postpone:Expire", "record:ParcelShipped", "limit:rate=5/s"})
    user_.sees("main tbody", action);
}

TEST_F(CardIncident, ACustomersOrdersAreFoundExportedAndCancelled) {
  ASSERT_NO_FATAL_FAILURE(start());
  open_console();
  for (const auto* key : {"b-1", "b-2", "=1+1"}) place(key, 20000, "pen", "bob");
  place("b-3", 900, "pen", "bob");
  place("c-1", 20000, "pen", "bobby");
  const auto shipped = await_state("b-3", "COMPLETED");
  ASSERT_TRUE(
      embedded::await([&] { return get("/api/count?step=payment.FinishCharge")["count"] == 4; }, patience, pause));

  user_.searches("bob");
  user_.sees(".found", "4 sagas");
  user_.searches(shipped.substr(0, 30));  // replaces the text before it
  user_.sees(".found", "1 saga");
  user_.sees(".body", "b-3");
  const std::string trace = get("/api/sagas/" + await_state("c-1", "RUNNING"))["trace_id"];
  user_.searches(trace);
  user_.await(
      "document.querySelector('.body')?.textContent.includes('c-1') && document.querySelectorAll('.body .row').length "
      "=== 1");

  const auto csv = command({"saga", "list", "--field", "account=bob", "--format", "csv"}).output;
  EXPECT_THAT(
      csv, AllOf(HasSubstr("stuck_error,account,cents\r\n"), HasSubstr(",'=1+1,RUNNING,"), HasSubstr(",bob,900\r\n")));
  EXPECT_EQ(std::ranges::count(csv, '\r'), 5);
  EXPECT_EQ(get("/api/count?field=account=bob&field=account=bobby&field=cents=20000")["count"], 4);
  EXPECT_THAT(command({"saga", "list", "--field", "acount=bob"}).output, HasSubstr("use account or cents"));
  EXPECT_THAT(command({"saga", "cancel", "--key", "", "--why", "an unset variable"}).output,
              HasSubstr("the value is empty"));
  EXPECT_THAT(command({"saga", "cancel", "--why", "no selection"}).output, HasSubstr("name the sagas"));

  EXPECT_THAT(command({"saga", "cancel", "--field", "account=bob", "--dry-run"}).output,
              HasSubstr("3 to cancel, 1 skipped"));
  const auto keys = folder_.path() / "keys.txt";
  std::ofstream(keys) << "order_id\r\nb-1\r\n";
  const std::vector<std::string> by_file{"saga",          "cancel", "--keys-file", keys,   "--why",
                                         "a stolen card", "--who",  "42",          "--yes"};
  EXPECT_THAT(command(by_file).output, HasSubstr("no saga has the key or id 'order_id'"));
  EXPECT_TRUE(get("/api/actions")["actions"].empty());
  std::ofstream(keys) << "\xEF\xBB\xBF" << "b-1 \r\n\r\n" << await_state("b-1", "RUNNING");
  EXPECT_THAT(command(by_file).output, testing::ContainsRegex("\n1 (done|pending)\n"));
  await_state("b-1", "CANCELLED");
  const std::vector<std::string> by_field{"saga", "cancel", "--field",       "account=bob", "--rate",
                                          "50",   "--why",  "a stolen card", "--yes"};
  const auto first = command(by_field);
  EXPECT_EQ(first.exit_code, 0);
  EXPECT_THAT(first.output, HasSubstr("\n2 skipped, "));
  ASSERT_TRUE(embedded::await([&] { return get("/api/count?state=CANCELLED")["count"] == 3; }, patience, pause));
  EXPECT_THAT(command(by_field).output, HasSubstr("\n4 skipped\n"));
  await_state("c-1", "RUNNING");

  ASSERT_TRUE(embedded::await([&] { return get("/api/actions")["actions"].size() == 3; }, patience, pause));
  // The spaces keep a key apart from the hexadecimal groups of a saga's id.
  EXPECT_THAT(
      command({"saga", "actions", "--by", "42", "--format", "table"}).output,
      AllOf(testing::ContainsRegex("42 +unverified +cancel +Expire +b-1 .* a stolen card"), Not(HasSubstr(" b-2 "))));
  browser_.go("#/actions?who=42");
  user_.sees("main tbody", "42 unverifiedcancelb-1a stolen card");
}

}  // namespace
}  // namespace quadrille
