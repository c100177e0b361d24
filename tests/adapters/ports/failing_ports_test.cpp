// Whole participants with their threads, on PostgreSQL and NATS, while each kind of transaction and broker call fails
// once. The threads decide which message a fault hits, so the tests expect only what holds for every such order.
#include "adapters/ports/failing_ports.hpp"

#include "adapters/servers/helpers.hpp"
#include "hire.steps.hpp"
#include "jetstream/jetstream_broker.hpp"
#include "local_servers/embedded/nats_server.hpp"
#include "postgres/postgres_store.hpp"
#include "runtime/outbox/polling_source.hpp"
#include "runtime/service/service.hpp"
#include "runtime/service/store_clock.hpp"
#include "support/patterns/retail/steps.hpp"
#include "support/temporary_database.hpp"

#include <httplib.h>
#include <nlohmann/json.hpp>

namespace failing_ports {
namespace {

using namespace std::chrono_literals;
using Fault = quadrille::FaultsInTurn::Fault;
using nlohmann::json;
using quadrille::Step;

class OnFailingPorts : public ::testing::Test, public quadrille::runtime::Stopper {
 protected:
  static constexpr int connections = 7;

  OnFailingPorts() {
    settings_.instance = "test";
    settings_.http = "127.0.0.1:0";
    settings_.database_connections = connections;
    settings_.lease_time = 2s * quadrille::embedded::slowness;
    settings_.batch = 3;
    settings_.first_retry = 10ms;
    settings_.max_attempts = 1000;
  }
  void TearDown() override {
    service_.reset();
    std::cout << faults_.count() << " calls have failed:\n" << faults_.history();
  }
  void stop_because(const std::string& reason) override { ADD_FAILURE() << "the participant has stopped: " << reason; }

  /// Starts or restarts the participant. Like its process, it tries again if the start fails.
  void start(quadrille::Participant& participant) {
    service_.reset();
    part_.emplace(participant);
    while (!service_) try {
        service_.emplace(*part_, edge_, *store_, source_, *broker_, clock_, log_, instruments_, *this, settings_);
      } catch (const quadrille::Error& error) {
        if (error.disposition() != quadrille::Disposition::retry) throw;
      }
  }
  /// Like a client or a provider, it repeats the request until it is accepted.
  void post(const std::string& path, const json& body) {
    const httplib::Headers headers{{"Idempotency-Key", std::to_string(++requests_)}, {"Prefer", "wait=0"}};
    const auto is_accepted = [&] {
      httplib::Client client("127.0.0.1", service_->http_port());
      client.set_read_timeout(120);
      const auto response = client.Post(path, headers, body.dump(), "application/json");
      if (!response) throw std::runtime_error(httplib::to_string(response.error()));
      if (response->status == 503 || response->status == 409) return false;
      EXPECT_LT(response->status, 300) << path << " " << body << ": " << response->body;
      return true;
    };
    EXPECT_TRUE(eventually(is_accepted)) << path << " " << body;
  }
  /// Runs a statement as the owner of the database, without faults. Returns its first value.
  std::string sql(const std::string& statement) {
    const auto transaction = owner_->begin();
    const auto rows = transaction->sql(statement, {});
    transaction->commit();
    return rows.empty() ? "" : rows.front().front().value_or("");
  }
  /// Waits while faults strike or events are recorded. Once neither has happened for some seconds, this wait and all
  /// later ones fail.
  bool eventually(const std::function<bool()>& condition) {
    const auto progress = [&] { return std::pair(faults_.count(), sql("SELECT count(*) FROM quadrille.events")); };
    while (!has_stalled_) {
      const auto before = progress();
      if (quadrille::embedded::await(condition, 5s)) return true;
      has_stalled_ = progress() == before;
    }
    return false;
  }
  ::testing::AssertionResult comes_to(const std::string& query, const std::string& expected) {
    std::string value;
    if (eventually([&] { return (value = sql(query)) == expected; })) return ::testing::AssertionSuccess();
    return ::testing::AssertionFailure() << query << "\ngives '" << value << "' instead of '" << expected << "'";
  }
  std::size_t messages_in(const std::string& stream, const std::string& filter) {
    std::size_t count = 0;
    quadrille::jetstream::read_stream(nats_settings_, stream, filter, [&](const quadrille::Delivery&) { ++count; });
    return count;
  }

