#include "support/patterns/mix_run.hpp"

#include "checker/check.hpp"
#include "checker/report.hpp"
#include "core/random.hpp"
#include "local_servers/embedded/child_process.hpp"
#include "quadrille/v1/orchestration.pb.h"
#include "runtime/calls/call_journal.hpp"
#include "runtime/control/acts.hpp"
#include "runtime/exports/exports.hpp"
#include "support/patterns/mix_gate.hpp"
#include "support/patterns/mix_oracle.hpp"
#include "support/patterns/mix_steps.hpp"
#include "support/patterns/mix_world.hpp"
#include "support/patterns/random_participant.hpp"

#include <google/protobuf/dynamic_message.h>

#include <deque>
#include <fstream>
#include <random>

namespace patterns {
namespace {

using namespace quadrille;
using namespace std::chrono_literals;
namespace pb = google::protobuf;

class MixTrial {
  using Actor = RecordingWorld::Actor;
  using Instance = RecordingWorld::Instance;

 public:
  MixTrial(const RandomMix& mix, const tracker::Choreography& contracts, Store& database)
      : mix_(mix), contracts_(contracts), ids_(mix.seed), random_(mix.seed), world_(database, mix.batch) {
    // The orchestrator needs the generated SagaMove, of which the checker's pool has a copy.
    pb::FileDescriptorProto file;
    contracts.contracts.pool().FindMessageTypeByName("random.Order")->file()->CopyTo(&file);
    if (pool_.BuildFile(file) == nullptr) throw std::logic_error("the expanded contract is invalid");
    factory_.SetDelegateToGeneratedFactory(true);
    for (int i = 0; i < order_count; ++i) orders_.push_back("o" + std::to_string(10 + i));
    if (!mix.stations.front().is_at_desk) deploy("desk", {});
    if (mix.has_gate) deploy("gate", {.instances = 2});
    for (const auto& station : mix.stations) deploy(station.participant(), station);
    world_.add_outsider([this](bool) { return deliver_notices(); });
  }

  MixResult run() {
    plan();
    for (const auto end = now() + 30min; now() < end && !is_over();) {
      while (!agenda_.empty() && agenda_.begin()->first <= now()) agenda_.extract(agenda_.begin()).mapped()();
      if (!mix_.bottleneck.empty()) run_idle_loops();
      world_.advance(agenda_.empty() ? 10s : 1s);
      settle_keyless_calls();
      resolve_parked_notices();
    }
    collect_evidence();
    audit_books(mix_, bank_, evidence_, result_.violations);
    audit_order(mix_, contracts_.model(), bank_, evidence_, result_.violations);
    gate_.audit(evidence_, result_.violations);
    audit_history(contracts_, bank_, evidence_, result_.violations);
    surroundings_ = {[](auto&&...) -> MixBank::Reply { throw std::logic_error("a rerun has called the bank"); },
                     [](auto&&...) {}, [](auto&&...) {}};
    for (const auto& participant : participants_) audit_reruns(*participant, evidence_, result_.violations);
    return result_;
  }

 private:
  static constexpr int order_count = 12;
  static constexpr std::chrono::seconds limit_interval{3};
  static constexpr std::chrono::seconds bottleneck_interval{10};
  static constexpr std::size_t all = 10'000;

  TimePoint now() { return world_.clock().now(); }
  void reach(const std::string& path, Feature feature) { result_.features[order_of(path)].insert(feature); }
  void log(const std::string& line) {
    result_.diary += std::to_string((now() - beginning_) / 1ms) + " ms: " + line + "\n";
  }
  runtime::MessagePtr create(const std::string& type) {
    return runtime::MessagePtr(factory_.GetPrototype(pool_.FindMessageTypeByName(type))->New());
  }

