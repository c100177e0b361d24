// What the patience of a conducted saga leads to, with the built programs: who is told, and how a person continues it.
#include "conducted_fixture.hpp"
#include "support/places.hpp"
#include "support/program.hpp"
#include "support/prometheus.hpp"

#include <gmock/gmock.h>

#include <fstream>
#include <set>
#include <sstream>

namespace orchestrated {
namespace {

using quadrille::embedded::await;
using quadrille::embedded::ChildProcess;
using std::chrono::seconds;
using ::testing::HasSubstr;
using Json = nlohmann::json;

constexpr seconds long_enough{90};  // beside other tests

class Patience : public ConductedFixture {
 protected:
  explicit Patience(const std::string& conductor = "hasty-checkout")
      : ConductedFixture({.conductor = conductor, .max_attempts = 5, .with_tracker = true}) {}
  void SetUp() override {
    system_.start_all();
    system_.await_all_ready();
  }
  static Json get(const std::string& host, const std::string& path) {
    httplib::Client client("http://" + host);
    client.set_read_timeout(60);
    const auto answer = client.Get(path);
    return answer && answer->status == 200 ? Json::parse(answer->body) : Json::object();
  }
  /// What the tracker lists of the only saga.
  [[nodiscard]] Json saga() const {
    const auto list = get(system_.http("tracker"), "/api/sagas");
    return list.contains("sagas") && !list["sagas"].empty() ? list["sagas"][0] : Json::object();
  }
  [[nodiscard]] std::string state() const { return saga().value("state", ""); }

