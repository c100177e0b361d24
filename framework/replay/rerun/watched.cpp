#include "replay/rerun/watched.hpp"

#include "replay/rerun/replayed_step.hpp"

#include <csignal>
#include <limits>
#include <optional>
#include <span>

namespace quadrille::rerun {

namespace {

/// Carries out what ReplayedStep lets through, on counted resources in memory and on the scratch database.
class WatchedStep final : public runtime::EffectStep {
 public:
  WatchedStep(Step& inner, Watch& watch, Ledger& ledger, OwnTables& tables)
      : EffectStep(inner), inner_(inner), watch_(watch), ledger_(ledger), tables_(tables) {}

  /// A rerun must not charge a card again.
  void run_call(detail::OutsideCall& call) const override {
    if (!watch_.makes_up_answers) watch_.stop("the answer to an outside call");
    // These decode as an empty JSON object for a Provider, as an empty message, and as zero or false.
    call.answer = call.answer_type == "string" ? "{}" : call.answer_type.starts_with('.') ? "" : "0";
    watch_.assume("the answer to a new call", "the test gives it an empty one, which you can replace in .outside()");
  }

  [[nodiscard]] bool hold(std::string_view resource, std::int64_t amount) override {
    auto& entry = at(resource);
    const auto before = entry;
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
    restore_on_undo(entry, before);
    return granted;
  }
  std::int64_t release(std::string_view resource) override {
    const auto amount = inner_.release(resource);
    restore_on_undo(at(resource), at(resource));
    at(resource).set_held(at(resource).held() - amount);
    return amount;
  }
  std::int64_t settle(std::string_view resource) override {
    const auto amount = inner_.settle(resource);
    restore_on_undo(at(resource), at(resource));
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
    on_undo([&entry = at(resource), delta] { entry.set_added(entry.added() - delta); });
    return done;
  }

  std::vector<Row> sql(std::string_view statement, std::span<const std::string> parameters) override {
    return tables_.transaction().step_sql().query(statement, parameters, {});
  }
  void write_sql(std::string_view statement, std::span<const std::string> parameters) override {
    sql(statement, parameters);
  }

 private:
  void perform(Effect& /*effect*/, const std::function<void()>& execute) const override { execute(); }

  casefile::v1::Resource& at(std::string_view resource) {
    auto& entry = ledger_[std::string(resource)];
    entry.set_name(std::string(resource));
    return entry;
  }
  void restore_on_undo(casefile::v1::Resource& entry, const casefile::v1::Resource& before) {
    on_undo([&entry, held = before.held(), taken = before.taken()] {
      entry.set_held(held);
      entry.set_taken(taken);
    });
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
  Step& inner_;
  Watch& watch_;
  Ledger& ledger_;
  OwnTables& tables_;
};

}  // namespace

void Watch::stop(const std::string& what) {
  asked.push_back(what);
  unanswerable = true;
  throw_if_stopped();
}

void Watch::throw_if_stopped() const {
  if (unanswerable)
    throw Error(Disposition::park, "the recording does not contain " + asked.back(), ReasonClass::contract);
  if (!ending_error.empty()) throw std::runtime_error(ending_error);
}

void Watch::assume(const std::string& what, const std::string& how) {
  assumed = what;
  effects.note_unchecked(what + "; " + how);
}

void WatchedParticipant::watch(Watch& watch) {
  watch_ = &watch;
  ledger_before_ = ledger_;
}

void WatchedParticipant::end_run(bool keeps) {
  if (!keeps) ledger_ = ledger_before_;
  tables_.end_step(keeps);
  if (tables_.has_scratch() && !tables_.can_run() &&
      std::ranges::count(watch_->performed, "sql", &control::v1::Effect::function) > 0)
    watch_->effects.note_unchecked("SQL on the scratch database, which has refused or missed a statement of this saga");
  if (watch_->record == nullptr) return;
  const bool was_kept = watch_->record->error().empty();
  if (was_kept && watch_->unanswerable) tables_.abandon();  // the recorded result stands in, but its writes are missing
  if (!keeps) return;
  for (const auto* omitted : watch_->effects.unused()) tables_.note_changed(*omitted);
  if (!was_kept) tables_.note_changed(*watch_->record);
}

std::unique_ptr<google::protobuf::Message> WatchedParticipant::handle(int step_index,
                                                                      const google::protobuf::Message& trigger,
                                                                      const Aggregate& aggregate, Step& step) {
  const auto run = [&]() -> Outcome {
    WatchedStep watched(step, *watch_, ledger_, tables_);
    if (!break_at_.empty() && break_at_ == watch_->run) {
      break_at_.clear();
      std::raise(SIGTRAP);
    }
    ReplayedStep replayed(watched, *watch_, tables_);
    Outcome outcome;
    try {
      outcome = inner_.handle(step_index, trigger, aggregate, replayed);
    } catch (const std::exception& error) {
      watch_->throw_if_stopped();
      if (watch_->assumed.empty() || dynamic_cast<const SqlError*>(&error) != nullptr) throw;
      watch_->stop(watch_->assumed + "; with a guess, the step throws: " + error.what());
    }
    watch_->throw_if_stopped();
    return outcome;
  };
  return around_ ? around_(step_index, step, run) : run();
}

}  // namespace quadrille::rerun