  void expect_that_nothing_is_left() {
    for (const std::string table : {"outbox", "waiting", "attempts", "deadlines", "holds"})
      EXPECT_TRUE(comes_to("SELECT string_agg(t::text, ' ') FROM quadrille." + table + " t", ""));
    EXPECT_TRUE(comes_to("SELECT string_agg(step, ' ') FROM quadrille.calls WHERE stage <> 3", ""));
    EXPECT_TRUE(eventually([&] {
      return std::to_string(messages_in("EVT", "evt.>")) == sql("SELECT count(*) FROM quadrille.events");
    })) << "the broker does not have each event once";
    if (!service_) FAIL() << "the service is not running";
    std::vector<std::string> consumers;
    for (const auto& consumer : service_->topology().consumers) consumers.push_back(consumer.name);
    EXPECT_TRUE(eventually([&] {
      const auto reports = jetstream_->progress(consumers);
      return std::ranges::all_of(reports, [](const auto& one) { return one.pending + one.unacknowledged == 0; });
    })) << "a delivery is never acknowledged";
  }
  /// A connection that has leaked lets begin() fail.
  void expect_a_clean_stop() {
    service_.reset();
    std::vector<std::unique_ptr<quadrille::Transaction>> transactions;
    transactions.reserve(connections);
    for (int i = 0; i < connections; ++i) transactions.emplace_back(postgres_->begin())->sql("SELECT 1", {});
  }

  quadrille::embedded::TemporaryFolder folder_;
  quadrille::embedded::NatsServer nats_{{.folder = folder_.path()}};
  const quadrille::jetstream::JetStreamSettings nats_settings_{.url = nats_.url(), .client_name = "test"};
  const std::unique_ptr<quadrille::Broker> jetstream_ = quadrille::jetstream::connect(nats_settings_);
  quadrille::support::TemporaryDatabase database_;
  quadrille::FaultsInTurn faults_;
  quadrille::runtime::Settings settings_;
  quadrille::Edge edge_;

 private:
  using StorePtr = std::unique_ptr<quadrille::Store>;
  const StorePtr owner_ = quadrille::postgres::connect({.url = database_.owner_url()});
  const StorePtr postgres_ = quadrille::postgres::connect({.url = database_.service_url(), .connections = connections});
  const StorePtr store_ = failing_store(*postgres_, faults_);
  const std::unique_ptr<quadrille::Broker> broker_ = failing_broker(*jetstream_, faults_);
  quadrille::runtime::PollingSource source_{*store_};
  const quadrille::runtime::StoreClock clock_{*store_};
  quadrille::telemetry::Log log_{"test", quadrille::telemetry::Level::warn, quadrille::telemetry::Format::text};
  quadrille::telemetry::Instruments instruments_{"test"};
  std::optional<quadrille::runtime::Part> part_;
  std::optional<quadrille::runtime::Service> service_;
  int requests_ = 0;
  bool has_stalled_ = false;
};

/// The first word of a hire's id says how its saga goes.
struct Garage : hire::steps::Garage {
  ChargeResult charge(const hire::Booked& booked, Step& step) override {
    const auto& id = booked.id();
    // A write before the call keeps the step's own transaction open.
    if (id.starts_with("now") || id.starts_with("crowd")) book("charge", step);
    if (call("charge", step) == 1 && id.starts_with("unanswered")) throw std::runtime_error("not this time");
    auto pending = quadrille::from<hire::Pending, "charge_id">(booked);
    pending.set_charge_id("ch_" + id);
    if (id.starts_with("later") || id.starts_with("early") || id.starts_with("unpaid")) return pending;
    return quadrille::from<hire::Charged, "transfer">(pending);
  }
  Meaning read_charge(const hire::Notice& notice, Reader& reader) override {
    return reader.succeeded(notice.charge_id());
  }
  FinishChargeResult finish_charge(const hire::Notice& notice, Step& step) override {
    book("finish", step);
    return quadrille::from<hire::Charged, "account">(notice);
  }
  void withdraw_charge(const hire::Pending&, Step& step) override { call("withdraw", step); }
  HandResult hand(const hire::Charged&, Step& step) override {
    if (step.key().starts_with("refused")) return step.refuse<hire::Refused>("no car is left");
    step.give("handed", 1);
    return hire::Handed{};
  }
  hire::Refunded refund(const hire::Charged&, Step& step) override {
    call("refund", step);
    book("refund", step);
    return {};
  }
  void note_dispute(const hire::Dispute&, Step&) override {}

