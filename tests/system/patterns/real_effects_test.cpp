// The property test of effects on real servers, with SQL, HTTP and the transactions of callers.
#include "jetstream/jetstream_broker.hpp"
#include "jetstream/server_api.hpp"
#include "local_servers/embedded/nats_server.hpp"
#include "local_servers/embedded/probe.hpp"
#include "postgres/postgres_store.hpp"
#include "quadrille/pqxx.hpp"
#include "quadrille/runtime.hpp"
#include "quadrille/v1/options.pb.h"
#include "support/campaign.hpp"
#include "support/patterns/random_effects.hpp"
#include "support/temporary_database.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/util/json_util.h>
#include <httplib.h>

#include <random>

namespace patterns {
namespace {

using namespace quadrille;
using namespace std::chrono_literals;

class RealStage final : public Stage {
 public:
  explicit RealStage(std::uint32_t seed) : random_(seed) {
    static_cast<void>(api_.answer({"$JS.API.STREAM.CREATE.EXT", {}, R"({"name": "EXT", "subjects": ["ext.>"]})"}));
  }

  std::chrono::seconds timeout() const override { return 2s; }
  void add(Participant& participant, const contract::Participant& declared,
           google::protobuf::MessageFactory& factory) override {
    auto& service = services_[declared.name];
    const int port = embedded::free_port();
    const std::multimap<std::string, std::string> settings{{"nats-url", nats_.url()},
                                                           {"database-url", service.database.service_url()},
                                                           {"http", "127.0.0.1:" + std::to_string(port)},
                                                           {"instance", std::to_string(service.versions.size())},
                                                           {"start-timeout", "10m"},
                                                           {"lease-time", "2s"},
                                                           {"first-retry", "20ms"},
                                                           {"max-attempts", "100"},
                                                           {"log-level", "error"}};
    service.versions.push_back(
        {std::make_unique<Runtime>(participant, settings, routes(participant, declared, factory)), port});
    service.versions.back().runtime->start();
  }
  void clear() override {
    for (auto& [name, service] : services_) service.versions.clear();
  }

  Answer send(const Command& command, int version) override {
    auto& service = services_.at(command.participant);
    auto& instance = service.versions.at(version);
    if (command.via == Via::submit) return submit(service, *instance.runtime, command);
    std::string body;
    EXPECT_TRUE(google::protobuf::util::MessageToJsonString(*command.message, &body).ok());
    httplib::Client client("127.0.0.1", instance.port);
    client.set_read_timeout(100);
    const auto answer = client.Post((command.via == Via::notice ? "/hook/" : "/") + command.step,
                                    {{"Idempotency-Key", command.idempotency_key}}, body, "application/json");
    if (answer && answer->status < 300) return Answer::accepted;
    return !answer || (answer->status != 404 && answer->has_header("Retry-After")) ? Answer::send_again
                                                                                   : Answer::refused;
  }

  bool pass() override {
    std::this_thread::sleep_for(300ms);
    if (auto* runtime = std::exchange(stopped_, nullptr)) runtime->start();
    if (commit_must_fail_.exchange(false))
      pqxx::nontransaction(server_).exec(
          "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'tester' AND xact_start IS NOT NULL");
    return ++rounds_ < 150 * embedded::slowness;
  }
  void interrupt(const std::string& participant, int version) override {
    stopped_ = services_.at(participant).versions.at(version).runtime.get();
    stopped_->stop();
  }
  void fail_a_commit() override { commit_must_fail_ = true; }
  void retire(const std::string& participant) override {
    auto* runtime = services_.at(participant).versions.at(0).runtime.get();
    runtime->stop();
    if (stopped_ == runtime) stopped_ = nullptr;
  }

