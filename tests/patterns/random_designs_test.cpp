#include "checker/check.hpp"
#include "checker/report.hpp"
#include "contract/fingerprint.hpp"
#include "patterns/random_design.hpp"
#include "quadrille/testing/choreography.hpp"
#include "quadrille/testing/provider.hpp"
#include "runtime/steps/part.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/dynamic_message.h>

#include <random>

namespace patterns {
namespace {

using namespace quadrille;
using namespace std::chrono_literals;
using quadrille::testing::FakeProvider;
using ::testing::HasSubstr;
namespace pb = google::protobuf;

void identify(pb::Message& message, const std::string& id, const std::string& path = "") {
  const auto& type = *message.GetDescriptor();
  if (type.field_count() == 0) return;
  message.GetReflection()->SetString(&message, type.field(0), id);
  message.GetReflection()->SetString(&message, type.field(1), "all");
  message.GetReflection()->SetString(&message, type.field(2), path);
}

/// Decides at random, and keeps only the promises of its contract: holds, releases, null_safe, bound, and
/// settles for a command without `continues`.
class RandomParticipant final : public Participant {
 public:
  RandomParticipant(const pb::ServiceDescriptor& service, const contract::Participant& declared,
                    pb::MessageFactory& factory, FakeProvider* provider)
      : service_(service),
        declared_(declared),
        factory_(factory),
        provider_(provider),
        fingerprint_(contract::fingerprint(service)) {}

  const pb::ServiceDescriptor& contract() const override { return service_; }
  std::string_view fingerprint() const override { return fingerprint_; }
  std::unique_ptr<Aggregate> new_aggregate() const override { return std::make_unique<Seen>(); }

  runtime::MessagePtr handle(int index, const pb::Message& trigger, const Aggregate& aggregate, Step& step) override {
    const auto& rpc = declared_.steps.at(index);
    const auto& type = *service_.method(index)->output_type();
    runtime::MessagePtr outcome(factory_.GetPrototype(&type)->New());
    std::vector<const pb::FieldDescriptor*> fields;
    trigger.GetReflection()->ListFields(trigger, &fields);
    const auto id = rpc.triggers.empty()
                        ? step.key()
                        : runtime::string_field(trigger.GetReflection()->GetMessage(trigger, fields.at(0)), "id");
    const auto seen = [&](const std::string& event) {
      return static_cast<const Seen&>(aggregate).events.contains({id, event});
    };
    const auto preempts = [&](const contract::Step& other) {
      const bool undone = other.null_safe && (&other == &rpc || other.name == rpc.compensated_by);
      const bool answered = rpc.wait_is_inferred && (&other == &rpc || other.is_rival_of(rpc));
      return (undone || answered) && std::ranges::any_of(other.emits(), seen);
    };
    if (std::ranges::any_of(declared_.steps, preempts) ||
        (rpc.wait_is_inferred && std::ranges::none_of(rpc.continues, seen))) {
      static_cast<void>(step.already_recorded());
      return outcome;
    }
    // It differs between any two runs that should each make their calls.
    const auto path = (rpc.triggers.empty() ? id
                                            : runtime::string_field(
                                                  trigger.GetReflection()->GetMessage(trigger, fields.at(0)), "path")) +
                      "/" + rpc.full_name() + std::to_string(step.round().number);
    const auto dice = std::hash<std::string>()(provider_ != nullptr ? step.saga_id() + path
                                               : index % 2 == 0     ? step.idempotency_key()
                                                                    : step.saga_id() + rpc.full_name());
    if (!rpc.holds.empty() && !step.hold("stock", 1)) throw std::logic_error("out of stock");
    if (!rpc.releases.empty()) rpc.kind == v1::COMPENSATION ? step.release("stock") : step.settle("stock");
    const bool second =
        type.oneof_decl_count() > 0 && (rpc.bound ? step.round().last : dice % (rpc.name == "Try" ? 2 : 5) == 0);
    if (provider_ != nullptr) make_calls(rpc, step, path, !second, dice / 7 % 2 == 0);
    identify(*outcome->GetReflection()->MutableMessage(outcome.get(), type.field(second ? 1 : 0)), id, path);
    for (auto items = rpc.fan_out().empty() ? 0 : dice % 4; items > 0; --items)
      identify(*outcome->GetReflection()->AddMessage(outcome.get(), type.field(1)), id,
               path + "#" + std::to_string(items));
    return outcome;
  }

