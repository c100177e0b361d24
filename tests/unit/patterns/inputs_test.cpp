#include "contract/external.hpp"
#include "contract/protobuf_compat.hpp"
#include "core/scope.hpp"
#include "core/trace_context.hpp"
#include "runtime/commands/command_request.hpp"
#include "support/patterns/make.hpp"
#include "support/patterns/retail/steps.hpp"

#include <gmock/gmock.h>

#include <random>

namespace patterns {
namespace {

using namespace quadrille;
using namespace std::chrono_literals;
using ::testing::HasSubstr;

std::string mutated(std::string text, std::mt19937& random) {
  for (auto edits = 1 + random() % 3; edits > 0 && !text.empty(); --edits) {
    const auto piece = random() % 4 == 0 ? std::string(1, static_cast<char>(random()))
                                         : text.substr(random() % text.size(), random() % 6);
    text.replace(random() % text.size(), random() % 4, piece);
  }
  return text;
}

contract::EventType bought_type() {
  return contract::read_participant(retail::Billing().contract()).model.events.at("retail.Bought");
}

TEST(Scopes, SurviveAFullTracestateAndAnyDamage) {
  Scope scope;
  scope.set_rounds("tries", 2);
  scope.enter_item("a", {3, 10});
  const auto parent = next_traceparent("");
  EXPECT_EQ(Scope::of(next_traceparent(scope.into(parent + " big=" + std::string(505, 'x')))).key_suffix(),
            scope.key_suffix());
  const auto text = scope.into(parent + " vendor=1");
  EXPECT_EQ(Scope().into(text), parent + " vendor=1");
  std::mt19937 random(1);
  for (int i = 0; i < 5000; ++i) {
    const auto read = Scope::of(mutated(text, random));
    ASSERT_EQ(Scope::of(read.into(parent)).into(parent), read.into(parent));
  }
}

TEST(Scopes, RepetitionsOfACommandChangeKeysButNotTheRound) {
  Scope released;  // as older instances write it
  released.set_rounds("bills", 2);
  released.enter_item("a", {1, 2});
  released.set_rounds("command bills.Receive", 5);
  auto scope = released;
  scope.set_repetitions("bills.Receive", 5);
  const auto parent = next_traceparent("");
  EXPECT_EQ(scope.into(parent), released.into(parent) + ":c");
  scope = Scope::of(scope.into(parent));
  EXPECT_EQ(scope.key_suffix(), released.key_suffix());
  EXPECT_EQ(scope.rounds(), 2U);
  Scope joined;
  joined.merge_rounds(scope);
  EXPECT_EQ(joined.rounds(), 2U);
  scope.set_rounds("bills", 0);
  EXPECT_EQ(scope.rounds(), 0U);
}

TEST(PreferHeader, FollowsRfc7240) {
  const std::map<std::string, int> cases{{"wait=5", 5},
                                         {"respond-async, WAIT = \"7\"; x=1", 7},
                                         {"wait=1, wait=9", 1},
                                         {"wait=99999999999999999999", 30},
                                         {"x=\"a\\\", wait=3\"", 0},
                                         {"x; wait=3", 0},
                                         {"wait=-1", 0},
                                         {"wait=", 0},
                                         {"", 0}};
  std::mt19937 random(1);
  for (const auto& [header, seconds] : cases) {
    EXPECT_EQ(runtime::preferred_wait(header).count(), seconds) << header;
    for (int i = 0; i < 500; ++i) ASSERT_LE(runtime::preferred_wait(mutated(header, random)), 30s);
  }
}

TEST(ExternalMessages, RoundTripInEachFormatAndDamageIsAnError) {
  auto type = bought_type();
  const auto event = make<retail::Bought>("order_id: 'o' cents: 9007199254740993");
  std::mt19937 random(1);
  for (const auto* format :
       {"", "id: 'meta.id' type: 'meta.type' data: 'a.b'", "protobuf: true id: 'header:X-Id' type: 'header:X-Type'"}) {
    type.format = make<v1::Format>(format);
    const auto message = contract::encode_external(type, "7", event);
    retail::Bought read;
    EXPECT_EQ(contract::decode_external(type, message, read), "7");
    EXPECT_EQ(read.DebugString(), event.DebugString());
    const quadrille::contract::SilentProtobufLog silence;
    for (int i = 0; i < 1000; ++i) try {
        static_cast<void>(contract::decode_external(
            type, {message.subject, message.headers, mutated(message.payload, random)}, read));
      } catch (const Error& error) {
        ASSERT_EQ(error.disposition(), Disposition::park);
      }
  }
}

TEST(ExternalMessages, AMarkerOfTheServerIsNoEvent) {
  auto type = bought_type();
  type.format = make<v1::Format>("protobuf: true");
  retail::Bought read;
  EXPECT_TRUE(contract::decode_external(type, {"store.events", {{"Nats-Msg-Id", "7"}}, ""}, read));
  EXPECT_FALSE(contract::decode_external(type, {"store.events", {{"Nats-Marker-Reason", "MaxAge"}}, ""}, read));
}

TEST(ExternalMessages, TheKeyOfARejectedMessageIsStillRead) {
  retail::Bought read;
  const std::string body = R"({"type": "basket.bought", "data": {"orderId": 4, "cents": 7.5}})";
  EXPECT_TRUE(contract::decode_external_keys(bought_type(), {"store.events", {}, body}, read));
  EXPECT_EQ(read.order_id(), "4");
  for (const auto* other : {"[1]", "{", R"({"type": "other", "data": {}})"})
    EXPECT_FALSE(contract::decode_external_keys(bought_type(), {"store.events", {}, other}, read));
}

TEST(ExternalMessages, SubjectTokensCarryFieldsAndStayTokens) {
  auto type = bought_type();
  type.format = {};
  type.subject = "store.{order_id}.{Event}";
  retail::Bought read;
  EXPECT_FALSE(contract::decode_external(type, {"store.o1.Other", {}, "{}"}, read));
  EXPECT_TRUE(contract::decode_external(type, {"store.o1.Bought", {}, "{}"}, read));
  EXPECT_EQ(read.order_id(), "o1");
  read.set_order_id("a.>");
  EXPECT_THAT([&] { return contract::encode_external(type, "1", read).subject; },
              ::testing::ThrowsMessage<Error>(HasSubstr("cannot be a subject token")));
}

}  // namespace
}  // namespace patterns