  static void book(const std::string& entry, Step& step) {
    step.query("INSERT INTO ledger VALUES ($1, $2)", step.key(), entry);
  }
  /// Returns how often a step has got this far with this request.
  int call(const std::string& verb, Step& step) {
    const auto request = verb + " " + step.key();
    step.call(verb,
              [&](const std::string& key) {
                if (step.key().starts_with("crowd")) meet_the_crowd(step.key());
                const std::scoped_lock lock(mutex);
                keys[request].insert(key);
              },
              {.keeps_keys = std::chrono::hours(6)});
    const std::scoped_lock lock(mutex);
    return ++runs[request];
  }
  /// Returns once `crowd_size` calls are in flight together.
  void meet_the_crowd(const std::string& id) {
    const auto is_complete = [&] {
      const std::scoped_lock lock(mutex);
      crowd.insert(id);
      return crowd.size() == crowd_size;
    };
    EXPECT_TRUE(quadrille::embedded::await(is_complete, 10s)) << "fewer steps run at once than before the faults";
  }

  static constexpr std::uint32_t crowd_size = 3;
  std::mutex mutex;
  std::map<std::string, std::set<std::string>> keys;  ///< by request
  std::map<std::string, int> runs;                    ///< by request
  std::set<std::string> crowd;
};

struct Story {
  std::string name;
  std::string end;
  std::string ledger;
  std::vector<std::string> calls;
};

class HiresOnFailingPorts : public OnFailingPorts, public ::testing::WithParamInterface<Fault> {
 protected:
  HiresOnFailingPorts() {
    sql("CREATE TABLE public.ledger (id text, entry text)");
    sql("GRANT ALL ON public.ledger TO quadrille_service");
    edge_.command<hire::BookCar>("/hires", "Book");
    edge_.command<hire::CancelHire>("/cancel", "RequestCancel");
    edge_.notice<hire::Notice>("/bank", "FinishCharge",
                               {.id = "charge_id", .verify = [](const auto&) { return true; }});
    // As many as may keep a transaction open, so a place of either limit that leaks is missed.
    static_assert(Garage::crowd_size == connections - 4);
    settings_.step_limits["Charge"].concurrency = Garage::crowd_size;
  }

  void play_stories(const std::string& round) {
    post("/bank", {{"charge_id", "ch_early" + round}});
    for (const auto& story : stories_) post("/hires", {{"id", story.name + round}});
    ASSERT_TRUE(records("later" + round, "Pending"));
    post("/bank", {{"charge_id", "ch_later" + round}});
    ASSERT_TRUE(records("unpaid-cancelled" + round, "Pending"));
    post("/cancel", {{"id", "unpaid-cancelled" + round}});
    ASSERT_TRUE(records("unpaid-expired" + round, "Pending"));
    sql("UPDATE quadrille.deadlines SET due_at = now() WHERE key = 'unpaid-expired" + round + "'");
  }
  void expect_ends(const std::string& round) {
    for (const auto& story : stories_) ASSERT_TRUE(records(story.name + round, story.end));
  }
  void expect_each_effect_once(const std::string& round) {
    const std::scoped_lock lock(garage_.mutex);
    for (const auto& story : stories_) {
      const auto id = story.name + round;
      EXPECT_EQ(sql("SELECT string_agg(entry, ' ') FROM public.ledger WHERE id = '" + id + "'"), story.ledger) << id;
      for (const std::string verb : {"charge", "withdraw", "refund"})
        EXPECT_EQ(std::ssize(garage_.keys[verb + " " + id]), std::ranges::count(story.calls, verb))
            << verb << " " << id;
    }
  }
  void expect_full_concurrency() {
    for (std::uint32_t i = 0; i < Garage::crowd_size; ++i) post("/hires", {{"id", "crowd" + std::to_string(i)}});
    for (std::uint32_t i = 0; i < Garage::crowd_size; ++i) EXPECT_TRUE(records("crowd" + std::to_string(i), "Handed"));
  }

  Garage garage_;

 private:
  ::testing::AssertionResult records(const std::string& id, const std::string& event) {
    return comes_to("SELECT count(*) FROM quadrille.events WHERE key = '" + id + "' AND type = 'hire." + event + "'",
                    "1");
  }

