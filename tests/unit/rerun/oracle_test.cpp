// The forecasts of `case what-if`, against real runs of the changed code on the same inputs.
#include "replay/casefile/case_events.hpp"
#include "replay/cases/forecast.hpp"
#include "support/test_seed.hpp"
#include "unit/rerun/generated_shops.hpp"
#include "unit/rerun/in_process.hpp"
#include "unit/rerun/stories.hpp"

namespace generated {
namespace {

namespace cases = quadrille::cases;
namespace casefile = quadrille::casefile;
using casefile::v1::Case;
using Kind = cases::Prediction::Kind;

/// What a run of a shop has left.
struct Day {
  std::vector<Input> recorded_inputs;  ///< without those that have found no saga
  std::vector<Case> sagas;             ///< as an export has them
};

class Oracle {
 public:
  explicit Oracle(Shop (*make_shop)(Surroundings&)) : shop_(make_shop(all_)) {
    for (const auto& participant : shop_.participants) {
      roles_.emplace_back(timed_.emplace_back(participant, takes_time_));
      programs_.add(*participant);
    }
  }

  /// Records three sagas, changes the code until one of their steps notices it, and checks each forecast.
  void check(std::uint64_t seed) {
    std::mt19937 random(static_cast<std::uint32_t>(seed));
    for (auto& entry : all_.code.entries) entry = draw(random, 4) % 3;
    const auto recorded = run(draw_inputs(random));
    std::vector<cases::Forecast> forecasts;
    Day real;
    while (std::ranges::none_of(forecasts, &cases::Forecast::may_have_changed)) {
      auto& entry = all_.code.entries.at(draw(random, shop_.used_entries));
      entry = (entry + 1 + draw(random, 2)) % 3;
      real = run(recorded.recorded_inputs);
      forecasts = forecast(recorded.sagas);
      for (std::size_t i = 0; i < forecasts.size(); ++i) {
        SCOPED_TRACE("seed " + std::to_string(seed) + ", saga " + forecasts[i].key + "\n" + reports_.at(i));
        compare(forecasts[i], recorded.sagas.at(i), real.sagas.at(i));
      }
    }
  }

  std::map<Kind, int> counts;  ///< of the sagas that may have changed
  std::map<std::string, int> doubts;

 private:
  std::vector<Input> draw_inputs(std::mt19937& random) const {
    std::vector<Input> inputs;
    for (int saga = 0; saga < 3; ++saga)
      for (auto one : shop_.draw_inputs(std::to_string(saga + 1), random)) {
        one.at += saga * 43s;
        inputs.push_back(std::move(one));
      }
    std::ranges::stable_sort(inputs, {}, &Input::at);
    return inputs;
  }

  Day run(const std::vector<Input>& inputs) {
    quadrille::SystemClock clock;
    quadrille::memory::MemoryStore no_tables(clock);
    patterns::RecordingWorld world(no_tables);
    takes_time_ = [&world](const std::string&, const google::protobuf::Message&, Step&) {
      world.clock().set(world.clock().now() + 1ms);
      return true;
    };
    for (auto& role : roles_) world.add(role);
    for (const auto& actor : world.actors())
      if (const auto opening = actor->store.begin(); opening->quantities().add("stock", 5)) opening->commit();
    if (!contracts_) contracts_.emplace(model_ = world.model());
    const auto start = world.clock().now();
    const auto advance_to = [&](std::chrono::seconds at) {
      world.advance(std::chrono::ceil<std::chrono::milliseconds>(start + at - world.clock().now()));
    };
    Day day;
    for (const auto& one : inputs) {
      advance_to(one.at);
      const auto refused = world.try_command(*one.command);
      if (!refused || refused->status != 404) day.recorded_inputs.push_back(one);
    }
    advance_to(1200s);
    const auto events = world.recorded();
    for (const auto& event : events)
      if (event.causation_id.empty() && (day.sagas.empty() || day.sagas.back().header().saga_id() != event.saga_id))
        day.sagas.push_back(export_saga(event.saga_id, events, world));
    return day;
  }

  static Case export_saga(const std::string& saga, const std::vector<quadrille::Event>& events,
                          patterns::RecordingWorld& world) {
    Case one;
    auto& header = *one.mutable_header();
    header.set_saga_id(saga);
    header.set_ended(quadrille::history::is_over(world.state(saga).value_or(quadrille::history::State::running)));
    for (const auto& store : world.stores)
      for (const auto& stored : store.committed().step_records)
        if (stored.saga_id == saga) header.add_step_record()->ParseFromString(stored.bytes);
    std::map<quadrille::StreamName, std::uint64_t> newest;
    for (const auto& event : events)
      if (event.saga_id == saga) newest[event.stream] = event.version;
    for (const auto& event : events)
      if (event.version <= newest[event.stream]) *one.add_event() = casefile::to_recorded(event);
    return one;
  }

