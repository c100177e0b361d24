#include "support/patterns/random_effects.hpp"

#include "contract/model.hpp"
#include "runtime/steps/part.hpp"
#include "support/patterns/random_design.hpp"
#include "support/patterns/random_participant.hpp"

#include <google/protobuf/dynamic_message.h>

#include <deque>
#include <mutex>
#include <random>

namespace patterns {
namespace {

using namespace quadrille;
using quadrille::testing::FakeProvider;
using quadrille::testing::SagaState;
namespace pb = google::protobuf;

/// One version of the contracts.
struct Version {
  explicit Version(const RandomDesign& design) {
    std::vector<const pb::FileDescriptor*> files;
    for (const auto& file : design.files)
      if (files.emplace_back(pool.BuildFile(file)) == nullptr) throw std::logic_error("invalid file " + file.name());
    model = contract::read(files).model;
    factory.SetDelegateToGeneratedFactory(true);  // the orchestrator needs the generated SagaMove
  }
  std::shared_ptr<pb::Message> create(const std::string& type) {
    return std::shared_ptr<pb::Message>(factory.GetPrototype(pool.FindMessageTypeByName(type))->New());
  }

  pb::DescriptorPool pool{pb::DescriptorPool::generated_pool()};
  pb::DynamicMessageFactory factory;
  contract::Model model;
};

class EffectsTrial {
 public:
  EffectsTrial(Stage& stage, std::uint32_t seed) : stage_(stage), random_(seed), seed_(std::to_string(seed)) {
    const auto design = seed % 5 == 0 ? random_orchestration : random_design;
    for (const bool next : {false, true}) {
      const auto made = design(seed, {.for_calls = true, .next_version = next, .timeout = stage.timeout()});
      versions_.emplace_back(made);
      patterns_ = made.patterns;
      result_.outline = made.outline;
    }
    provider_.inject([this, random = std::mt19937(seed)](const std::string&, const std::string& request) mutable {
      using enum FakeProvider::Fault;
      constexpr std::array faults{lose_request, lose_answer, apply_late, decline};
      const auto dice = random() % 16;
      if (dice == faults.size()) stage_.fail_a_commit();
      const auto fault = dice < faults.size() ? faults.at(dice) : none;
      return fault == decline && !request.starts_with("charge or decline") ? none : fault;
    });
  }
  ~EffectsTrial() { stage_.clear(); }

  EffectsRun run() {
    deploy();
    for (const auto* id : {"a", "b", "c"}) ask("p0", "Begin", ids_.emplace_back(id + seed_));
    constexpr int busy_rounds = 6;
    const auto retirement = 1 + static_cast<int>(random_() % busy_rounds);
    for (int round = 0;; ++round) {
      if (round < busy_rounds) disturb();
      if (round == retirement) retire();
      answer_as_partners();
      std::erase_if(unanswered_, [this](const Client& client) { return send(client); });
      const bool in_time = stage_.pass();
      if (round <= busy_rounds) continue;
      judge();
      if (result_.violations.empty() || !in_time) return result_;
    }
  }

 private:
  struct Client {
    Stage::Command command;
    bool gives_up = false;  ///< after its first 503
  };
  struct Seen {
    std::string source;
    std::string name;
    std::string saga;
    std::string id;
    std::string path;
  };

  const contract::Model& model() const { return versions_.back().model; }

  void deploy() {
    for (const auto& participant : model().participants)
      if (!participant.external) names_.push_back(participant.name);
    upgraded_ = {"p0", names_[random_() % names_.size()]};
    for (auto& version : versions_)
      for (const auto& name : names_) {
        const bool first = &version == &versions_.front();
        if (!first && !upgraded_.contains(name)) continue;
        const auto& declared = *version.model.find_participant(name);
        auto& code = participants_.emplace_back(random_participant(version.pool, declared, version.factory, &effects_));
        stage_.add(*code, declared, version.factory);
        const auto transaction = stage_.store(name).begin();
        if (first && transaction->quantities().add("stock", stock)) transaction->commit();
      }
  }
  int running_version(const std::string& name) {
    return upgraded_.contains(name) && (retired_ || random_() % 2 == 0) ? 1 : 0;
  }
  void retire() {
    for (const auto& name : upgraded_) stage_.retire(name);
    retired_ = true;
  }
  void disturb() {
    const auto& name = names_[random_() % names_.size()];
    stage_.interrupt(name, running_version(name));
    ask("p0", "Poke", ids_[random_() % ids_.size()]);  // competes with the saga's steps on its key
    if (random_() % 2 == 0) ask("p0", "Announce", "news" + std::to_string(++commands_));
  }