  void deploy(const std::string& name, const Station& station) {
    auto& role = roles_.emplace_back(*participants_.emplace_back(
        mix_participant(mix_, pool_, *contracts_.model().find_participant(name), factory_, surroundings_)));
    if (station.waits) role.notice_steps = {"FinishCharge" + station.number};
    if (name == "gate") role.notice_steps = {"Confirm"};
    if (role.part.declared().find_step(mix_.bottleneck) != nullptr)
      role.step_limits[mix_.bottleneck].rate = 1.0 / bottleneck_interval.count();
    else if (station.is_limited)
      for (const auto& step : role.part.declared().steps)
        if (step.start != contract::Start::command || !step.finishes.empty())
          role.step_limits[step.name].rate = 1.0 / limit_interval.count();
    world_.add(role, station.instances);
    auto& actor = *world_.actors().back();
    const auto transaction = actor.store.begin();
    const auto open = [&](const std::string& resource) {
      if (transaction->quantities().add(resource, MixEvidence::opening_amount))
        evidence_.resources[resource] -= MixEvidence::opening_amount;
    };
    open("stock");
    for (const auto& order : orders_) open("credit " + order);
    transaction->commit();
    actor.on_commit = [this, &actor, position = EventLog::Position{}]() mutable {
      for (const auto& [place, event] : actor.store.begin()->events().read_all(position, all)) {
        position = place;
        see(event);
      }
      if (actor.store.unpublished() == 0) note_publications(actor.role.part.name());
    };
    role.witness.around([this, station](int index, const pb::Message&, Step& step, const auto& code) {
      note_run(station, index, step.saga_id());
      return code(step);
    });
  }

  void plan() {
    auto time = now();
    for (const auto& order : orders_) {
      if (mix_.bottleneck.empty()) time += std::chrono::seconds(random_() % 2 == 0 ? 0 : random_() % 12);
      agenda_.emplace(time, [this, order] { send("Order", order); });
      if (mix_.has_cancel && random_() % 5 < 2)
        agenda_.emplace(time + std::chrono::seconds(1 + random_() % (random_() % 2 == 0 ? 8 : 50)),
                        [this, order] { send("Revoke", order); });
    }
    for (auto count = random_() % 4; count > 0; --count)
      agenda_.emplace(now() + std::chrono::seconds(random_() % 80), [this] { restart(); });
    const auto backlog = mix_.bottleneck.empty() ? 0s : order_count * bottleneck_interval;
    agenda_.emplace(time + backlog + 60s, [] {});  // time passes in small steps until then
  }
  /// The world runs only loops that have something to do. A real dispatcher also finds the deliveries that have waited
  /// for their limit for a second, and stores them as pending messages.
  void run_idle_loops() {
    for (const auto& instance : world_.instances()) {
      if (instance->due.front() <= now()) world_.step(*instance, RecordingWorld::Loop::leases);
      world_.step(*instance, RecordingWorld::Loop::dispatcher);
    }
  }
  void send(const std::string& type, const std::string& order) {
    const auto command = create("random." + type);
    set_text(*command, "id", order);
    set_text(*command, "group", "all");
    set_text(*command, "reason", "revoked");
    const auto refusal = world_.try_command(*command);
    log(type + " " + order + (refusal ? " gets " + std::to_string(refusal->status) : ""));
    if (refusal && refusal->status == 503)
      agenda_.emplace(now() + 2s, [=, this] { send(type, order); });
    else if (refusal &&
             (type == "Order" || (refusal->status != 202 && refusal->status != 409 && refusal->status != 410)))
      throw std::runtime_error(refusal->what());
  }
  void restart() {
    if (random_() % 3 == 0) {
      crashes_after_call_ = true;
      return;
    }
    auto& instance = *world_.instances()[random_() % world_.instances().size()];
    log("restart " + instance.name);
    note_restart(instance);
    world_.stop(instance, random_() % 2 == 0);
    world_.start(instance);
    for (const auto& [order, instances] : instances_)
      if (instances.contains(&instance) && !has_ended(order)) reach(order, Feature::restart);
  }
  void note_restart(const Instance& instance) {
    evidence_.restarts.emplace(world_.actors()[instance.actor]->role.part.name(), now());
  }
  MixBank::Reply call_bank(const std::string& key, const std::string& verb, const std::string& path) {
    if (verb == "charge") evidence_.charged_at.try_emplace(path, now());
    if (verb == "remind") reach(path, Feature::reminder);
    auto reply = verb == "remind" ? gate_.remind(path) : bank_.receive(key, verb, path);
    log("call " + verb + " " + path + " with the key " + key.substr(0, 8) + " gets " + std::to_string(reply.status) +
        " " + reply.body);
    if (world_.acting() != nullptr && std::exchange(crashes_after_call_, false)) {
      log("crash during " + path);
      note_restart(*world_.acting());
      world_.crash_before_next_commit();
      reach(path, Feature::restart);
    }
    return reply;
  }