  using Answer = quadrille::Answer;
  [[nodiscard]] Answer tool(std::vector<std::string> arguments, const std::string& program = "quadrille") const {
    arguments.insert(arguments.begin(), (quadrille::binaries() / program).string());
    return quadrille::run(std::move(arguments));
  }
  [[nodiscard]] Answer act(const std::string& name, const std::string& saga_id) const {
    return tool({"saga", name, saga_id, "--why", "ticket 41", "--who", "ada", "--tracker",
                 "http://" + system_.http("tracker"), "--token-file", (folder_.path() / "tracker-token").string()});
  }
};

/// With the shop's own time limits of a quarter of an hour.
class Patient : public Patience {
 protected:
  Patient() : Patience("orchestrated-checkout") {}
};

TEST_F(Patient, SagaIsCancelledByAPersonWhileItWaits) {
  system_.process("shelf").stop();
  ASSERT_TRUE(place({.id = "order-1"}));
  ASSERT_TRUE(await([&] { return saga().value("waiting", Json::array()).dump().find("Reserve") != std::string::npos; },
                    long_enough))
      << saga().dump();
  Answer cancelled;
  // Not before the tracker knows the contracts of all who take part.
  EXPECT_TRUE(await(
      [&] {
        cancelled = act("cancel", saga()["saga_id"]);
        return cancelled.exit_code == 0;
      },
      long_enough))
      << cancelled.output;
  EXPECT_TRUE(await([&] { return state() == "COMPENSATING"; }, long_enough)) << saga().dump();
  system_.start("shelf");
  EXPECT_TRUE(await([&] { return state() == "CANCELLED"; }, long_enough)) << saga().dump();
  EXPECT_EQ(number("till", "SELECT held FROM quadrille.quantities"), 0);
  EXPECT_EQ(number("shelf", "SELECT held FROM quadrille.quantities"), 0);
}

TEST_F(Patience, SpentAfterThePivotIsAlertedAndAPersonContinuesTheSaga) {
  const quadrille::support::Prometheus prometheus(folder_.path() / "prometheus",
                                                  {system_.http("tracker"), system_.http("checkout")});
  suspend_early_time_limits();
  sql("parcels",
      "CREATE FUNCTION public.strike() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE EXCEPTION 'the carrier is on "
      "strike'; END $$; CREATE TRIGGER strike BEFORE INSERT ON quadrille.events FOR EACH ROW WHEN (NEW.type LIKE "
      "'%.ParcelBooked') EXECUTE FUNCTION public.strike()");
  ASSERT_TRUE(place({.id = "order-1"}));
  const auto stuck = [&] {
    std::set<std::string> steps;
    for (const auto& one : saga().value("stuck", Json::array())) steps.insert(one["step"]);
    return steps;
  };
  // The carrier's participant has given the message up, and the conductor is out of patience.
  ASSERT_TRUE(await(
      [&] {
        return stuck() == std::set<std::string>{"checkout.Book", "parcels.Book"};
      },
      long_enough))
      << saga().dump();
  EXPECT_EQ(state(), "STUCK");
  const std::string id = saga()["saga_id"];
  EXPECT_TRUE(prometheus.await_firing("SagaStuck{orchestrated_checkout}"));
  EXPECT_TRUE(prometheus.await_firing("StepStuck{checkout}"));
  EXPECT_EQ(events("checkout", ends), 0) << "it has ended, with no parcel";

  sql("parcels", "DROP TRIGGER strike ON quadrille.events");
  const auto retried = act("retry", id);
  EXPECT_EQ(retried.exit_code, 0) << retried.output;
  EXPECT_TRUE(await([&] { return state() == "COMPLETED"; }, long_enough)) << saga().dump();
  EXPECT_EQ(events("checkout", "type LIKE '%.CheckoutCompleted'"), 1);
  EXPECT_EQ(events("parcels", "type LIKE '%.ParcelBooked'"), 1);
  EXPECT_TRUE(prometheus.await_silence());
}

TEST_F(Patience, OfACompensationIsToldAndItIsTriedUntilItSucceeds) {
  constexpr int failures = 50;
  suspend_early_time_limits();
  sql("till",
      "CREATE SEQUENCE public.tries; GRANT USAGE ON SEQUENCE public.tries TO PUBLIC;"
      "CREATE FUNCTION public.fail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF nextval('public.tries') <= " +
          std::to_string(failures) +
          " THEN RAISE EXCEPTION 'the bank is away'; END IF; RETURN NEW; END $$; CREATE TRIGGER fail BEFORE INSERT ON "
          "quadrille.events FOR EACH ROW WHEN (NEW.type LIKE '%.PaymentVoided') EXECUTE FUNCTION public.fail()");
  ASSERT_TRUE(place({.id = "order-1", .item = "nothing"}));
  EXPECT_TRUE(await([&] { return state() == "STUCK"; }, long_enough)) << saga().dump();
  EXPECT_TRUE(await(
      [&] {
        hurry("till");  // the hours between two tries
        return state() == "CANCELLED";
      },
      long_enough))
      << number("till", "SELECT last_value FROM public.tries") << " tries; " << saga().dump();
  EXPECT_EQ(number("till", "SELECT last_value FROM public.tries"), failures + 1);
  EXPECT_EQ(events("till", "type LIKE '%.PaymentVoided'"), 1);
  EXPECT_EQ(number("till", "SELECT held FROM quadrille.quantities"), 0);
}

/// What is there for choreographed sagas is there for these.
class Tools : public Patient {
 protected:
  /// Runs a tool, or a participant's program, and expects that it finds nothing wrong.
  std::string run(std::vector<std::string> arguments, const std::string& program = "quadrille") const {
    const auto answer = tool(std::move(arguments), program);
    EXPECT_EQ(answer.exit_code, 0) << answer.output;
    return answer.output;
  }
};

TEST_F(Tools, TellConductedSagasAndRunThemAgain) {
  insist({{.id = "sold"}, {.id = "none", .item = "nothing"}});
  ASSERT_TRUE(await([&] { return events("checkout", ends) == 2; }, long_enough));
  ASSERT_TRUE(await([&] { return number("checkout", "SELECT count(*) FROM quadrille.outbox") == 0; }, long_enough));
  const std::vector<std::string> nats{"--nats-url", system_.nats_url("operator")};
  const auto with_nats = [&](std::vector<std::string> arguments) {
    arguments.insert(arguments.end(), nats.begin(), nats.end());
    return arguments;
  };
  const auto conform = run(with_nats({"conform", (quadrille::root() / "tests/contracts/orchestrated").string()}));
  EXPECT_THAT(conform, HasSubstr("fitness 1.000"));
  EXPECT_THAT(conform, HasSubstr("1 completed"));
  std::string metrics;
  const auto counts = [&](const char* line) {
    if (const auto answer = httplib::Client("http://" + system_.http("checkout")).Get("/metrics"))
      metrics = answer->body;
    return metrics.find(line) != std::string::npos;
  };
  for (const auto* line :
       {"saga_started_total{participant=\"checkout\",saga=\"orchestrated_checkout\"} 2",
        "saga_finished_total{participant=\"checkout\",saga=\"orchestrated_checkout\",state=\"completed\"} 1",
        "saga_finished_total{participant=\"checkout\",saga=\"orchestrated_checkout\",state=\"cancelled\"} 1"})
    EXPECT_TRUE(await([&] { return counts(line); }, long_enough)) << line << " is not in\n" << metrics;
  for (const std::string key : {"sold", "none"}) {
    const std::string saga =
        query("checkout", "SELECT saga_id FROM quadrille.events WHERE key = '" + key + "'")[0][0].c_str();
    EXPECT_THAT(run(with_nats({"replay", "--saga", saga})), HasSubstr("AuthorizePayment"));
    Answer shown;
    const auto shows_end = [&] {
      shown = tool({"saga", "show", saga, "--tracker", "http://" + system_.http("tracker")});
      return shown.exit_code == 0 && shown.output.find(key == "sold" ? "COMPLETED" : "CANCELLED") != std::string::npos;
    };
    EXPECT_TRUE(await(shows_end, long_enough)) << shown.output;
    const auto file = (folder_.path() / (key + ".case")).string();
    run(with_nats({"case", "export", "--saga", saga, "--output", file}));
    for (const auto* program :
         {"orchestrated-checkout", "orchestrated-till", "orchestrated-shelf", "orchestrated-parcels"})
      run({"case", "run", file}, program);
  }
}

}  // namespace
}  // namespace orchestrated