  /// The external services reply, and people confirm: sometimes twice, and sometimes never.
  void answer_as_partners() {
    for (const auto& name : names_)
      if (model().find_participant(name)->find_step("Ask") != nullptr)
        for (const auto& body : stage_.published("ext.ask." + name))
          if (answered_.insert(name + body).second) stage_.publish("ext.reply." + name, body);
    for (const auto& event : events())
      if (model().find_participant(event.source)->find_step("Confirm") != nullptr &&
          answered_.insert(event.source + event.id).second)
        for (auto times = random_() % 4; times > 0; --times) ask(event.source, "Confirm", event.id);
  }

  void ask(const std::string& participant, const std::string& step, const std::string& id) {
    if (model().find_participant(participant)->find_step(step) == nullptr) return;
    // A Confirm that its caller rolls back can lose against the timer. Its charge then needs an operator.
    // So does a notice that comes after the timer, or repeats a confirmation under another id.
    const auto via = step == "Confirm" ? Stage::Via::route : static_cast<Stage::Via>(random_() % 3);
    const auto key = id + "." + std::to_string(++commands_);
    // Only its caller can repeat a submitted command.
    unanswered_.push_back({{participant, step, nullptr, key, via}, via != Stage::Via::submit && random_() % 4 == 0});
  }

  /// True if the client is done.
  bool send(const Client& client) {
    auto command = client.command;
    const int version = command.step == "Announce" ? 1 : running_version(command.participant);
    const auto& key = command.idempotency_key;
    auto& contracts = versions_.at(version);
    command.message =
        contracts.create(contracts.model.find_participant(command.participant)->find_step(command.step)->input);
    identify(*command.message, key.substr(0, key.find('.')), key);
    const auto answer = stage_.send(command, version);
    if (answer == Stage::Answer::send_again) {
      result_.features.insert(client.gives_up ? "client gives up" : "resend after 503");
      return client.gives_up;
    }
    if (answer == Stage::Answer::refused) {
      if (command.step != "Confirm") refused_.insert(command.step + " " + key + " was refused");
      return true;
    }
    constexpr std::array ways{"route", "notice", "submit"};
    result_.features.insert({ways.at(static_cast<std::size_t>(command.via)), command.step});
    if (command.step == "Poke") poked_.insert(key + "/p0.Poke1");
    if (command.step == "Begin") begun_.insert(key.substr(0, key.find('.')));
    return random_() % 3 != 0;  // or else the answer was lost
  }