  bool deliver_notices() {
    if (std::exchange(is_delivering_, true)) return false;
    const auto notices = bank_.take_notices();
    for (const auto& notice : notices) deliver(notice);
    is_delivering_ = false;
    return !notices.empty();
  }
  void deliver(const MixBank::Notice& sent) {
    const auto& [path, status, id] = sent;
    const auto& station = mix_.station_of(path);
    const auto command = create("random.Notice" + station.number);
    set_text(*command, "reference", path);
    if (!bank_.payments.at(path).needs_inquiry) set_text(*command, "status", status);
    log("notice " + path + " " + status + " as " + id);
    if (evidence_.count("Pending", path) + evidence_.count("Charged", path) + evidence_.count("Declined", path) == 0)
      reach(path, Feature::early_notice);
    if (status != "pending" && !noticed_.contains(path) && evidence_.count("Pending", path) > 0 &&
        has_ended(order_of(path)))
      reach(path, Feature::late_notice);
    if (status != "pending" && !noticed_.insert(path).second) reach(path, Feature::repeated_notice);
    if (status == "succeeded") evidence_.paid_at.try_emplace(path, now());
    accept(station.participant(), "FinishCharge" + station.number, *command, path, id + path);
  }
  void accept(const std::string& participant, const std::string& step, const pb::Message& command,
              const std::string& key, const std::string& id) {
    const auto& actor = world_.actor(participant);
    const runtime::Notice notice{&actor.role.part.step(step), command.SerializeAsString(), key, id, 10min};
    auto& instance = *world_.instances()[actor.instances[random_() % actor.instances.size()]];
    if (!instance.loops->notices().accept(std::span(&notice, 1)))
      result_.violations.push_back("the notice of " + key + " is not acknowledged");
  }
  void plan_deposits(const std::string& order) {
    reach(order, Feature::own_wait);
    for (const auto& deposit : gate_.open(order))
      agenda_.emplace(now() + deposit.delay, [this, order, deposit] {
        const auto command = create("random.Deposit");
        set_text(*command, "id", order);
        set_text(*command, "receipt", deposit.receipt);
        log("deposit " + order + " " + deposit.receipt);
        gate_.note_delivery(order, deposit.receipt);
        accept("gate", "Confirm", *command, order, order + " " + std::to_string(deposit.delay.count()));
      });
  }

  /// As the guides say, the operator refunds a parked payment at the provider, and discards its notice. Only a deposit
  /// and a payment whose only answer was lost may need that. Any other notice stays, and
  /// the audit reports it.
  void resolve_parked_notices() {
    for (const auto& actor : world_.actors()) {
      runtime::Acts acts(actor->store, world_.clock(), {actor->role.part.name(), ""}, {"operator", "checked"});
      for (const auto& parked : pending_messages(*actor)) {
        if (parked.kind != PendingKind::notice || parked.state != Waiting::parked) continue;
        const auto notice =
            actor->role.part.parse(actor->role.part.step(parked.step).declared->input, parked.message.payload);
        const auto& key = parked.stream.key;
        if (parked.step == "Confirm") {
          evidence_.parked_deposits.emplace(key, text_in(*notice, "receipt"));
        } else if (parked.waits_for != WaitsFor::saga || mix_.station_of(key).keys != Station::Keys::at_most_once) {
          continue;
        }
        if (acts.discard(parked.message_id)) log("the operator discards a notice of " + key + ": " + parked.reason);
      }
    }
  }