  /// As `what-if` reads them from a running system.
  static std::vector<cases::SagaWithPast> sharing_their_past(const std::vector<Case>& sagas) {
    cases::StreamCache streams([&](const quadrille::StreamName& stream) {
      std::vector<quadrille::Event> events;
      for (const auto& one : sagas)
        for (auto& event : casefile::events_of(one))
          if (event.stream == stream) events.push_back(std::move(event));
      return events;
    });
    std::vector<cases::SagaWithPast> shared;
    for (const auto& one : sagas) {
      Case own;
      *own.mutable_header() = one.header();
      for (const auto& event : one.event())
        if (event.saga_id() == one.header().saga_id()) *own.add_event() = event;
      shared.push_back(cases::with_other_sagas(std::move(own), streams));
    }
    return shared;
  }

  /// The programs get the answers that the provider has given to the changed code.
  std::vector<cases::Forecast> forecast(const std::vector<Case>& sagas) {
    auto programs = programs_.programs();
    for (auto& program : programs)
      for (const auto& [call, answer] : all_.answers)
        program.answers.push_back(cases::parse_answer(call.second + "@" + call.first + "=" + std::to_string(answer)));
    cases::Forecaster forecaster(
        programs, [this](const Case&) { return contracts_ ? &*contracts_ : nullptr; }, programs_.runner());
    reports_.clear();
    for (const auto& rerun : forecaster.add(sharing_their_past(sagas))) {
      auto& text = reports_.emplace_back();
      for (const auto& [program, report] : rerun.reports) text += casefile::as_text(report);
    }
    return std::move(forecaster).finish();
  }

  /// A forecast is about the time of the saga's last recorded step.
  [[nodiscard]] std::string state_when_last_recorded(Case real, const Case& recorded) const {
    const auto horizon = cases::script_of({.saga = recorded, .reports = {}}).settings.pace().horizon();
    auto& events = *real.mutable_event();
    const auto is_later = [&](const auto& event) {
      return quadrille::to_time(event.recorded_at()) > quadrille::to_time(horizon);
    };
    events.erase(std::remove_if(events.begin(), events.end(), is_later), events.end());
    return contracts_ ? cases::ending_of(real, *contracts_) : "";
  }

  void compare(const cases::Forecast& forecast, const Case& recorded, const Case& real) {
    const auto& prediction = forecast.prediction;
    if (!forecast.may_have_changed) {
      EXPECT_EQ(prediction.recorded, state_when_last_recorded(real, recorded));
      return;
    }
    ++counts[prediction.kind];
    if (prediction.kind == Kind::cannot_tell) {
      ++doubts[prediction.reason];
    } else if (prediction.kind == Kind::step_fails) {
      EXPECT_TRUE(std::ranges::any_of(real.header().step_record(), [&](const auto& record) {
        return !record.error().empty() && record.participant() + "." + record.step() == prediction.reason;
      })) << prediction.reason;
    } else {
      EXPECT_EQ(prediction.predicted, state_when_last_recorded(real, recorded));
    }
  }

  Surroundings all_;
  const Shop shop_;
  stories::Tamper takes_time_;
  std::deque<stories::Program> timed_;
  std::deque<quadrille::testing::Role> roles_;
  cases::InProcess programs_;
  quadrille::contract::Model model_;
  std::optional<quadrille::history::Declared> contracts_;
  std::vector<std::string> reports_;  ///< of each saga, for a failure's message
};

TEST(Forecast, NamesAStepThatStaysParkedAfterItsSagaIsCancelled) {
  Oracle oracle(sale::shop);
  oracle.check(7254);
  EXPECT_GT(oracle.counts[Kind::step_fails], 0);
}

/// QUADRILLE_DESIGNS=N tries more seeds.
TEST(Forecast, IsNeverWrongAndMostlyDecided) {
  const char* wanted = std::getenv("QUADRILLE_DESIGNS");  // NOLINT(concurrency-mt-unsafe)
  const auto seeds = wanted == nullptr ? 15U : std::stoul(wanted);
  std::array oracles{Oracle(sale::shop), Oracle(rental::shop), Oracle(cart::shop)};
  const auto first = quadrille::test_seed(1);
  for (auto seed = first; seed < first + seeds; ++seed) oracles.at(seed % oracles.size()).check(seed);
  int all = 0;
  int unknown = 0;
  std::string reasons;
  for (auto& oracle : oracles) {
    EXPECT_GT(oracle.counts[Kind::other_ending], 0);
    unknown += oracle.counts[Kind::cannot_tell];
    for (const auto& [kind, count] : oracle.counts) all += count;
    for (const auto& [reason, count] : oracle.doubts) reasons += std::to_string(count) + " " + reason + "\n";
  }
  std::cout << all - unknown << " of " << all << " changed sagas are decided. The others:\n" << reasons;
  EXPECT_LE(unknown * 5, all);
}

}  // namespace
}  // namespace generated
