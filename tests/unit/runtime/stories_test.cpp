// Short stories of sagas, each with all that it leaves in the database, the log and the metrics. A story that changes
// shows what a change of the runtime means for operators and for stored data.
#include "core/random.hpp"
#include "core/uuid.hpp"
#include "quadrille/spdlog.hpp"
#include "runtime/calls/call_conflicts.hpp"
#include "runtime/control/desk.hpp"
#include "runtime/exports/exports.hpp"
#include "runtime/pending/superseded.hpp"
#include "runtime/webhooks/stored_notice.hpp"
#include "unit/runtime/scripted_sql.hpp"
#include "unit/runtime/story_steps.hpp"

#include <spdlog/logger.h>
#include <spdlog/sinks/ostream_sink.h>

#include <deque>

namespace quadrille::stories {
namespace {

using namespace std::chrono_literals;

/// A third failure parks a message. Each retry is due after 1 to 2 seconds, so whole seconds hide its jitter.
class StoryWorld final : public testing::World {
 public:
  explicit StoryWorld(Store& no_tables)
      : World({.lease_time = 1000h, .retry = {.max_attempts = 3, .backoff = {2s, 2s}}}), no_tables_(no_tables) {}
  ~StoryWorld() override {
    for (const auto& instance : instances()) stop(*instance, false);
  }
  patterns::RecordingStore& store_of(const Instance& instance) override {
    if (instance.actor == stores_.size()) stores_.emplace_back(actors().back()->store, no_tables_);
    return stores_.at(instance.actor);
  }

 private:
  Store& no_tables_;
  std::deque<patterns::RecordingStore> stores_;
};

class Stories : public ::testing::Test {
 protected:
  Stories() {
    const auto logger = std::make_shared<spdlog::logger>("", std::make_shared<spdlog::sinks::ostream_sink_st>(said_));
    logger->set_pattern("%l %v");
    log_to(logger);
    script.on_send = [this](const std::string& saga_id, const std::string& request, const std::string& key) {
      diary_.name(saga_id, 's');
      said_ << (key.empty() ? "reads " : "sends ") << request << (key.empty() ? "" : " as ") << diary_.name(key, 'c')
            << "\n";
      interrupt(during_call_);
    };
  }
  ~Stories() override {
    world_.reset();
    log_to(nullptr);
    script = {};
  }
  void tell(const std::string& file) {
    expect_transcript(file, [this](std::string action) {
      // What only sets the scene is not shown.
      const bool is_shown = !action.starts_with("- ") && !action.starts_with("begin ");
      const bool is_overtaken = action.starts_with("& ");  // the next action comes before any loop runs
      if (action.starts_with("- ") || is_overtaken) take_word(action);
      const auto verb = take_word(action);
      if (action.starts_with("does")) {
        take_word(action);
        script.runs[verb] = action;
        return std::string();
      }
      if (verb == "meanwhile" || verb == "then") {
        (verb == "then" ? after_commit_ : during_call_) = action;
        return std::string();
      }
      play(verb, diary_.with_ids(action));
      if (is_overtaken) return std::string();
      world_->settle();
      for (const auto& instance : world_->instances()) {
        auto& actor = *world_->actors()[instance->actor];
        const bool is_watched = watched_.find(actor.role.part.name()) != std::string::npos;
        if (is_watched) instance->loops->housekeeper().step();
        said_ << diary_.changes(actor, world_->store_of(*instance), is_watched);
      }
      const auto said = said_.str();
      said_.str("");
      return is_shown ? diary_.numbered(said) : "";
    });
  }

 private:
  /// Plays an action once, in the middle of another one, at the newest instance of its participant.
  void interrupt(std::string& waiting_action) {
    if (waiting_action.empty()) return;
    auto action = diary_.with_ids(std::exchange(waiting_action, ""));
    const auto verb = take_word(action);
    play(verb, action, true);
  }

