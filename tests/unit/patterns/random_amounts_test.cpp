// Generated orchestrated sagas whose steps have no guards, throw, and reply with empty events.
#include "checker/check.hpp"
#include "checker/load.hpp"
#include "contract/fingerprint.hpp"
#include "local_servers/embedded/child_process.hpp"
#include "quadrille/detail/step_table.hpp"
#include "quadrille/orchestrator.hpp"
#include "quadrille/testing/provider.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/text_format.h>

#include <fstream>
#include <random>
#include <regex>

namespace amounts {
namespace {

using namespace quadrille::testing;
using namespace std::chrono_literals;
using quadrille::detail::Outcome;
namespace pb = google::protobuf;

/// Step N is the rpc DoN of participant `owners[N]`, and books the saga's amount on its own account.
struct Design {
  explicit Design(std::mt19937& random) {
    const auto count = 2 + random() % 3;
    const bool has_pivot = random() % 3 > 0;
    const bool has_group = count > 2 && random() % 2 == 0;
    std::string forward;
    std::string backward;
    std::map<std::string, std::string> services;
    for (std::size_t i = 0; i < count; ++i) {
      const auto numbered = [&](const std::string& part) {
        return std::regex_replace(part, std::regex("#"), std::to_string(i));
      };
      auto& service = services[owners.emplace_back("p" + std::to_string(random() % 3))];
      const bool is_pivot = has_pivot && i + 1 == count;
      if (is_pivot) pivot = i;
      const auto rpc = numbered("rpc Do#(Ask#) returns (Done#) { option (quadrille.v1.step) = { or_fails: 'No#' " +
                                std::string(is_pivot ? "kind: PIVOT" : "compensated_by: 'Undo#'"));
      const auto undo = is_pivot ? "" : numbered("rpc Undo#(Cancel#) returns (Undone#);\n");
      forward += rpc + (has_group && i < 2 ? " group: 'both'" : "") + " }; }\n";
      backward += undo;
      service += rpc + " }; }\n" + undo;
      text += numbered(
          "message Ask# { string id = 1; uint32 cents = 2; string command_key = 3; }\n"
          "message Cancel# { string id = 1; string command_key = 3; }\n"
          "message Done# { string id = 1; uint32 booked = 3; optional uint32 cents = 2; }\n"
          "message No# { string id = 1; } message Undone# { string id = 1; optional uint32 cents = 2; }\n");
    }
    text +=
        "// Orchestrates.\nservice Lead { option (quadrille.v1.orchestration) = {}; rpc Start(Begin) returns "
        "(Data);\n" +
        forward + backward + "}\n";
    for (const auto& [name, rpcs] : services) text += "// Books.\nservice " + name + " {\n" + rpcs + "}\n";
  }

  std::vector<std::string> owners;
  std::optional<std::size_t> pivot;
  std::string text = R"(syntax = "proto3"; package amounts; import "quadrille/v1/options.proto";
    option (quadrille.v1.saga) = { name: "s", key: "id", owner: "t", deadline: { seconds: 86400 } };
    message Begin { string id = 1; uint32 cents = 2; } message Data { uint32 cents = 1; }
  )";
};

struct Trial {
  [[nodiscard]] Outcome create(const std::string& type) {
    return Outcome(factory.GetPrototype(pool.FindMessageTypeByName("amounts." + type))->New());
  }
  [[nodiscard]] Outcome create(const pb::Descriptor* type) { return Outcome(factory.GetPrototype(type)->New()); }

  std::uint32_t seed;
  std::mt19937 random{seed};
  Design design{random};
  pb::DescriptorPool pool{pb::DescriptorPool::generated_pool()};
  pb::DynamicMessageFactory factory{};
  FakeProvider provider{};
  bool is_repaired = false;
};

template <class Base>
struct InTrial : Base {
  InTrial(Trial& its_trial, const pb::ServiceDescriptor& its_service) : trial(its_trial), service(its_service) {}
  const pb::ServiceDescriptor& contract() const override { return service; }
  std::string_view fingerprint() const override { return print; }
  Trial& trial;
  const pb::ServiceDescriptor& service;
  std::string print = quadrille::contract::fingerprint(service);
};

/// Does what a generated orchestrator without code does.
struct Lead final : InTrial<quadrille::Orchestrator> {
  using InTrial::InTrial;
  std::unique_ptr<quadrille::Aggregate> new_aggregate() const override {
    return std::make_unique<quadrille::SagaInstance>(trial.create("Data"));
  }
  Outcome new_says() const override { return trial.create("LeadProgress"); }
  void begin_with(const pb::Message& command, pb::Message& data) const override {
    quadrille::copy_fields(command, data);
  }
  void fold_of(int, const pb::Message& reply, pb::Message& data) const override { copy_reply(reply, data); }
  Outcome command_of(int rpc, const pb::Message& data) const override {
    auto command = trial.create(service.method(rpc)->input_type());
    quadrille::copy_fields(data, *command);
    return command;
  }
};

struct Booker final : InTrial<quadrille::Participant> {
  using InTrial::InTrial;
  struct NoState final : quadrille::Aggregate {
    void apply(const pb::Message&) override {}
  };
  std::unique_ptr<quadrille::Aggregate> new_aggregate() const override { return std::make_unique<NoState>(); }

