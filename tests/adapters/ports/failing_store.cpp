#include "adapters/ports/failing_ports.hpp"
#include "core/busy.hpp"

namespace quadrille {
namespace {

Error lost_answer_error() { return {Disposition::retry, "the answer to the commit is lost (injected by the test)"}; }

class FailingTransaction final : public Transaction {
  using Fault = FaultsInTurn::Fault;
  using Values = std::span<const std::string>;

 public:
  FailingTransaction(std::unique_ptr<Transaction> inner, FaultsInTurn& faults, FaultsInTurn::Caller caller,
                     bool may_fail)
      : inner_(std::move(inner)), faults_(faults), caller_(caller), may_fail_(may_fail) {}

  EventLog& events() override { return use("events").events(); }
  Outbox& outbox() override { return use("outbox").outbox(); }
  Inbox& inbox() override { return use("inbox").inbox(); }
  AppliedVersions& versions() override { return use("versions").versions(); }
  PendingMessages& pending() override { return use("pending").pending(); }
  Deployments& deployments() override { return use("deployments").deployments(); }
  Deadlines& deadlines() override { return use("deadlines").deadlines(); }
  Quantities& quantities() override { return use("quantities").quantities(); }
  Leases& leases() override { return use("leases").leases(); }
  IdempotencyKeys& idempotency() override { return use("idempotency").idempotency(); }
  KeyLocks& key_locks() override { return use("key_locks").key_locks(); }
  SagaRecords& sagas() override { return use("sagas").sagas(); }
  AuditTrail& audit() override { return use("audit").audit(); }
  Calls& calls() override { return use("calls").calls(); }
  HistoryStore* history() override { return use("history").history(); }
  Pipeline* pipeline() override { return use("pipeline").pipeline(); }
  StepSql& step_sql() override { return use("step_sql").step_sql(); }

  BatchStart start_batch(const BatchStart::Question& question) override {
    std::string batch = "batch";
    if (!question.keys.empty()) batch += "+deliveries";
    if (!question.commands.empty()) batch += "+commands";
    if (!question.pending.empty()) batch += question.pending.front().first == timer_queue ? "+timers" : "+pending";
    return use(batch).start_batch(question);
  }
  std::vector<SqlRow> sql(std::string_view text, Values values) override { return use("sql").sql(text, values); }
  void savepoint() override { use("savepoint").savepoint(); }
  void roll_back_to_savepoint() override { inner_->roll_back_to_savepoint(); }
  void limit_lock_waits(std::chrono::milliseconds longest) override { inner_->limit_lock_waits(longest); }
  void check() override { use("check").check(); }

  std::vector<Outbox::Entry> commit() override {
    use("commit");
    if (strikes(Fault::lost_connection)) break_with("SELECT pg_terminate_backend(pg_backend_pid())");
    auto recorded = inner_->commit();
    if (strikes(Fault::lost_answer)) throw lost_answer_error();
    return recorded;
  }

 private:
  /// The first use of each part of the port makes another kind of transaction.
  Transaction& use(const std::string& part) {
    if (!parts_.insert(part).second) return *inner_;
    kind_ += part + " ";
    if (strikes(Fault::failed_statement)) break_with("DO $$ BEGIN RAISE out_of_memory; END $$");
    return *inner_;
  }
  bool strikes(Fault fault) {
    if (!may_fail_ || !faults_.strikes(fault, caller_, kind_)) return false;
    may_fail_ = false;
    return true;
  }
  /// The runtime's own next statement then gets an error.
  void break_with(const char* statement) {
    try {
      inner_->sql(statement, {});
    } catch (const Error&) {
      return;
    }
    throw std::logic_error(std::string("this statement has not failed: ") + statement);
  }

  const std::unique_ptr<Transaction> inner_;
  FaultsInTurn& faults_;
  const FaultsInTurn::Caller caller_;
  bool may_fail_;
  std::set<std::string> parts_;
  std::string kind_;
};

class FailingStore final : public Store {
  using Fault = FaultsInTurn::Fault;
  using Caller = FaultsInTurn::Caller;

 public:
  FailingStore(Store& inner, FaultsInTurn& faults) : inner_(inner), faults_(faults) {}

  std::unique_ptr<Transaction> begin() override {
    const Caller caller = __builtin_return_address(0);
    const bool may_fail = faults_.is_turn_of(caller);
    if (may_fail) connect(caller, "begin");
    return std::make_unique<FailingTransaction>(inner_.begin(), faults_, caller, may_fail);
  }
  TimePoint now() override {
    connect(__builtin_return_address(0), "now");
    return inner_.now();
  }
  TimePoint survey() override {
    connect(__builtin_return_address(0), "survey");
    return inner_.survey();
  }
  std::optional<std::vector<std::uint64_t>> remove_published(std::span<const std::uint64_t> positions,
                                                             const Lease& lease, std::string_view owner) override {
    const Caller caller = __builtin_return_address(0);
    connect(caller, "remove_published");
    auto removed = inner_.remove_published(positions, lease, owner);
    if (faults_.strikes(Fault::lost_answer, caller, "remove_published")) throw lost_answer_error();
    return removed;
  }
  CallRecord start_call(const CallStart& start) override {
    const Caller caller = __builtin_return_address(0);
    const auto kind = "start_call of " + start.record.step;
    connect(caller, kind);
    auto stored = inner_.start_call(start);
    if (faults_.strikes(Fault::lost_answer, caller, kind)) throw lost_answer_error();
    return stored;
  }
  void maintain() override {
    connect(__builtin_return_address(0), "maintain");
    inner_.maintain();
  }
  void rest_what_is_behind() override {
    connect(__builtin_return_address(0), "rest_what_is_behind");
    inner_.rest_what_is_behind();
  }
  bool await_ring(std::chrono::milliseconds longest) override {
    connect(__builtin_return_address(0), "await_ring");
    return inner_.await_ring(longest);
  }

  Outlook outlook() const override { return inner_.outlook(); }
  std::shared_ptr<void> prepare_for_calls() override { return inner_.prepare_for_calls(); }
  void ring() override { inner_.ring(); }

 private:
  /// Throws what the pool throws while the server is away.
  void connect(Caller caller, const std::string& what) {
    if (faults_.strikes(Fault::lost_connection, caller, what)) throw Busy("no connection (injected by the test)");
  }

  Store& inner_;
  FaultsInTurn& faults_;
};

}  // namespace

std::unique_ptr<Store> failing_store(Store& postgres, FaultsInTurn& faults) {
  return std::make_unique<FailingStore>(postgres, faults);
}

}  // namespace quadrille
