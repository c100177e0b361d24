// What a participant that was taken over can do to the tracker, with the rights the broker gives it: nothing to others.
#include "core/envelope.hpp"
#include "jetstream/jetstream_broker.hpp"
#include "local_servers/embedded/nats_server.hpp"
#include "local_servers/embedded/probe.hpp"
#include "quadrille/v1/supervision_events.pb.h"
#include "support/shop_traffic.hpp"
#include "support/temporary_database.hpp"
#include "tracker/projection/contract_watch.hpp"
#include "tracker/projection/fold.hpp"
#include "tracker/store/list.hpp"
#include "tracker/store/schema.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/util/time_util.h>
#include <gtest/gtest.h>

namespace quadrille::tracker {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

class Hostile : public ::testing::Test {
 protected:
  Hostile() : pool_(settings_.database), broker_(jetstream::connect({.url = server_.url(), .client_name = "tester"})) {
    broker_->ensure({});
    generation_ = prepare(pool_);
  }
  void publish(const Message& message) {
    ASSERT_EQ(broker_->publish(std::span(&message, 1)).front(), Published::stored);
  }
  void say(const v1::Registration& registration) {
    const auto key = registration.participant() + "." + registration.fingerprint();
    publish({bucket_subject(Topology{}.registry, key),
             {{"Nats-Msg-Id", std::to_string(++said_)}},
             registration.SerializeAsString()});
  }

  embedded::TemporaryFolder folder_;
  const embedded::NatsServer server_{{.folder = folder_.path()}};
  support::TemporaryDatabase database_;
  const EngineSettings settings_{.nats = {.url = server_.url(), .client_name = "tracker"},
                                 .database = {.url = database_.owner_url(), .application_name = "tracker"}};
  postgres::Pool pool_;
  std::unique_ptr<Broker> broker_;
  int generation_ = 0;
  int said_ = 0;
  const telemetry::Log log_{"tracker", telemetry::Level::warn, telemetry::Format::text};
};

TEST_F(Hostile, AContractThatIsBrokenOrFromTheFutureKeepsNobodyFromBeingTold) {
  for (const auto* participant : {"order", "payment", "inventory"}) say(support::shop_registration(participant));
  auto broken = support::shop_registration("shipping", "broken");
  broken.mutable_contract()->mutable_file()->rbegin()->add_dependency("nowhere.proto");
  auto future = support::shop_registration("shipping", "future");
  for (auto* one : {&broken, &future}) {
    *one->mutable_renewed_at() = google::protobuf::util::TimeUtil::SecondsToTimestamp(253'000'000'000);  // 9987
    say(*one);
  }
  say(support::shop_registration("shipping", "honest"));
  for (const auto* when : {"at once", "after a restart"}) {
    Choreographies choreographies;
    ContractWatch watch(settings_.nats, pool_, choreographies, log_);
    EXPECT_TRUE(embedded::await(
        [&] {
          static_cast<void>(watch.look());
          const auto told = choreographies.newest();
          return told && told->fingerprints.size() == 4 && told->fingerprints.at("shipping") == "honest";
        },
        std::chrono::seconds(20)))
        << when;
  }
  Choreographies stored;
  load_contracts(pool_, stored);
  EXPECT_EQ(stored.newest()->fingerprints.at("shipping"), "honest");
}

TEST_F(Hostile, ARegistryThatWasRecreatedIsReadFromItsStart) {
  for (const auto* participant : {"order", "payment", "inventory"}) say(support::shop_registration(participant));
  Choreographies choreographies;
  ContractWatch watch(settings_.nats, pool_, choreographies, log_);
  const auto learns = [&](std::size_t participants) {
    return embedded::await(
        [&] {
          static_cast<void>(watch.look());
          return choreographies.newest_fingerprints().size() == participants;
        },
        std::chrono::seconds(20));
  };
  ASSERT_TRUE(learns(3));
  ASSERT_EQ(broker_->ask("$JS.API.STREAM.DELETE.KV_" + Topology{}.registry, "", 1, std::chrono::seconds(60)).size(),
            1U);
  broker_->ensure({});
  say(support::shop_registration("shipping"));
  EXPECT_TRUE(learns(4));
}

TEST_F(Hostile, AnEventThatCameByAnothersSubjectEndsNoSagaAndShowsNothingUnderAnotherName) {
  Choreographies choreographies;
  for (const auto* participant : {"order", "payment", "inventory", "shipping"})
    ASSERT_TRUE(choreographies.learn(support::shop_registration(participant)));
  support::ShopTraffic traffic;
  const int placed = traffic.say("order", "OrderPlaced", -1);
  traffic.say("order", "OrderConfirmed", placed);
  auto forged = traffic.events.back();
  forged.subject = "evt.3.shipping.shipment.OrderConfirmed";
  auto stuck = forged;
  stuck.id = "stuck";
  stuck.type = v1::StepStuck::descriptor()->full_name();
  stuck.stream = {"supervision", "order-1"};
  stuck.subject = "evt.3.shipping.order.StepStuck";
  traffic.events.pop_back();
  traffic.say("shipping", "ShipmentBooked", placed);
  auto under_its_id = traffic.events.back();
  under_its_id.id = traffic.events.front().id;
  auto message = to_message(under_its_id);
  message.headers["Nats-Msg-Id"] = "another";
  publish(to_message(traffic.events.front()));
  publish(to_message(stuck));
  publish(to_message(forged));
  publish(message);

  const auto now = forged.recorded_at;
  const auto tables = std::make_shared<Tables>(settings_.database, generation_);
  Fold fold(settings_, tables, choreographies, nullptr);
  ASSERT_TRUE(embedded::await(
      [&] {
        static_cast<void>(fold.step(std::chrono::milliseconds(100), now));
        return fold.position().sequence == 4;
      },
      std::chrono::seconds(20)));
  EXPECT_EQ(list(tables->pool(), {.states = {State::running}}).rows.size(), 1U);
  const auto known = tables->load({"s1"});
  const auto& events = known.at("s1").trail.events();
  ASSERT_EQ(events.size(), 1U);
  EXPECT_EQ(events.front().sequence, 1U) << "its payload is looked up there";
  EXPECT_THAT(fold.passed_over(), AllOf(HasSubstr("skipped 2 events"), HasSubstr("arrived on " + forged.subject)));
  EXPECT_EQ(fold.passed_over(), "");
}

}  // namespace
}  // namespace quadrille::tracker
