// What the broker in memory offers beyond its port. Other tests prove nothing if its faults do not work.
#include "memory/memory_broker.hpp"

#include "testing/virtual_clock.hpp"

#include <gtest/gtest.h>

namespace quadrille {
namespace {

TEST(BrokerInMemory, FiltersSubjectsAndCausesTheFaultsThatItIsAskedFor) {
  const testing::VirtualClock clock;
  memory::MemoryBroker broker(clock);
  broker.ensure({.consumers = {{.name = "some", .filter = "evt.*.a.>"}}});
  broker.lose_answers(1);
  std::vector<Message> messages;
  for (const auto* subject : {"evt.1.a.x", "evt.1.b.x", "evt.12.a.x.y", "evt.1.a.", "evt.1.2.a.x", "evt.3.a.z"})
    messages.push_back({subject, {{"Nats-Msg-Id", subject}}, ""});
  const auto answers = broker.publish(messages);
  EXPECT_EQ(answers.at(0), Published::unknown);
  EXPECT_EQ(answers.at(1), Published::stored);

  const auto receiver = broker.receiver();
  receiver->listen({"some"});
  std::vector<Delivery> last;
  const auto received = [&] {
    std::string text;
    for (const auto& one : last = receiver->receive(9, {}))
      text += std::to_string(one.sequence) + "#" + std::to_string(one.attempt) + " ";
    return text;
  };
  EXPECT_EQ(received(), "1#1 3#1 6#1 ");
  broker.lose_acks(2);
  receiver->ack(last);
  EXPECT_EQ(received(), "");
  broker.redeliver_in_reverse();
  EXPECT_EQ(received(), "3#2 1#2 ");
  receiver->ack(last);
  EXPECT_FALSE(broker.next_redelivery());
  broker.repeat_all("some");
  EXPECT_EQ(received().size(), 12U);
}

}  // namespace
}  // namespace quadrille