  /// The other task of the operator: without keys, an unknown call is looked up at the provider.
  void settle_keyless_calls() {
    for (const auto& station : mix_.stations) {
      if (station.keys != Station::Keys::none) continue;
      auto& actor = world_.actor(station.participant());
      runtime::Acts acts(actor.store, world_.clock(), {station.participant(), ""}, {"operator", "looked it up"});
      for (const auto& call : listed_calls(actor)) {
        if (!call.is_unknown() || now() < call.started_at + 4s) continue;
        const auto& [verb, path, reply] = bank_.requests.at(call.key());
        if (reply && reply->status != 200 && !call.is_pending()) continue;
        std::optional<std::string> answer;
        const bool returns_nothing = station.uses_sdk && verb != "charge";
        if (reply && reply->status == 200) answer = returns_nothing ? "" : reply->body;
        try {
          if (acts.settle_call(call.key(), answer)) log("the operator settles " + verb + " " + path);
        } catch (const std::runtime_error& refusal) {
          log("the operator has to try " + path + " again: " + refusal.what());
        }
      }
    }
  }
  std::vector<CallRecord> listed_calls(Actor& actor) {
    return runtime::unknown_calls(*actor.store.begin(), now(), all);
  }

  bool has_ended(const std::string& order) const {
    return evidence_.count("DeskCompleted", order) + evidence_.count("DeskCancelled", order) > 0;
  }
  bool is_over() {
    const auto is_idle = [](const auto& actor) {
      return !actor->store.next_timer() && pending_messages(*actor).empty() && actor->store.unpublished() == 0;
    };
    // A message that a killed instance has held comes again within a minute.
    return agenda_.empty() && !bank_.has_notices() && now() > evidence_.events.back().event.recorded_at + 70s &&
           std::ranges::all_of(world_.actors(), is_idle);
  }
  static std::vector<WaitingMessage> pending_messages(Actor& actor) {
    const auto transaction = actor.store.begin();
    auto messages = transaction->pending().look(actor.role.part.name(), {}, all);
    std::ranges::move(transaction->pending().look(runtime::notice_queue(actor.role.part.name()), {}, all),
                      std::back_inserter(messages));
    return messages;
  }

  void see(const Event& event) {
    auto& seen = evidence_.events.emplace_back();
    seen.event = event;
    seen.name = event.type.substr(event.type.rfind('.') + 1);
    std::erase_if(seen.name, [](unsigned char letter) { return std::isdigit(letter) != 0; });
    if (!event.saga_id.empty())
      seen.order = evidence_.orders.try_emplace(event.saga_id, event.stream.key).first->second;
    if (event.type.starts_with("random.")) {
      const auto message = create(event.type);
      if (!message->ParseFromString(event.payload)) throw std::logic_error("unreadable " + event.type);
      const auto member = [&](const char* name) -> const pb::Message& {
        const auto* field = message->GetDescriptor()->FindFieldByName(name);
        return field == nullptr ? *message : message->GetReflection()->GetMessage(*message, field);
      };
      seen.path = text_in(member("result"), "path");
      seen.reason = text_in(*message, "reason");
      if (const auto* move = dynamic_cast<const v1::SagaMove*>(&member("move"));
          move != nullptr && move->cause() == v1::SagaMove::TIME)
        reach(seen.order, Feature::timeout);
      note_features(seen);
      if (seen.name == "Opened") plan_deposits(seen.order);
      if (seen.name == "Declined" && seen.reason == "declined") bank_.note_failure(seen.path);
    }
    log(event.source + " records " + seen.name + " of " + seen.order + " " + seen.path + " " + seen.reason);
  }
  void note_publications(const std::string& participant) {
    for (auto& seen : evidence_.events)
      if (seen.published_by == TimePoint::max() && seen.event.source == participant) seen.published_by = now();
  }
  void note_features(const MixEvidence::Seen& seen) {
    const auto station = mix_.station_at(seen.event.source);
    const std::initializer_list<std::pair<Feature, bool>> signs{
        {Feature::timeout, seen.name == "DeskExpired"},
        {Feature::cancel, seen.reason == "revoked"},
        {Feature::wait, seen.name == "Pending"},
        {Feature::waiting_pivot, seen.name == "Pending" && station.is_pivot},
        {Feature::wait_timer, seen.reason == "lapsed"},
        {Feature::loop, seen.name == "Repeated"},
        {Feature::fan_out, seen.name == "Item"},
        {Feature::join, seen.name == "Joined" && station.shape == Station::Shape::join},
        {Feature::shared, station.is_shared && (seen.is_success() || seen.name == "Pending")},
        {Feature::orchestration, seen.name == "Pay"},
        {Feature::late_notice, seen.name == "ChargedLate"}};
    for (const auto& [feature, has_occurred] : signs)
      if (has_occurred) reach(seen.order, feature);
  }
  void note_run(const Station& station, int step, const std::string& saga) {
    const auto* instance = world_.acting();
    if (instance == nullptr || !evidence_.orders.contains(saga)) return;
    const auto& order = evidence_.orders.at(saga);
    instances_[order].insert(instance);
    if (std::ranges::count(instances_[order], instance->actor, &Instance::actor) > 1)
      reach(order, Feature::two_instances);
    // A run that the limit has held back starts at the first moment that the limit allows.
    const auto pause = now() - std::exchange(last_starts_[{instance, step}], now());
    if (station.is_limited && std::chrono::abs(pause - limit_interval) < 100ms) reach(order, Feature::step_limit);
  }

