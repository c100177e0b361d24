#include "quadrille/history.hpp"
#include "replay/casefile/case_events.hpp"
#include "replay/description.hpp"
#include "replay/states.hpp"
#include "runtime/control/state_fields.hpp"
#include "runtime/control/state_query.hpp"
#include "shop/shipping/v1/shipping.steps.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/timestamp.pb.h>

#include <set>

namespace quadrille::state_test {
namespace {

using ::shop::shipping::v1::ShipmentBooked;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Pair;

template <class State>
struct Carrier final : ::shop::shipping::v1::steps::ShippingWith<State> {
  ::shop::shipping::v1::BookOutcome book(const ::shop::payment::v1::PaymentCaptured&, Step&, const State&) override {
    return {};
  }
};

struct Opaque {
  int count = 0;
  void apply(const ShipmentBooked&) { ++count; }
};

struct Codes {
  std::vector<std::string> codes;
  void apply(const ShipmentBooked& event) {
    if (event.tracking_code() == "bad") throw std::runtime_error("a bad code");
    codes.push_back(event.tracking_code());
  }
  void describe(Fields& fields) const { fields.add("codes", codes); }
};

struct Stored {
  google::protobuf::Struct message;
  void apply(const ShipmentBooked& event) { (*message.mutable_fields())[event.tracking_code()].set_bool_value(true); }
  [[nodiscard]] google::protobuf::Struct snapshot() const { return message; }
  void restore(const google::protobuf::Struct& stored) { message = stored; }
};

struct Dated {
  google::protobuf::Timestamp at;
  void apply(const ShipmentBooked&) { at.set_seconds(at.seconds() + 60); }
  void describe(Fields& fields) const { fields.add("at", at); }
};

std::vector<Event> bookings(const std::vector<std::string>& codes) {
  std::vector<Event> events;
  for (const auto& code : codes) {
    ShipmentBooked booked;
    booked.set_order_id("o");
    booked.set_tracking_code(code);
    auto& event = events.emplace_back();
    event.version = events.size();
    event.id = std::to_string(event.version);
    event.type = booked.GetTypeName();
    event.source = "shipping";
    event.saga_id = "s";
    event.stream = {"shipment", "o"};
    event.recorded_at += std::chrono::seconds(event.version);
    event.payload = booked.SerializeAsString();
  }
  return events;
}

/// The state before and after the last booking.
template <class State>
control::v1::StateChange last_change(const std::vector<std::string>& codes, std::uint32_t max_bytes = 0) {
  Carrier<State> carrier;
  control::v1::StateQuery query;
  query.set_key("o");
  query.set_max_bytes(max_bytes);
  query.add_span()->set_before(codes.size() - 1);
  query.mutable_span(0)->set_after(codes.size());
  return runtime::read_states(runtime::Part(carrier), bookings(codes), query).state(0);
}

std::vector<std::string> rows_of(const control::v1::StateChange& change) {
  std::vector<std::string> rows;
  for (const auto& field : change.field()) rows.push_back(field.path() + " " + field.before() + ">" + field.after());
  return rows;
}

TEST(RealState, NeedsNoCodeForTheDefaultStateOrAProtobufState) {
  EXPECT_THAT(rows_of(last_change<EventHistory<ShipmentBooked>>({"a", "b"})),
              ElementsAre("ShipmentBooked.count 1>2", R"(ShipmentBooked.last.order_id "o">"o")",
                          R"(ShipmentBooked.last.tracking_code "a">"b")"));
  EXPECT_THAT(rows_of(last_change<Stored>({"b", "a"})),
              ElementsAre("fields[a].bool_value >true", "fields[b].bool_value true>true"));
}

TEST(RealState, ShowsATimestampAsOneField) {
  EXPECT_THAT(rows_of(last_change<Dated>({"a"})), ElementsAre("at 1970-01-01T00:00:00Z>1970-01-01T00:01:00Z"));
}

TEST(RealState, SaysWhyItIsNotAvailable) {
  EXPECT_THAT(last_change<Opaque>({"a"}).unavailable(), HasSubstr("add `void describe(quadrille::Fields&) const`"));
  EXPECT_THAT(last_change<Codes>({"a", "bad", "c"}).unavailable(), HasSubstr("applying version 2"));
  EXPECT_THAT(last_change<Codes>(std::vector<std::string>(50'002, "a")).unavailable(), HasSubstr("more than 50000"));
}

TEST(RealState, KeepsTheChangeOfALargeState) {
  std::vector<std::string> codes(5'000, "a");
  codes.back() = std::string(100'000, 'z');
  const auto change = last_change<Codes>(codes, 2'000);
  EXPECT_LT(change.ByteSizeLong(), 4'000U);
  EXPECT_THAT(rows_of(change).back(), testing::AllOf(HasSubstr("codes[4999] >"), HasSubstr("100000 bytes")));
  EXPECT_GT(change.omitted(), 4'000U);
  EXPECT_EQ(change.omitted_changed(), 0U);
  EXPECT_TRUE(last_change<Codes>(std::vector<std::string>(20'002, "a")).cut());
}

struct Assorted {
  enum class Colour { red, green };
  void apply(const ShipmentBooked&) {}
  void describe(Fields& fields) const {
    fields.add("by", std::map<Colour, Codes>{{Colour::green, {{"x"}}}}).add("odd", static_cast<Colour>(7));
    fields.add("none", std::optional<int>())
        .add("set", std::set<double>())
        .add("wait", std::chrono::milliseconds(1500));
  }
};

TEST(RealState, ListsTheUsualTypes) {
  EXPECT_THAT(runtime::fields_of(AggregateOf<Assorted, ShipmentBooked>()).value_or(runtime::StateFields()).fields,
              ElementsAre(Pair("by[green].codes[0]", "\"x\""), Pair("odd", "7"), Pair("none", "null"),
                          Pair("set", "[]"), Pair("wait", "1.5 s")));
}

TEST(RealState, IsCollectedPageByPageAndNamesAnOlderParticipant) {
  Carrier<Codes> carrier;
  const runtime::Part part(carrier);
  const auto events = bookings({"a", "b", "c"});
  const auto last_state = [&](const replay::AskParticipant& ask) {
    casefile::v1::Case one;
    one.mutable_header()->set_saga_id("s");
    for (const auto& event : events) *one.add_event() = casefile::to_recorded(event);
    replay::add_states(one, part.model(), ask);
    const auto& pool = *google::protobuf::DescriptorPool::generated_pool();
    EXPECT_EQ(replay::describe_saga(one, pool, part.model(), {})["steps"][2]["state"], nullptr);
    return replay::describe_saga(one, pool, part.model(), {.personal = true})["steps"][2]["state"].dump();
  };
  EXPECT_THAT(last_state([&](const std::string&, const control::v1::HistoryQuery& query) {
                control::v1::HistoryPage page;
                *page.add_state() = runtime::read_states(part, events, query.states()).state(0);
                return page;
              }),
              HasSubstr(R"({"path":"codes[2]","before":null,"after":"\"c\""})"));
  EXPECT_THAT(last_state([](const std::string&, const control::v1::HistoryQuery&) -> control::v1::HistoryPage {
                throw Error(Disposition::retry, "no instance answers");
              }),
              HasSubstr("no instance answers"));
}

}  // namespace
}  // namespace quadrille::state_test