  void write(Step& step, const std::string& path) override {
    step.query<>("INSERT INTO public.runs VALUES ($1)", path);
    step.keep_changes();
  }
  std::int64_t rows(const std::string& participant, const std::string& path) override {
    const auto count = store(participant).begin()->sql("SELECT count(*) FROM public.runs WHERE path = $1", {&path, 1});
    return std::stoll(count.at(0).at(0).value_or(""));
  }
  Store& store(const std::string& participant) override { return *services_.at(participant).store; }
  std::vector<std::string> published(const std::string& subject) override {
    std::vector<std::string> bodies;
    jetstream::read_stream(login_, "EXT", subject,
                           [&](const Delivery& delivery) { bodies.push_back(delivery.message.payload); });
    return bodies;
  }
  void publish(const std::string& subject, const std::string& body) override {
    EXPECT_TRUE(api_.request({subject, {}, body}, 60s));
  }

 private:
  struct Instance {
    std::unique_ptr<Runtime> runtime;
    int port = 0;
  };
  struct Service {
    Service() {
      pqxx::connection owner(database.owner_url());
      pqxx::nontransaction(owner).exec("CREATE TABLE public.runs (path text); GRANT ALL ON public.runs TO PUBLIC");
    }
    support::TemporaryDatabase database;
    std::unique_ptr<Store> store = postgres::connect({.url = database.owner_url(), .connections = 1});
    std::vector<Instance> versions;
  };

  static Edge routes(const Participant& participant, const contract::Participant& declared,
                     google::protobuf::MessageFactory& factory) {
    Edge edge;
    for (const auto& step : declared.steps) {
      if (step.start != contract::Start::command) continue;
      edge.command<v1::Nothing>("/" + step.name, step.name);
      edge.notice<v1::Nothing>("/hook/" + step.name, step.name,
                               {.id = "header:Idempotency-Key",
                                .verify = [](const auto&) { return true; },
                                .when = {{"header:Content-Type", "application/json"}}});
    }
    // Edge takes only generated message types.
    for (const auto& route : edge.commands()) {
      const auto* prototype = factory.GetPrototype(participant.contract().FindMethodByName(route.step)->input_type());
      const_cast<Edge::CommandRoute&>(route).make = [prototype] {
        return std::unique_ptr<google::protobuf::Message>(prototype->New());
      };
    }
    for (const auto& route : edge.notices())
      const_cast<Edge::NoticeRoute&>(route).command =
          factory.GetPrototype(participant.contract().FindMethodByName(route.step)->input_type());
    return edge;
  }

  /// In a snapshot that is older than the command. The caller sometimes rolls back, and then submits again.
  Answer submit(const Service& service, Runtime& runtime, const Command& command) {
    try {
      pqxx::connection connection(service.database.service_url());
      pqxx::transaction<pqxx::isolation_level::repeatable_read> work(connection);
      work.exec("SELECT pg_sleep(0.02)");
      runtime.submit(in_transaction(work), command.step, *command.message, command.idempotency_key);
      if (random_() % 3 == 0) return Answer::send_again;
      work.commit();
      return Answer::accepted;
    } catch (const CommandRefused& refused) {
      return refused.disposition() == Disposition::retry ? Answer::send_again : Answer::refused;
    } catch (const std::exception&) {
      return Answer::send_again;
    }
  }

  std::mt19937 random_;
  embedded::TemporaryFolder folder_;
  embedded::NatsServer nats_{{.folder = folder_.path()}};
  const jetstream::JetStreamSettings login_{.url = nats_.url(), .client_name = "partner"};
  jetstream::ServerApi api_{login_};
  pqxx::connection server_{support::postgres().conninfo("postgres")};
  std::map<std::string, Service> services_;
  Runtime* stopped_ = nullptr;
  std::atomic<bool> commit_must_fail_ = false;
  int rounds_ = 0;
};

TEST(RealEffects, HappenOnceAndAreReversedInCancelledSagas) {
  std::set<std::string> features;
  for (std::uint32_t seed = 3; seed <= campaign_size(5U, 30U); ++seed) {
    RealStage stage(seed);
    auto run = run_effects(stage, seed);
    EXPECT_THAT(run.violations, ::testing::IsEmpty()) << "seed " << seed << run.outline;
    features.merge(run.features);
  }
  EXPECT_THAT(features, ::testing::IsSupersetOf({"Begin", "Poke", "submit"}));
}

}  // namespace
}  // namespace patterns