  Outcome handle(int index, const pb::Message& trigger, const quadrille::Aggregate&, quadrille::Step& step) override {
    using quadrille::detail::Signature;
    const auto& rpc = *service.method(index);
    const std::string number(1, rpc.name().back());
    const bool undoes = rpc.name().front() == 'U';
    const auto done = trial.create("Done" + number);
    auto& runner = runtime_of(step).step_runner();
    const auto code = [&](Signature signature, const pb::Message* undone) -> Outcome {
      if (signature != (undoes ? Signature::undone : Signature::trigger)) return runner.note_no_code(), nullptr;
      const auto& source = undone != nullptr ? *undone : trigger;
      const auto cents = source.GetReflection()->GetUInt32(
          source, source.GetDescriptor()->FindFieldByName(undone != nullptr ? "booked" : "cents"));
      auto outcome = trial.create(rpc.output_type());
      EXPECT_TRUE(pb::TextFormat::ParseFromString(book(step, number, undoes, cents), outcome.get()));
      return outcome;
    };
    return runner.run({trial.factory.GetPrototype(rpc.output_type()), undoes ? done.get() : nullptr, false, {"cents"}},
                      trigger, step, {code});
  }

  /// Returns the reply as text. Only a pivot and a step whose call stands are ever repaired.
  std::string book(quadrille::Step& step, const std::string& number, bool undoes, std::uint32_t cents) {
    const auto account = step.key() + number;
    const auto dice = std::hash<std::string>()(account + "/" + std::to_string(trial.seed)) % 16;
    const auto echo = trial.random() % 2 == 0 ? " cents: " + std::to_string(cents) : "";
    if (trial.random() % 4 == 0) throw std::runtime_error("a passing fault");
    if (!undoes && (trial.design.pivot != std::stoul(number) || !trial.is_repaired)) {
      if (dice == 0) throw std::runtime_error("a lasting fault");
      if (dice == 1) throw quadrille::Error(quadrille::Disposition::park, "a bug");
    }
    if (dice == 2 && !undoes) return "no" + number + " {}";
    const auto request = (undoes ? "refund " : "charge ") + account;
    static_cast<void>(step.call(request,
                                [&](const std::string& key) {
                                  return trial.provider.charge(key, request, undoes ? -std::int64_t{cents} : cents);
                                },
                                {.keeps_keys = std::chrono::hours(6)}));
    if (dice == 3 && !trial.is_repaired) throw std::runtime_error("a fault after the call");
    step.give(request, cents);
    return undoes ? echo : "done" + number + " { booked: " + std::to_string(cents) + echo + " }";
  }
};

const pb::FileDescriptor& checked_contract(Trial& trial) {
  using namespace quadrille::checker;
  const quadrille::embedded::TemporaryFolder folder;
  std::ofstream(folder.path() / "amounts.proto") << trial.design.text;
  const Contracts contracts({folder.path()}, {});
  for (const auto& finding : check(contracts)) EXPECT_EQ(finding.severity, Severity::note) << finding.message;
  pb::FileDescriptorProto completed;
  contracts.pool().FindFileByName("amounts.proto")->CopyTo(&completed);
  trial.factory.SetDelegateToGeneratedFactory(true);
  return *trial.pool.BuildFile(completed);
}

void add_participants(Choreography& system, Trial& trial) {
  const auto& file = checked_contract(trial);
  system.add(std::unique_ptr<quadrille::Participant>(std::make_unique<Lead>(trial, *file.service(0))));
  for (int i = 1; i < file.service_count(); ++i)
    system.add(std::unique_ptr<quadrille::Participant>(std::make_unique<Booker>(trial, *file.service(i))));
}

/// QUADRILLE_DESIGNS=N tries more seeds.
TEST(RandomOrchestrations, BookTheWholeAmountInEveryStepOrInNone) {
  const char* wanted = std::getenv("QUADRILLE_DESIGNS");
  std::map<SagaState, int> ends;
  for (std::uint32_t seed = 1; seed <= (wanted == nullptr ? 18 : std::stoul(wanted)) && !HasFailure(); ++seed) {
    Trial trial{seed};
    SCOPED_TRACE("seed " + std::to_string(seed) + "\n" + trial.design.text);
    const auto& owners = trial.design.owners;
    Choreography system(seed);
    add_participants(system, trial);
    if (seed % 2 == 0) system.disorder(seed);
    std::map<int, std::string> sagas;
    for (const int cents : {100, 230, 370, 410}) {
      const auto begin = trial.create("Begin");
      ASSERT_TRUE(pb::TextFormat::ParseFromString("id: '" + std::to_string(cents) + "' cents: " + std::to_string(cents),
                                                  begin.get()));
      const auto& paused = owners[trial.random() % owners.size()];
      sagas[cents] = system.away(paused).when(*begin);
      system.advance(trial.random() % 3 == 0 ? 90s : 1s).back(paused).advance(20s);
    }
    for (int round = 0; round < 6; ++round) {
      system.advance(10min);
      trial.is_repaired = true;
      for (const auto* name : {"lead", "p0", "p1", "p2"})
        if ((*name == 'l' || std::ranges::count(owners, name) > 0) && !system.stuck(name).empty()) system.retry(name);
    }
    std::int64_t total = 0;
    for (const auto& [cents, saga] : sagas) {
      const auto state = system.state(saga);
      SCOPED_TRACE(::testing::PrintToString(system.said(saga)));
      EXPECT_THAT(state, ::testing::AnyOf(SagaState::completed, SagaState::cancelled));
      ++ends[state];
      for (std::size_t i = 0; i < owners.size(); ++i) {
        const auto account = std::to_string(cents) + std::to_string(i);
        const auto expected = state == SagaState::completed ? cents : 0;
        EXPECT_EQ(system.free(owners[i], "charge " + account) - system.free(owners[i], "refund " + account), expected);
        total += expected;
      }
    }
    EXPECT_EQ(trial.provider.balance(), total);
  }
  EXPECT_GT(ends[SagaState::completed], 10);
  EXPECT_GT(ends[SagaState::cancelled], 10);
}

}  // namespace
}  // namespace amounts