  void play(const std::string& verb, std::string rest, bool is_at_newest = false) {
    if (verb == "begin") return begin(rest);
    if (verb == "wait") return world_->clock().set(world_->clock().now() + std::chrono::seconds(std::stoi(rest)));
    const auto name = take_word(rest);
    if (verb == "publish") {
      static_cast<void>(world_->broker().publish(std::vector<Message>{{name, {{"Nats-Msg-Id", new_uuid()}}, rest}}));
      world_->step(*world_->instances().front(), StoryWorld::Loop::dispatcher);
      return;
    }
    const auto participant = name.substr(0, name.find('.'));
    auto& actor = world_->actor(participant);
    auto& instance = *world_->instances()[is_at_newest ? actor.instances.back() : actor.instances.front()];
    const auto& part = actor.role.part;
    if (verb == "tidy") return runtime::SupersededMessages(instance.loops->engine()).release(true, true);
    if (verb == "scale") {
      world_->step(world_->add_version(actor.role), StoryWorld::Loop::leases);
      return;
    }
    if (verb == "behind" || verb == "caught_up")
      return instance.loops->engine().environment().backlog.returned_at.store(
          verb == "behind" ? world_->clock().now() + 2s : TimePoint::min());
    if (verb == "conflicts") return conflicts(part);
    if (verb == "foreign") return give_notice_to(rest, part, instance);
    if (verb == "ask") return ask(part, instance, rest);
    const auto& step = part.step(name.substr(participant.size() + 1));
    const auto key = take_word(rest);
    const auto command = part.parse(step.declared->input, "");
    ASSERT_TRUE(pb::TextFormat::ParseFromString(rest, command.get()));
    if (verb == "notice" || verb == "hint" || verb == "store") {
      const runtime::Notice notice{
          &step, command->SerializeAsString(), part.key_of(*command), key, 60s, verb == "hint", verb != "store"};
      ASSERT_TRUE(instance.loops->notices().accept(std::span(&notice, 1)));
      return;
    }
    const runtime::CommandRequest request{
        .idempotency_key = key,
        .hash = "h" + std::to_string(rest.size()),
        .trace_context = next_traceparent(""),
        .webhook = verb == "hook",
        .if_match = verb == "stale" ? std::optional<std::string>("\"0\"") : std::nullopt};
    try {
      auto& commands = instance.loops->commands();
      const auto response = verb == "submit"
                                ? commands.run_in(*world_->store_of(instance).begin(), step, *command, request)
                                : commands.run(step, *command, request);
      said_ << response.status << " " << response.content_type << " ";
      for (const auto& [header, value] : response.headers) said_ << header << ":" << value << " ";
      std::istringstream body(response.body);
      for (std::string line; std::getline(body >> std::ws, line);) said_ << line;
      said_ << (response.cause.empty() ? "" : " because ") << response.cause << "\n";
    } catch (const Error& error) {
      said_ << "throws " << error.what() << "\n";
    }
  }

  /// `rest` names a saga, and then the participants to watch.
  void begin(std::string rest) {
    world_.reset();
    script.runs.clear();
    diary_ = {};
    const auto saga = take_word(rest);
    watched_ = rest;
    auto& [participants, roles] = casts_[saga];
    if (participants.empty())
      for (const auto& participant : participants = participants_of(saga)) {
        // A role of the test kit keeps no log.
        auto& role = roles.emplace_back(*participant);
        std::destroy_at(&role.log);
        std::construct_at(&role.log, role.part.name(), telemetry::Level::debug, telemetry::Format::text);
        std::destroy_at(&role.part);
        std::construct_at(&role.part, role.witness, std::map<std::string, std::chrono::milliseconds>(), &role.log);
        for (const auto& step : role.part.declared().steps)
          if (!step.continues.empty() && step.start == contract::Start::command) role.notice_steps.insert(step.name);
      }
    world_ = std::make_unique<StoryWorld>(no_tables_);
    for (auto& role : roles) world_->add(role);
    for (const auto& instance : world_->instances()) world_->step(*instance, StoryWorld::Loop::leases);
    for (const auto& actor : world_->actors()) actor->on_commit = [this] { interrupt(after_commit_); };
  }

  /// The first stored notice becomes one that another version has stored for this step.
  void give_notice_to(const std::string& step, const runtime::Part& part, const StoryWorld::Instance& instance) {
    const auto queue = runtime::notice_queue(part.name());
    const auto transaction = world_->store_of(instance).begin();
    const auto id = transaction->pending().look(queue, {}, 1).at(0).message_id;
    auto notice = transaction->pending().find_waiting(queue, id).value_or(WaitingMessage());
    notice.step = step;
    transaction->pending().remove_waiting(queue, std::span(&id, 1));
    transaction->pending().put_waiting(queue, std::span(&notice, 1));
    transaction->commit();
  }

