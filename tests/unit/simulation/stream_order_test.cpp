// What a participant does with a stream that lacks its first version, or that holds the events of two sagas.
#include "core/envelope.hpp"
#include "hotel.steps.hpp"
#include "quadrille/testing/message.hpp"
#include "testing/world.hpp"

#include <gmock/gmock.h>

namespace stream_order {
namespace {

using namespace std::chrono_literals;
using quadrille::testing::message;
using quadrille::testing::Role;

struct Rooms : hotel::steps::Rooms {
  hotel::Blocked block(const hotel::Added& added, Step&) override {
    if (is_closed) throw quadrille::RetryAfter(30s, "closed");
    blocked.push_back(added.room());
    return {};
  }
  bool is_closed = false;
  std::vector<std::string> blocked;
};

/// The desk has recorded Opened, Added and Dropped, and the test publishes them.
class StreamOrder : public ::testing::Test {
 protected:
  StreamOrder() {
    world_.add(desk_role_);
    world_.add(rooms_role_);
    world_.command(message<hotel::OpenBooking>("id: '1'"));
    world_.command(message<hotel::AddRoom>("id: '1' room: 'attic'"));
    world_.command(message<hotel::DropRoom>("id: '1' room: 'attic'"));
    events_ = world_.recorded();
    std::ranges::sort(events_, {}, &quadrille::Event::version);
  }
  void publish(const quadrille::Event& event) {
    const auto sent = quadrille::to_message(event);
    EXPECT_EQ(world_.broker().publish(std::span(&sent, 1)).at(0), quadrille::Published::stored);
    world_.settle();
  }

  struct : hotel::steps::Desk {
  } desk_;
  Rooms rooms_;
  Role desk_role_{desk_};
  Role rooms_role_{rooms_};
  quadrille::testing::World world_{{.relays = false}};
  std::vector<quadrille::Event> events_;
};

TEST_F(StreamOrder, AParticipantThatStartsFromTheBeginningJoinsNoStreamHalfway) {
  publish(events_.at(1));
  world_.advance(5min);
  EXPECT_THAT(rooms_.blocked, ::testing::IsEmpty());
  const auto pending = world_.actor("rooms").store.begin()->pending().find_waiting("rooms", events_.at(1).id);
  EXPECT_EQ(pending.value_or(quadrille::WaitingMessage{}).state, quadrille::Waiting::parked);
}

TEST_F(StreamOrder, TheCompensationOfAnotherSagaSkipsNoStep) {
  rooms_.is_closed = true;
  events_.at(2).saga_id = "another";
  for (const auto& event : events_) publish(event);
  rooms_.is_closed = false;
  world_.advance(5min);
  EXPECT_THAT(rooms_.blocked, ::testing::ElementsAre("attic"));
}

}  // namespace
}  // namespace stream_order
