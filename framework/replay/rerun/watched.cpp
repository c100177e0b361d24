#include "replay/rerun/watched.hpp"

#include "core/sql_statement.hpp"
#include "memory/memory_store.hpp"
#include "replay/rerun/replayed_step.hpp"

#include <csignal>
#include <limits>
#include <optional>
#include <span>

namespace quadrille::rerun {

namespace {

class WatchedStep final : public Step {
 public:
  WatchedStep(Step& inner, Watch& watch, Ledger& ledger, bool has_tables)
      : inner_(inner), watch_(watch), ledger_(ledger), has_tables_(has_tables) {}

  [[nodiscard]] const std::string& saga_id() const override { return inner_.saga_id(); }
  [[nodiscard]] const std::string& key() const override { return inner_.key(); }
  [[nodiscard]] std::chrono::system_clock::time_point now() const override { return inner_.now(); }
  [[nodiscard]] AlreadyRecorded already_recorded() override { return inner_.already_recorded(); }
  [[nodiscard]] detail::Runner* step_runner() const override { return runtime_of(inner_).step_runner(); }
  [[nodiscard]] bool undoes_calls() override { return watch_.effects && watch_.effects->has_effects(); }
  void note_exchange(std::function<void()> /*undone*/) override { inner_.note_exchange(std::exchange(undo_, {})); }

  /// A rerun must not charge a card again.
  void run_call(detail::OutsideCall& call) const override {
    if (call.effect == "calls") refuse("the outside calls of step " + std::string(call.request.value_or("")));
    if (!call.is_optional()) refuse("the answer to an outside call");
  }

  [[nodiscard]] const google::protobuf::Message* recorded_outcome() const override {
    watch_.used_outcome = true;
    return watch_.recorded.get();
  }

  [[nodiscard]] bool hold(std::string_view resource, std::int64_t amount) override {
    auto& entry = at(resource);
    const bool already = entry.held() > 0;
    if (!already)
      answer_from_outcome("whether " + std::to_string(amount) + " of " + std::string(resource) + " was free");
    if (!already && !watch_.said_no) static_cast<void>(inner_.add(resource, amount));  // so that it is free
    bool granted = inner_.hold(resource, amount);
    if (already && !granted && !watch_.said_no) {  // another item of a fan-out adds to the hold
      granted = inner_.add(resource, amount) && inner_.hold(resource, amount);
      entry.set_held(entry.held() + amount);
    }
    if (granted && !already) entry.set_held(amount);
    if (!already) note_wanted(resource, amount, granted);
    return granted;
  }
  std::int64_t release(std::string_view resource) override {
    const auto amount = inner_.release(resource);
    at(resource).set_held(at(resource).held() - amount);
    return amount;
  }
  std::int64_t settle(std::string_view resource) override {
    const auto amount = inner_.settle(resource);
    at(resource).set_held(at(resource).held() - amount);
    at(resource).set_taken(at(resource).taken() + amount);
    return amount;
  }
  [[nodiscard]] bool add(std::string_view resource, std::int64_t delta) override {
    if (delta < 0) {
      answer_from_outcome("whether " + std::to_string(-delta) + " of " + std::string(resource) + " was free");
      note_wanted(resource, -delta, !watch_.said_no);
      if (watch_.said_no) return inner_.add(resource, -std::numeric_limits<std::int64_t>::max());  // never free
      static_cast<void>(inner_.add(resource, -delta));  // so that it is free
    }
    const bool done = inner_.add(resource, delta);
    if (done) at(resource).set_added(at(resource).added() + delta);
    undo_ = [&entry = at(resource), delta] { entry.set_added(entry.added() - delta); };
    return done;
  }

  void deadline(std::string_view timer_step, std::chrono::milliseconds after) override {
    inner_.deadline(timer_step, after);
    watch_.chosen[std::string(timer_step)] = after;
  }

  [[nodiscard]] Round round() const override { return inner_.round(); }
  void set_timer(std::string_view timer_step, std::optional<std::chrono::milliseconds> after) override {
    runtime_of(inner_).set_timer(timer_step, after);
  }
  std::vector<Row> sql(std::string_view statement, std::span<const std::string> parameters) override {
    if (asks_for_rows(statement)) refuse("the rows of `" + std::string(statement) + "`");
    if (watch_.tables != nullptr) return watch_.tables->step_sql(statement, parameters);
    if (has_tables_) return inner_.sql(statement, parameters);
    return {};  // what a statement that only writes answers with
  }

 private:
  casefile::v1::Resource& at(std::string_view resource) {
    auto& entry = ledger_[std::string(resource)];
    entry.set_name(std::string(resource));
    return entry;
  }
  void note_wanted(std::string_view resource, std::int64_t amount, bool granted) {
    auto& wanted = watch_.wanted.emplace_back();
    wanted.set_resource(std::string(resource));
    wanted.set_amount(amount);
    wanted.set_granted(granted);
  }
  /// A step that did not say no had what it wanted, one that did had not (contracts: holds, failure).
  void answer_from_outcome(const std::string& question) {
    if (!watch_.outcome_recorded) watch_.asked.push_back(question + " (answered: yes)");
  }
  [[noreturn]] void refuse(const std::string& what) const {
    watch_.asked.push_back(what);
    watch_.unanswerable = true;
    throw Error(Disposition::park, "the recording does not contain " + what, ReasonClass::contract);
  }

  Step& inner_;
  Watch& watch_;
  Ledger& ledger_;
  const bool has_tables_;
  std::function<void()> undo_;  ///< of the last add() in the ledger
};

}  // namespace

std::unique_ptr<Store> WatchedParticipant::empty_store(const Clock& clock) const {
  return scratch_ ? scratch_() : std::make_unique<memory::MemoryStore>(clock);
}

std::unique_ptr<google::protobuf::Message> WatchedParticipant::handle(int step_index,
                                                                      const google::protobuf::Message& trigger,
                                                                      const Aggregate& aggregate, Step& step) {
  const auto run = [&]() -> Outcome {
    WatchedStep watched(step, *watch_, ledger_, scratch_ != nullptr);
    if (!break_at_.empty() && break_at_ == watch_->run) {
      break_at_.clear();
      std::raise(SIGTRAP);
    }
    if (!watch_->effects) return inner_.handle(step_index, trigger, aggregate, watched);
    ReplayedStep replayed(watched, *watch_, *watch_->effects);
    return inner_.handle(step_index, trigger, aggregate, replayed);
  };
  return around_ ? around_(step_index, trigger, step, run) : run();
}

}  // namespace quadrille::rerun