  const std::vector<Story> stories_{{"later", "Handed", "finish", {"charge"}},
                                    {"unpaid-cancelled", "Dropped", "", {"charge", "withdraw"}},
                                    {"unpaid-expired", "Dropped", "", {"charge", "withdraw"}},
                                    {"now", "Handed", "charge", {"charge"}},
                                    {"early", "Handed", "finish", {"charge"}},
                                    {"unanswered", "Handed", "", {"charge"}},
                                    {"refused", "Dropped", "refund", {"charge", "refund"}}};
};

TEST_P(HiresOnFailingPorts, NothingIsLostAndTheCapacityReturns) {
  faults_.inject({GetParam()});
  start(garage_);
  ASSERT_NO_FATAL_FAILURE(play_stories("-1"));
  start(garage_);  // with sagas in flight
  ASSERT_NO_FATAL_FAILURE(play_stories("-2"));
  ASSERT_NO_FATAL_FAILURE(play_stories("-3"));
  for (const auto* round : {"-1", "-2", "-3"}) ASSERT_NO_FATAL_FAILURE(expect_ends(round));
  faults_.inject({});
  EXPECT_GE(faults_.count(), 10U);

  expect_full_concurrency();
  expect_that_nothing_is_left();
  for (const auto* round : {"-1", "-2", "-3"}) expect_each_effect_once(round);
  EXPECT_EQ(sql("SELECT string_agg(key || ' ' || type, ', ') FROM (SELECT key, type FROM quadrille.events "
                "GROUP BY key, type HAVING count(*) > 1) AS repeated"),
            "");
  EXPECT_EQ(sql("SELECT total FROM quadrille.quantities WHERE resource = 'handed'"),
            sql("SELECT count(*) FROM quadrille.events WHERE type = 'hire.Handed'"));
  expect_a_clean_stop();
}

std::string fault_name(const ::testing::TestParamInfo<Fault>& info) {
  constexpr std::array names{"FailedStatement", "LostConnection", "LostAnswer", "Broker"};
  return names.at(static_cast<std::size_t>(info.param));
}

INSTANTIATE_TEST_SUITE_P(Each, HiresOnFailingPorts,
                         ::testing::Values(Fault::failed_statement, Fault::lost_connection, Fault::lost_answer,
                                           Fault::broker),
                         fault_name);

class BillingOnFailingPorts : public OnFailingPorts {
 protected:
  void publish(const std::string& type, int order) {
    const auto id = type + std::to_string(order);
    const json body{{"id", id}, {"type", type}, {"data", {{"order_id", std::to_string(order)}, {"cents", order}}}};
    const quadrille::Message message{"store.events", {{"Nats-Msg-Id", id}}, body.dump()};
    const auto is_stored = [&] {
      return jetstream_->publish(std::span(&message, 1))[0] == quadrille::Published::stored;
    };
    ASSERT_TRUE(eventually(is_stored));
  }
  ::testing::AssertionResult has_recorded(const std::string& event, int count) {
    return comes_to("SELECT count(*) FROM quadrille.events WHERE type = 'retail." + event + "'", std::to_string(count));
  }

  retail::Billing billing_;
};

TEST_F(BillingOnFailingPorts, EachMessageIsImportedAndExportedOnce) {
  constexpr int orders = 8;
  const auto created =
      jetstream_->ask("$JS.API.STREAM.CREATE.STORE", R"({"name":"STORE","subjects":["store.>"]})", 1, 60s);
  ASSERT_THAT(created, ::testing::ElementsAre(::testing::Not(::testing::HasSubstr("error"))));
  faults_.inject({Fault::failed_statement, Fault::lost_connection, Fault::lost_answer, Fault::broker});
  start(billing_);
  for (int order = 1; order <= orders; ++order) publish("basket.bought", order);
  ASSERT_TRUE(has_recorded("Billed", orders));
  for (int order = 1; order <= orders; ++order) publish("parcel.packed", order);
  ASSERT_TRUE(has_recorded("Closed", orders));
  faults_.inject({});
  EXPECT_GE(faults_.count(), 10U);

  expect_that_nothing_is_left();
  EXPECT_EQ(messages_in("STORE", "store.pack"), std::size_t{orders});
  EXPECT_EQ(sql("SELECT total FROM quadrille.quantities WHERE resource = 'revenue'"),
            std::to_string(orders * (orders + 1) / 2));
  expect_a_clean_stop();
}

}  // namespace
}  // namespace failing_ports