  /// $first stands for the id of the participant's first pending message.
  void ask(const runtime::Part& part, const StoryWorld::Instance& instance, std::string text) {
    auto& store = world_->store_of(instance);
    for (const auto& queue : runtime::queues_of(part.name()))
      for (const auto& first : store.begin()->pending().look(queue, {}, 1))
        if (const auto at = text.find("$first"); at != std::string::npos) text.replace(at, 6, first.message_id);
    control::v1::Ask ask;
    ASSERT_TRUE(pb::TextFormat::ParseFromString("who: 'Ada' why: 'checked' " + text, &ask));
    control::v1::Answer answer;
    runtime::Desk({part.name(), part.fingerprint()}, store, world_->clock(), part.orchestrates()).answer(ask, answer);
    said_ << diary_.text_of(answer) << "\n";
  }

  /// For each step's call in several states: the steps of its saga that wait for it after its first five minutes. A
  /// step has a mark if it does not wait once it has an answered (!) or an unknown (?) call of its own.
  void conflicts(const runtime::Part& part) {
    using enum CallStatus::State;
    const auto now = world_->clock().now();
    std::vector<std::string> steps{"Newer"};
    for (const auto& step : part.declared().steps) steps.push_back(step.name);
    const auto call = [&](const std::string& job, const std::string& step, const std::string& kind) {
      return CallRecord{.saga_id = "saga",
                        .name = job,
                        .identity = kind == "older" ? "other" : job,
                        .step = step,
                        .aggregate = "a",
                        .job = job,
                        .status = {kind == "unknown" ? unknown : answered, CallStatus::Source::function},
                        .started_at = now - 5min,
                        .thrown = kind == "poll" ? CallRecord::Thrown::not_yet : CallRecord::Thrown::nothing};
    };
    for (const auto& caller : steps)
      for (const std::string kind : {"answered", "unknown", "poll", "older"}) {
        const auto waits = [&](const std::string& step, const std::string& own_kind, const std::string& saga = "saga",
                               std::chrono::seconds earlier = 0s) {
          std::vector calls{call("other", caller, kind)};
          if (!own_kind.empty()) calls.push_back(call("own", step, own_kind));
          return runtime::call_in_the_way(part, calls, "own", saga, {"b", "a"}, {step}, now - earlier) != nullptr;
        };
        said_ << caller << " " << kind << ":";
        for (const auto& step : steps) {
          if (waits(step, ""))
            said_ << " " << step << (waits(step, "answered") ? "" : "!") << (waits(step, "unknown") ? "" : "?");
          EXPECT_FALSE(waits(step, "", "another saga"));
          EXPECT_FALSE(waits(step, "answered", "another saga", 1s));
        }
        said_ << (waits(caller, "", "another saga", 1s) ? "" : " (holds up no other saga at first)") << "\n";
      }
  }

  struct Cast {
    std::vector<std::shared_ptr<Participant>> participants;
    std::deque<testing::Role> roles;
  };
  const SeededRandom random_{1};
  std::ostringstream said_;
  std::string during_call_;
  std::string after_commit_;
  std::map<std::string, Cast> casts_;
  memory::MemoryStore unused_{system_clock()};
  scripted::SqlStore no_tables_{unused_};  ///< it only takes savepoints
  std::unique_ptr<StoryWorld> world_;
  std::string watched_;
  Diary diary_;
};

TEST_F(Stories, OfCalls) { tell("calls.txt"); }
TEST_F(Stories, OfCommands) { tell("commands.txt"); }
TEST_F(Stories, OfResourcesTimersAndOperators) { tell("steps.txt"); }
TEST_F(Stories, OfWaitsAndNotices) { tell("waits.txt"); }
TEST_F(Stories, OfRaces) { tell("races.txt"); }
TEST_F(Stories, OfWhoWaitsForACall) { tell("conflicts.txt"); }

}  // namespace
}  // namespace quadrille::stories