 private:
  /// The plain recipe, with no regard for rounds, items, races or repetitions.
  void make_calls(const contract::Step& rpc, Step& step, const std::string& path, bool succeeds, bool twice) const {
    if (rpc.name == "Watch") return;  // the timers of several items have one path
    // Participants have steps of the same name, and each has its own account at the provider.
    const auto account = "@" + declared_.name;
    const auto call = [&](const std::string& request, const auto& function) {
      static_cast<void>(step.outside(request, [&](const std::string& key) {
        function(key + account, request);
        return true;
      }));
    };
    for (const auto& undone : declared_.steps)
      if (undone.compensated_by == rpc.name)
        for (const auto& charge : step.calls(undone.name))
          if (charge.request.starts_with("charge"))
            call("reverse " + charge.key + account,
                 [&](const auto& key, const auto&) { provider_->reverse(key, charge.key + account); });
    if (rpc.kind == v1::COMPENSATION) return;
    if (succeeds && (rpc.kind == v1::COMPENSATABLE || rpc.kind == v1::PIVOT))
      call("charge " + path,
           [&](const auto& key, const auto& request) { EXPECT_TRUE(provider_->charge(key, request, 1)); });
    if (twice || rpc.kind == v1::OBSERVER)
      call("mail " + path, [&](const auto& key, const auto& request) { provider_->send(key, request); });
  }

  struct Seen final : Aggregate {
    std::set<std::pair<std::string, std::string>> events;
    void apply(const pb::Message& event) override {
      events.emplace(runtime::string_field(event, "id"), event.GetTypeName());
    }
  };

