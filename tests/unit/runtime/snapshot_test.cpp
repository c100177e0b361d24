// States that can be stored, and aggregates that are kept in memory: what a step decides on is the same with them and
// without, and a long stream is not read from its beginning each time.
#include "memory/memory_store.hpp"
#include "runtime/records/step_recorder.hpp"
#include "runtime/work/unit_of_work.hpp"
#include "shop/payment/v1/payment.steps.hpp"

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/wrappers.pb.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

namespace quadrille {
namespace {

namespace pay = ::shop::payment::v1;
using runtime::KnownAggregates;

/// How many lapses there were in all, and how many events it took to know that.
template <int revision>
struct Lapses {
  static constexpr int snapshot_revision = revision;
  std::uint64_t all = 0;
  std::uint64_t read = 0;

  template <class Event>
  void apply(const Event&) {
    ++all;
    ++read;
  }
  [[nodiscard]] google::protobuf::UInt64Value snapshot() const {
    google::protobuf::UInt64Value stored;
    stored.set_value(all);
    return stored;
  }
  void restore(const google::protobuf::UInt64Value& stored) { all = stored.value(); }
};

template <class State>
class Lapsing final : public pay::steps::PaymentWith<State> {
 public:
  pay::AuthorizeOutcome authorize(const ::shop::order::v1::OrderPlaced&, Step&, const State&) override { return {}; }
  pay::LapseOutcome lapse(const v1::Timer&, Step&, const State& state) override {
    seen = state;
    pay::LapseOutcome outcome;
    outcome.mutable_lapsed();
    return outcome;
  }
  pay::VoidOutcome void_(const ::shop::inventory::v1::StockRefused&, Step&, const State&) override { return {}; }
  pay::CaptureOutcome capture(const ::shop::inventory::v1::StockReserved&, Step&, const State&) override { return {}; }

  State seen;  ///< by the last step
};

class Snapshots : public ::testing::Test {
 protected:
  /// Runs the step that often, each time as a transaction of its own.
  template <class State>
  State lapse(Lapsing<State>& participant, int times, KnownAggregates* known = nullptr) {
    const runtime::Part part(participant);
    for (int i = 0; i < times; ++i) {
      const auto transaction = store_.begin();
      runtime::UnitOfWork unit(part, *transaction, {}, clock_.now());
      if (known != nullptr) {
        const auto rest = unit.recall({"a"}, *known);
        unit.fold(rest, transaction->events().load_rest(rest, part.snapshot_shape()));
      }
      unit.run(part.step("Lapse"), v1::Timer(), {"a", "saga", "cause", 0, ""});
      last_run_ = *unit.tally().runs.back();
      unit.flush_last();
      transaction->commit();
      if (known != nullptr)
        for (auto& [key, aggregate] : unit.take_aggregates()) known->put(key, std::move(aggregate));
    }
    return participant.seen;
  }

  runtime::RecordedRun last_run_;
  SystemClock clock_;
  memory::MemoryStore store_{clock_};
};

TEST_F(Snapshots, SpareALongStreamItsBeginning) {
  Lapsing<Lapses<1>> participant;
  EXPECT_EQ(lapse(participant, 100).read, 99U);
  EXPECT_EQ(last_run_.record.snapshot_version(), 0U);
  const auto last = lapse(participant, 103);
  EXPECT_EQ(last.all, 202U);
  EXPECT_EQ(last.read, 2U);
  EXPECT_EQ(last_run_.record.version(), 202U);
  EXPECT_EQ(last_run_.record.snapshot_version(), 200U);
}

TEST_F(Snapshots, OfAnAggregateInMemoryAreAsRare) {
  KnownAggregates known(1);
  Lapsing<Lapses<1>> participant;
  lapse(participant, 105, &known);
  EXPECT_EQ(lapse(participant, 1).read, 5U);
}

TEST_F(Snapshots, TheRecordOfARunHasItsDuration) {
  using std::chrono::system_clock;
  struct Slow {
    void apply(const google::protobuf::Message&) {
      for (const auto end = system_clock::now() + std::chrono::microseconds(50); system_clock::now() < end;) ++turns;
    }
    int turns = 0;
  };
  Lapsing<Slow> participant;
  lapse(participant, 1);
  const auto duration = std::chrono::floor<std::chrono::microseconds>(last_run_.ended - last_run_.began).count();
  EXPECT_GE(duration, 50);
  EXPECT_EQ(last_run_.record.duration_us(), static_cast<std::uint64_t>(duration));
}

TEST_F(Snapshots, OfAnotherShapeAreNotUsedAndMadeAnew) {
  Lapsing<Lapses<1>> before;
  lapse(before, 300);
  Lapsing<Lapses<2>> now;
  const auto first = lapse(now, 1);
  EXPECT_EQ(first.all, 300U);
  EXPECT_EQ(first.read, 300U) << "all of it, once";
  EXPECT_LE(lapse(now, 1).read, 1U);
}

TEST_F(Snapshots, DependOnEachTypeThatTheirMessageUses) {
  using namespace google::protobuf;
  struct Nested {
    [[nodiscard]] ListValue snapshot() const { return values; }
    void restore(const ListValue& stored) { values = stored; }
    ListValue values;
  };
  const auto shape = AggregateOf<Nested>().shape();
  for (const auto& part :
       {Value::descriptor()->DebugString(), Struct::descriptor()->DebugString(), NullValue_descriptor()->DebugString()})
    EXPECT_NE(shape.find(part), std::string::npos) << part;
  EXPECT_EQ(AggregateOf<Lapses<1>>().shape(), UInt64Value::descriptor()->DebugString() + "1")
      << "as in earlier releases";
}

TEST_F(Snapshots, AreNothingThatAStateHasToHave) {
  struct Plain {
    std::uint64_t read = 0;
    void apply(const google::protobuf::Message&) { ++read; }
  };
  Lapsing<Plain> participant;
  EXPECT_EQ(runtime::Part(participant).snapshot_shape(), "");
  EXPECT_EQ(lapse(participant, 150).read, 149U);
}

TEST_F(Snapshots, AggregatesInMemoryReadOnlyWhatOthersHaveAdded) {
  KnownAggregates known(10);
  Lapsing<Lapses<1>> ours;
  lapse(ours, 50, &known);
  Lapsing<Lapses<1>> others;
  lapse(others, 3);
  const auto first = lapse(ours, 1, &known);
  EXPECT_EQ(first.all, 53U);
  EXPECT_EQ(first.read, 53U) << "since it was made: fifty of its own and three of others";
  const runtime::Part part(ours);
  const auto transaction = store_.begin();
  runtime::UnitOfWork unit(part, *transaction, {}, clock_.now());
  const auto rest = unit.recall({"a"}, known);
  ASSERT_EQ(rest.size(), 1U);
  EXPECT_EQ(rest[0].after, 54U) << "nothing to read";
}

}  // namespace
}  // namespace quadrille