  std::vector<Seen> events() {
    std::vector<Seen> all;
    for (const auto& name : names_)
      for (const auto& [position, event] : stage_.store(name).begin()->events().read_all({}, 10'000)) {
        if (!event.type.starts_with("random.") || event.source != name) continue;
        const auto message = versions_.back().create(event.type);
        if (!message->ParseFromString(event.payload)) throw std::logic_error("unreadable " + event.type);
        all.push_back({name, event.type.substr(event.type.find('.') + 1), event.saga_id,
                       runtime::string_field(*message, "id"), runtime::string_field(*message, "path")});
      }
    return all;
  }

  void expect(bool holds, const std::string& violation) {
    if (!holds) result_.violations.push_back(violation);
  }

  void judge() {
    result_.violations.assign(refused_.begin(), refused_.end());
    expect(unanswered_.empty(), "a command is still answered with 503");
    const auto all = events();
    const auto states = judge_sagas(all);
    judge_calls(all, states);
    judge_rows(all);
    judge_copies(all);
    for (const auto& name : names_) {
      const auto transaction = stage_.store(name).begin();
      const auto left = transaction->quantities().find("stock").value_or(Quantities::Quantity{});
      expect(left.held == 0, name + " still holds stock");
      for (const auto& message : transaction->pending().look(name, {}, 1))
        expect(false, name + " has a pending message: " + message.reason);
      for (const auto& call : transaction->calls().unknown(TimePoint::max(), 1))
        expect(false, name + " has the unknown call " + call.key());
    }
  }

  /// Returns the state of each saga by its id.
  std::map<std::string, SagaState> judge_sagas(const std::vector<Seen>& all) {
    std::map<std::string, SagaState> states;
    for (const auto& id : ids_) {
      int starts = 0;
      int ends = 0;
      for (const auto& event : all) {
        if (event.id != id) continue;
        const bool done = event.name.starts_with("Done");
        if (event.name.starts_with("Started")) {
          ++starts;
          states.emplace(id, SagaState::running);
        }
        if (!done && !event.name.starts_with("Cancelled")) continue;
        ++ends;
        states[id] = done ? SagaState::completed : SagaState::cancelled;
        if (done) result_.features.insert(patterns_.begin(), patterns_.end());
      }
      expect(starts == ends && starts <= 1 && (starts == 1 || !begun_.contains(id)),
             id + " has " + std::to_string(starts) + " starts and " + std::to_string(ends) + " ends");
    }
    return states;
  }

  void judge_calls(const std::vector<Seen>& all, std::map<std::string, SagaState> states) {
    std::map<std::string, SagaState> by_key;
    for (const auto& entry : provider_.ledger()) {
      const auto path = entry.request.substr(entry.request.rfind(' ') + 1);
      const bool has_no_saga = path.ends_with("Poke1") || path.ends_with("Announce1");
      by_key[entry.key] = has_no_saga ? SagaState::completed : states[path.substr(0, path.find_first_of("./"))];
      if (entry.reversals > 0) result_.features.insert("reversal");
      expect(!entry.is_charge || entry.reversals > 0 || std::ranges::count(all, path, &Seen::path) > 0,
             "'" + entry.request + "' was applied, and no event records it");
    }
    for (auto& violation : provider_.violations([&](const std::string& key) { return by_key[key]; }))
      result_.violations.push_back(std::move(violation));
  }

  /// A row is written once, and commits with the events of its step.
  void judge_rows(const std::vector<Seen>& all) {
    const std::scoped_lock lock(mutex_);
    for (const auto& path : written_) {
      const auto step = path.substr(path.rfind('/') + 1);
      const auto rows = stage_.rows(step.substr(0, step.find('.')), path);
      const bool committed = poked_.contains(path) || std::ranges::count(all, path, &Seen::path) > 0;
      const bool may_have = step.starts_with("p0.Poke") || step.starts_with("p0.Notify");
      // An orchestrator resends a command whose reply is late, and a rejected command runs again.
      const auto rejections = std::ranges::count_if(all, [&](const Seen& event) {
        return event.path == path && event.name.starts_with("Failed") && patterns_.contains("orchestration");
      });
      const auto runs =
          rejections + (rejections == 0 || rejections < std::ranges::count(all, path, &Seen::path) ? 1 : 0);
      expect(committed ? rows == runs : rows <= (may_have ? 1 : 0), path + " has " + std::to_string(rows) + " rows");
    }
  }

  void judge_copies(const std::vector<Seen>& all) {
    std::map<std::string, std::size_t> expected;
    for (const auto& event : all) {
      if (event.name.starts_with("Asked")) ++expected["ext.ask." + event.source];
      if (event.name.starts_with("Announced")) ++expected["ext.news"];
    }
    for (const auto& [subject, count] : expected) {
      const auto copies = stage_.published(subject).size();
      expect(copies == count, subject + " has " + std::to_string(copies) + " copies of " + std::to_string(count));
    }
  }

  static constexpr std::int64_t stock = 100;
  Stage& stage_;
  std::mt19937 random_;
  const std::string seed_;
  FakeProvider provider_;
  std::mutex mutex_;
  std::set<std::string> written_;  ///< by any attempt; guarded by mutex_
  const Effects effects_{provider_, [this](Step& step, const std::string& path) {
                           stage_.write(step, path);
                           const std::scoped_lock lock(mutex_);
                           written_.insert(path);
                         }};
  std::deque<Version> versions_;
  std::vector<std::unique_ptr<Participant>> participants_;
  std::vector<std::string> names_;
  std::set<std::string> upgraded_;  ///< the participants that run in both versions
  bool retired_ = false;
  std::vector<std::string> ids_;
  int commands_ = 0;
  std::vector<Client> unanswered_;
  std::set<std::string> answered_;
  std::set<std::string> begun_;
  std::set<std::string> poked_;
  std::set<std::string> refused_;
  std::set<std::string> patterns_;
  EffectsRun result_;
};

}  // namespace

EffectsRun run_effects(Stage& stage, std::uint32_t seed) { return EffectsTrial(stage, seed).run(); }

}  // namespace patterns