  const pb::ServiceDescriptor& service_;
  const contract::Participant& declared_;
  pb::MessageFactory& factory_;
  FakeProvider* provider_;  ///< null: the steps make no calls
  const std::string fingerprint_;
};

/// Runs three sagas under reordering, duplicates and crashes. Returns how many completed.
int run_design(const pb::DescriptorPool& pool, const contract::Model& model, std::uint32_t seed,
               FakeProvider* provider = nullptr) {
  pb::DynamicMessageFactory factory;
  quadrille::testing::Choreography system(seed);
  std::mt19937 random(seed);
  std::vector<const contract::Participant*> running;
  for (const auto& participant : model.participants) {
    if (participant.external) continue;
    running.push_back(&participant);
    system
        .add(std::make_unique<RandomParticipant>(*pool.FindServiceByName(participant.service), participant, factory,
                                                 provider))
        .resource(participant.name, "stock", 100);
  }
  const auto send = [&](const contract::Step& step, const std::string& id) {
    const runtime::MessagePtr command(factory.GetPrototype(pool.FindMessageTypeByName(step.input))->New());
    identify(*command, id);
    return system.when(*command);
  };
  system.disorder(seed);
  if (provider != nullptr)
    provider->inject([&](const std::string&, const std::string&) {
      using enum FakeProvider::Fault;
      constexpr std::array faults{lose_request, lose_answer, apply_late};
      const auto dice = random() % 16;
      if (dice == faults.size()) system.crash_before_next_commit();
      return dice < faults.size() ? faults.at(dice) : none;
    });
  std::map<std::string, std::string> sagas;
  for (const auto* id : {"a", "b", "c"}) sagas[id] = send(running.front()->steps.front(), id);
  for (int minute = 0; minute < 30; ++minute) {
    if (minute < 6) system.crash(running[random() % running.size()]->name);
    for (const auto* participant : running) {
      for (const auto& body : system.published("ext.ask." + participant->name))
        system.when_published("ext.reply." + participant->name, body, {{"Nats-Msg-Id", participant->name + body}});
      if (const auto* confirm = participant->find_step("Confirm")) try {
          const auto& [id, saga] = *std::next(sagas.begin(), static_cast<int>(random() % sagas.size()));
          EXPECT_EQ(send(*confirm, id), saga);
        } catch (const std::runtime_error& refused) {
          EXPECT_THAT(refused.what(), HasSubstr("status"));
        }
    }
    system.advance(1min);
    // A gap of more than a minute parks its message until an operator retries it.
    for (const auto* participant : running)
      if (!system.stuck(participant->name).empty()) system.retry(participant->name);
  }
  int completed = 0;
  for (const auto& [id, saga] : sagas) {
    const auto events = system.said(saga);
    const auto count = [&](const char* end) {
      return static_cast<int>(std::ranges::count_if(events, [&](const auto& name) { return name.starts_with(end); }));
    };
    EXPECT_EQ(count("p0.Done") + count("p0.Cancelled"), 1) << ::testing::PrintToString(events);
    completed += count("p0.Done");
  }
  for (const auto* participant : running) {
    EXPECT_EQ(system.held(participant->name, "stock"), 0) << participant->name;
    EXPECT_THAT(system.stuck(participant->name), ::testing::IsEmpty());
  }
  if (provider != nullptr) {
    provider->apply_late_calls();
    const auto state_of = [&](const std::string& saga) {
      using quadrille::testing::SagaState;
      const auto events = system.said(saga);
      const auto has = [&](const char* end) {
        return std::ranges::any_of(events, [&](const auto& name) { return name.starts_with(end); });
      };
      return has("p0.Done") ? SagaState::completed : has("p0.Cancelled") ? SagaState::cancelled : SagaState::running;
    };
    EXPECT_THAT(provider->violations(state_of), ::testing::IsEmpty());
  }
  return completed;
}

/// QUADRILLE_DESIGNS=N tries more seeds.
TEST(RandomDesigns, SoundOnesAreAcceptedAndAcceptedOnesEndWithoutHolds) {
  const char* wanted = std::getenv("QUADRILLE_DESIGNS");
  std::set<std::string> completed_patterns;
  int rejected = 0;
  for (std::uint32_t seed = 1; seed <= (wanted == nullptr ? 150 : std::stoul(wanted)); ++seed) {
    auto design = random_design(seed);
    SCOPED_TRACE("seed " + std::to_string(seed) + ", mistake: " + design.mistake + design.outline);
    pb::DescriptorPool pool(pb::DescriptorPool::generated_pool());
    std::vector<const pb::FileDescriptor*> files;
    for (const auto& file : design.files) ASSERT_NE(files.emplace_back(pool.BuildFile(file)), nullptr);
    const auto reading = contract::read(files);
    auto findings = checker::check(reading);
    std::erase_if(findings, [](const auto& finding) { return finding.severity == checker::Severity::note; });
    EXPECT_TRUE(findings.empty() || !design.mistake.empty()) << checker::as_text(findings, false);
    if (!findings.empty())
      ++rejected;
    else if (run_design(pool, reading.model, seed) > 0)
      completed_patterns.merge(design.patterns);
  }
  EXPECT_EQ(completed_patterns.size(), 7);
  EXPECT_GT(rejected, 7);
}

TEST(RandomDesigns, ApplyEachCallOnceAndReverseThoseOfCancelledSagas) {
  const char* wanted = std::getenv("QUADRILLE_DESIGNS");
  std::set<std::string> completed_patterns;
  std::size_t reversed = 0;
  for (std::uint32_t seed = 1; seed <= (wanted == nullptr ? 60 : std::stoul(wanted)); ++seed) {
    auto design = random_design(seed, true);
    SCOPED_TRACE("seed " + std::to_string(seed) + design.outline);
    pb::DescriptorPool pool(pb::DescriptorPool::generated_pool());
    std::vector<const pb::FileDescriptor*> files;
    for (const auto& file : design.files) ASSERT_NE(files.emplace_back(pool.BuildFile(file)), nullptr);
    FakeProvider provider;
    if (run_design(pool, contract::read(files).model, seed, &provider) > 0) completed_patterns.merge(design.patterns);
    reversed += std::ranges::count(provider.ledger(), 1U, &FakeProvider::Entry::reversals);
  }
  EXPECT_EQ(completed_patterns.size(), 7);
  EXPECT_GT(reversed, 60U);
}

}  // namespace
}  // namespace patterns