  void collect_evidence() {
    const auto path_in = [](const std::string& mark) { return mark.substr(mark.find(' ') + 1); };
    for (const auto& store : world_.stores) {
      for (const auto& record : store.committed().step_records)
        if (!evidence_.step_records.emplace_back().ParseFromString(record.bytes))
          throw std::logic_error("unreadable step record");
    }
    for (const auto& actor : world_.actors()) {
      for (const auto& row : actor->store.begin()->sql("SELECT mark FROM marks", {}))
        ++evidence_.rows[row.at(0).value_or("")];
      for (const auto& [name, quantity] : actor->store.resources()) evidence_.resources[name] += quantity.total;
      std::ranges::move(listed_calls(*actor), std::back_inserter(evidence_.listed_calls));
      for (const auto& message : pending_messages(*actor))
        evidence_.pending_messages.push_back(message.step + " of " + message.stream.key + ": " + message.reason);
    }
    for (const auto& [mark, count] : evidence_.rows)
      reach(path_in(mark), mix_.body(mark.substr(0, mark.find(' ')), path_in(mark)).sql == Body::Sql::insert
                               ? Feature::execute
                               : Feature::query);
    for (const auto& [name, change] : evidence_.resources)
      if (change > 0) reach(path_in(name), Feature::resources);
  }

  const RandomMix& mix_;
  const tracker::Choreography& contracts_;
  SeededRandom ids_;
  std::mt19937 random_;
  MixResult result_;
  MixEvidence evidence_;
  MixSurroundings surroundings_{std::bind_front(&MixTrial::call_bank, this),
                                [this](const std::string& path, int calls) {
                                  reach(path,
                                        std::array{Feature::no_call, Feature::one_call, Feature::two_calls}.at(calls));
                                },
                                [this](const std::string& violation) { result_.violations.push_back(violation); }};
  pb::DescriptorPool pool_{pb::DescriptorPool::generated_pool()};
  pb::DynamicMessageFactory factory_;
  std::vector<std::unique_ptr<Participant>> participants_;
  std::deque<quadrille::testing::Role> roles_;
  RecordingWorld world_;
  const TimePoint beginning_ = now();
  MixBank bank_{mix_, world_.clock(), result_.features};
  MixGate gate_{mix_, world_.clock()};
  std::vector<std::string> orders_;
  std::multimap<TimePoint, std::function<void()>> agenda_;
  std::set<std::string> noticed_;
  std::map<std::string, std::set<const Instance*>> instances_;        ///< that have run a step of each order
  std::map<std::pair<const Instance*, int>, TimePoint> last_starts_;  ///< of each step
  bool crashes_after_call_ = false;
  bool is_delivering_ = false;
};

}  // namespace

MixResult run_mix(const RandomMix& mix, Store& database) {
  const embedded::TemporaryFolder folder;
  std::ofstream(folder.path() / "mix.proto") << mix.contract();
  checker::Contracts contracts({folder.path()}, {folder.path()});
  auto findings = checker::check(contracts);
  std::erase_if(findings, [](const auto& finding) { return finding.severity == checker::Severity::note; });
  if (findings.empty()) return MixTrial(mix, tracker::Choreography(std::move(contracts)), database).run();
  MixResult refused;
  refused.refusal = checker::as_text(findings, false);
  return refused;
}

}  // namespace patterns
