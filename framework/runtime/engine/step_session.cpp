#include "runtime/engine/step_session.hpp"

#include "core/busy.hpp"
#include "core/key.hpp"
#include "core/utf8.hpp"
#include "quadrille/sql.hpp"

namespace quadrille::runtime {

StepSession::StepSession(StepEnvironment& environment, const Job& job, Terms terms)
    : environment_(environment),
      terms_(terms),
      key_(job.about.key),
      has_attempt_(job.state.has_attempt),
      attempt_seen_at_(job.state.loaded_at),
      may_defer_(job.state.may_defer && !terms.habits.is_serial),
      lock_timeout_(environment.tuning.lock_timeout_after(job.state.busy_runs)),
      resources_(
          [this](auto resources, auto holders) {
            Quantities::Balances balances;
            read(
                [&](Transaction& transaction) { balances = transaction.quantities().read(resources, holders, false); });
            return balances;
          },
          environment.balances) {}

void StepSession::restart(Restart how) {
  if (result_.restart == Restart::no) result_.restart = how;
  throw Restart(how);
}

Places::Place StepSession::await(Places& places) {
  const auto asked = environment_.clock.steady();
  Places::Place place;
  while (!(place = places.take(std::chrono::seconds(1)))) guarded([] {});
  result_.database_time += environment_.clock.steady() - asked;
  return place;
}

void StepSession::guarded(const std::function<void()>& operation) {
  std::unique_lock lock(mutex_);
  if (phase_ == Phase::over || result_.restart != Restart::no) throw Restart();
  if (result_.error) std::rethrow_exception(result_.error);
  phase_ = Phase::in_statement;
  lock.unlock();
  const auto began = environment_.clock.steady();
  std::exception_ptr error;
  try {
    operation();
  } catch (const Busy&) {
    error = result_.error = std::current_exception();
  } catch (const std::exception&) {
    error = std::current_exception();
  } catch (...) {
    error = crash_ = std::current_exception();
  }
  lock.lock();
  phase_ = Phase::in_step;
  result_.database_time += environment_.clock.steady() - began;
  result_.has_failed |= error != nullptr;
  if (error) std::rethrow_exception(error);
}

void StepSession::open() {
  if (terms_.follows) restart(Restart::without_following);
  auto own = std::make_shared<OwnTransaction>();
  if (!takes_turns()) own->calling_place = await(environment_.calling_connections);
  own->place = await(environment_.sql_connections);
  guarded([&] {
    if (has_attempt_) own->for_calls = environment_.store.prepare_for_calls();
    own->transaction = environment_.store.begin();
    own->transaction->limit_lock_waits(lock_timeout_);
    result_.own = std::move(own);
  });
  is_open_ = true;
}

void StepSession::catch_up() {
  if (result_.deferred.changes.empty()) return;
  if (!is_open_) open();
  bool is_same = false;
  guarded([&] { is_same = repeat_deferred(*result_.own->transaction); });
  if (!is_same) restart(Restart::without_deferring);
}

bool StepSession::repeat_deferred(Transaction& transaction) try {
  for (const auto& change : std::exchange(result_.deferred.changes, {})) {
    if (const auto* resource = std::get_if<ResourceUse>(&change)) {
      if (resource->apply_to(transaction.quantities()) != resource->result) return false;
    } else if (const auto* statement = std::get_if<DeferredStatement>(&change)) {
      if (send(transaction, statement->text, statement->parameters) != statement->rows) return false;
    } else {
      transaction.end_step_sql();
    }
  }
  return true;
} catch (const Busy&) {
  throw;
} catch (const Error&) {
  return false;  // the step gets the error at its statement
}

void StepSession::use(const std::function<void(Transaction&)>& operation) {
  if (!has_attempt_) restart(Restart::without_deferring);
  if (!is_open_) open();
  catch_up();
  guarded([&] {
    result_.own->transaction->limit_lock_waits(lock_timeout_);
    operation(*result_.own->transaction);
  });
}

void StepSession::read(const std::function<void(Transaction&)>& operation) {
  if (is_open_) return use(operation);
  const auto place = await(environment_.reading_connections);
  guarded([&] { operation(*environment_.store.begin()); });
}

std::int64_t StepSession::change(ResourceUse resource) {
  constexpr auto most = BatchResources::max_amount;
  if (is_open_ || !may_defer_ || resource.amount < -most || resource.amount > most || !is_text(resource.resource))
    return StepDatabase::change(std::move(resource));
  try {
    resource.result = resources_.apply(resource);
  } catch (const StaleBalance&) {
    restart(Restart::without_deferring);
  }
  if (resource.result > most) return StepDatabase::change(std::move(resource));
  return std::get<ResourceUse>(result_.deferred.changes.emplace_back(std::move(resource))).result;
}

std::vector<SqlRow> StepSession::sql(std::string_view statement, std::span<const std::string> parameters) {
  const auto has_nul = [](const std::string& text) { return text.find('\0') != std::string::npos && text != sql_null; };
  auto shape = shape_of(statement);
  const auto target = shape.writes.empty() ? SqlWrite() : shape.writes.front();
  DeferredStatement plain{std::string(statement),
                          {parameters.begin(), parameters.end()},
                          target.table,
                          target.kind == SqlWrite::Kind::inserts};
  // Code for the older base classes may act on a result at once. The limit ends a loop that waits for an empty one.
  if (shape.only_confirms && environment_.part.steps_obey_rules() &&
      result_.deferred.changes.size() < environment_.tuning.max_assumed_rows) {
    shape.kind = SqlShape::Kind::write;
    plain.rows = {SqlRow{"1"}};
  }
  bool is_plain = !is_open_ && std::ranges::none_of(parameters, has_nul);
  if (is_plain) guarded([&] { is_plain = environment_.store.is_plain(shape); });
  if (is_plain && shape.kind == SqlShape::Kind::query && !has_deferred_sql_ && (may_defer_ || !takes_turns()))
    if (auto rows = query_alone(plain)) {
      plain.rows = std::move(*rows);
      return queries_.emplace_back(std::move(plain)).rows;
    }
  // What follows may write, so the queries that it relies on are repeated first.
  for (auto& query : std::exchange(queries_, {})) {
    query.table = target.table;
    if (takes_turns()) result_.deferred.changes.emplace_back(std::move(query));
  }
  std::vector<SqlRow> rows;
  if (is_plain && shape.kind == SqlShape::Kind::write && may_defer_) {
    rows = plain.rows;
    result_.deferred.changes.emplace_back(std::move(plain));
    has_deferred_sql_ = true;
  } else {
    use([&](Transaction& transaction) { rows = send(transaction, statement, parameters); });
  }
  return rows;
}

std::vector<SqlRow> StepSession::send(Transaction& transaction, std::string_view statement,
                                      std::span<const std::string> parameters) {
  if (auto& turn = result_.own->turn; !turn && takes_turns() && shape_of(statement).kind == SqlShape::Kind::query)
    turn = environment_.sql_turns.take();
  return transaction.step_sql(statement, parameters);
}

std::optional<std::vector<SqlRow>> StepSession::query_alone(const DeferredStatement& query) {
  if (terms_.follows_sql) restart(Restart::without_following);
  const auto place = await(environment_.sql_connections);
  std::optional<std::vector<SqlRow>> rows;
  try {
    guarded([&] {
      const auto transaction = environment_.store.begin();
      transaction->limit_lock_waits(lock_timeout_);
      rows = transaction->query_alone(query.text, query.parameters);
    });
  } catch (const Error& error) {
    if (dynamic_cast<const SqlError*>(&error) == nullptr) result_.error = std::current_exception();
    throw;
  }
  return rows;
}

void StepSession::end_sql() {
  if (is_open_) return StepDatabase::end_sql();
  if (has_deferred_sql_) result_.deferred.changes.emplace_back(Deferred::EndOfStep());
}

void StepSession::before_outside_call() {
  result_.has_called = true;
  if (!has_attempt_ || terms_.follows) restart(Restart::with_attempt);
  catch_up();
  guarded([this] {
    if (result_.own) result_.own->turn.reset();
  });
  may_defer_ &= queries_.empty();  // a second run might read other rows, and then leave this call out
  lock_timeout_ = environment_.tuning.longest_lock_timeout;  // from now on, giving up may mean calling again
}

void StepSession::check_attempt() {
  constexpr std::chrono::milliseconds too_short_for_a_takeover{300};
  const auto now = environment_.clock.now();
  if (now < attempt_seen_at_ + too_short_for_a_takeover && environment_.leases.current()) return;
  read([&, key = index_key(key_)](Transaction& transaction) {
    if (transaction.key_locks().lock(std::span(&key, 1)).attempts[key].owner != environment_.leases.owner())
      throw Contention("another instance has taken over the key of this step");
  });
  attempt_seen_at_ = now;
}

CallRecord StepSession::start_call(const CallStart& start) {
  CallRecord stored;
  check_attempt();
  guarded([&] { stored = environment_.store.start_call(start); });
  check_attempt();  // an instance that takes over after this finds the record
  return stored;
}

std::optional<StepSession::Result> StepSession::finish() {
  const std::scoped_lock lock(mutex_);
  if (std::exchange(phase_, Phase::over) == Phase::over) return std::nullopt;
  auto result = std::move(result_);
  if (crash_) std::rethrow_exception(crash_);
  if (result.own) result.own->transaction->limit_lock_waits({});
  return result;
}

std::shared_ptr<StepSession::OwnTransaction> StepSession::abandon() {
  const std::scoped_lock lock(mutex_);
  if (phase_ != Phase::in_step) return nullptr;
  phase_ = Phase::over;
  return result_.own ? std::move(result_.own) : std::make_shared<OwnTransaction>();
}

}  // namespace quadrille::runtime
