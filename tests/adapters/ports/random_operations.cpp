#include "adapters/ports/random_operations.hpp"

#include "adapters/ports/random_rows.hpp"

namespace quadrille {
namespace random_operations {
namespace {

using Text = RowText;
using Names = RandomRows::Names;
constexpr std::size_t no_limit = 1000;

/// Returns its result as text.
template <class Target>
struct Operation {
  const char* name;
  std::string (*apply)(RandomRows& draw, Target& target);
};

/// The operations on tables that depend on each other.
struct Area {
  std::vector<Operation<Transaction>> writes;
  std::vector<Operation<Transaction>> reads;
  /// The store may refuse these, as late as the commit. Nothing else follows them in their transaction.
  std::vector<Operation<Transaction>> last_writes;
  /// These have a transaction of their own.
  std::vector<Operation<Store>> of_store;
};

std::uint64_t length_of(Transaction& transaction, const StreamName& stream) {
  return transaction.events().load(std::span(&stream, 1))[stream].size();
}

/// `error` is added to the versions of the last stream.
std::vector<Event> next_events(RandomRows& draw, Transaction& transaction, int error) {
  std::vector<Event> events;
  const auto streams = draw.some_of(draw.streams);
  for (const auto& stream : streams) {
    const auto length = static_cast<std::int64_t>(length_of(transaction, stream));
    auto version = std::max<std::int64_t>(1, length + 1 + (stream == streams.back() ? error : 0));
    for (auto count = 1 + draw.below(2); count > 0; --count)
      events.push_back(draw.event(stream, static_cast<std::uint64_t>(version++)));
  }
  return events;
}

std::vector<std::uint64_t> some_positions(RandomRows& draw) {
  std::vector<std::uint64_t> positions;
  for (const auto& id : draw.few_of(draw.event_ids))
    if (draw.positions.contains(id)) positions.push_back(draw.positions.at(id));
  return positions;
}

std::string ids_at(const RandomRows& draw, const std::vector<std::uint64_t>& positions) {
  Names ids;
  for (const auto& [id, position] : draw.positions)
    if (std::count(positions.begin(), positions.end(), position) > 0) ids.push_back(id);
  return Text::fields(positions.size(), ids);
}

Area event_area() {
  Area area;
  area.writes = {
      {"append",
       [](RandomRows& draw, Transaction& transaction) {
         transaction.events().append(next_events(draw, transaction, 0));
         return std::string();
       }},
      {"keep a snapshot",
       [](RandomRows& draw, Transaction& transaction) {
         const auto stream = draw.stream();
         const auto length = static_cast<std::uint32_t>(length_of(transaction, stream));
         if (length == 0) return std::string();
         const Snapshot snapshot{draw.number(1, length), draw.binary()};
         transaction.events().keep(stream, snapshot, draw.one_of({"old shape", "new shape"}));
         return std::string();
       }},
      {"remove from the outbox",
       [](RandomRows& draw, Transaction& transaction) {
         return ids_at(draw, transaction.outbox().remove(some_positions(draw)));
       }},
  };
  area.reads = {
      {"load_rest",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::of(transaction.events().load_rest(draw.stream_rests(), draw.one_of(draw.shapes)));
       }},
      {"load_page",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::of(transaction.events().load_page(draw.stream_rests(), draw.one_of(draw.shapes)));
       }},
      {"find events",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::of(transaction.events().find(draw.few_of(draw.event_ids)));
       }},
      {"oldest in the outbox",
       [](RandomRows& draw, Transaction& transaction) { return Text::of(transaction.outbox().oldest(draw.page())); }},
      {"oldest_except",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::of(transaction.outbox().oldest_except(draw.some_of(draw.streams), draw.page()));
       }},
      {"oldest_after",
       [](RandomRows& draw, Transaction& transaction) {
         const auto positions = some_positions(draw);
         return Text::of(transaction.outbox().oldest_after(positions.empty() ? 0 : positions.front(), draw.page()));
       }},
      {"gone from the outbox",
       [](RandomRows& draw, Transaction& transaction) {
         return ids_at(draw, transaction.outbox().gone(some_positions(draw)));
       }},
      {"backlog of the outbox",
       [](RandomRows& draw, Transaction& transaction) {
         const auto backlog = transaction.outbox().backlog(draw.number(1, 20));
         return Text::fields(backlog.entries, backlog.oldest.has_value());
       }},
  };
  area.last_writes = {
      {"append at any version",
       [](RandomRows& draw, Transaction& transaction) {
         transaction.events().append(next_events(draw, transaction, static_cast<int>(draw.below(3)) - 1));
         return std::string();
       }},
      {"append_last",
       [](RandomRows& draw, Transaction& transaction) {
         transaction.events().append_last(next_events(draw, transaction, static_cast<int>(draw.below(3)) - 1));
         return std::string();
       }},
  };
  area.of_store = {
      {"read_all",
       [](RandomRows& draw, Store& store) {
         const auto size = draw.number(5, 40);
         std::string text;
         for (EventLog::Position after;;) {
           const auto page = store.begin()->events().read_all(after, size);
           if (page.empty()) return text;
           after = page.back().first;
           text += Text::fields(page.size(), page.front().second, page.back().second);
         }
       }},
      {"remove_published",
       [](RandomRows& draw, Store& store) {
         const Lease lease{"relay", draw.number(1, 2)};
         const auto removed = store.remove_published(some_positions(draw), lease, draw.one_of(draw.owners));
         return removed ? ids_at(draw, *removed) : "fenced";
       }},
  };
  return area;
}

/// A store may leave out the payloads of these.
std::vector<WaitingMessage> without_payloads(std::vector<WaitingMessage> rows) {
  for (auto& row : rows) row.message.payload.clear();
  return rows;
}

std::string put_events(RandomRows& draw, Transaction& transaction) {
  std::vector<WaitingMessage> rows;
  for (const auto& id : draw.few_of(draw.message_ids)) rows.push_back(draw.pending_event(id));
  transaction.pending().put_waiting(RandomRows::participant, rows);
  return {};
}

std::string put_notices(RandomRows& draw, Transaction& transaction) {
  std::vector<WaitingMessage> rows;
  for (const auto& id : draw.few_of(draw.notice_ids)) rows.push_back(draw.pending_notice(id));
  transaction.pending().put_waiting(RandomRows::notices, rows);
  return {};
}

std::string any_queue(RandomRows& draw) {
  return draw.one_of({RandomRows::participant, RandomRows::participant, RandomRows::participant, RandomRows::notices});
}

/// Each store fills a page in its own way, but only from the messages that are due.
std::string take_due_messages(RandomRows& draw, Transaction& transaction) {
  const auto queue = any_queue(draw);
  const auto now = draw.time();
  const auto reacts = draw.one_in(2) ? draw.noted(draw.types) : draw.some_of(draw.types);
  const auto steps = draw.few_of(draw.steps);
  const auto ids = draw.few_of(draw.message_ids);
  const auto steps_unless_kept = draw.few_of(draw.steps);
  const PendingMessages::Skipped skipped{steps, ids, steps_unless_kept};
  const auto all = Text::in_any_order(transaction.pending().take_due(queue, now, no_limit, reacts, skipped));
  std::string page;
  for (const auto& row : transaction.pending().take_due(queue, now, draw.page(), reacts, skipped))
    page += all.find(Text::of(row)) == std::string::npos ? "not due " : "due ";
  return page + all;
}

PendingMessages::Filter pending_filter(RandomRows& draw) {
  PendingMessages::Filter filter;
  const auto is_set = [&](const std::string& member) { return draw.one_in(7) && !draw.noted(member).empty(); };
  if (is_set("message_ids")) filter.message_ids = draw.some_of(draw.message_ids);
  if (is_set("saga_id")) filter.saga_id = draw.one_of(draw.sagas);
  if (is_set("reason")) filter.reason = draw.one_of({"bank", "%", "_"});
  if (is_set("reason_class")) filter.reason_class = ReasonClass::business;
  if (is_set("after")) filter.after = {draw.time(), "a1"};
  if (is_set("kind")) filter.kind = static_cast<PendingKind>(draw.number(0, 3));
  if (is_set("waits_for")) filter.waits_for = WaitsFor::turn;
  filter.stuck = is_set("stuck");
  filter.needs_settlement = is_set("needs_settlement");
  return filter;
}

std::string start_batch(RandomRows& draw, Transaction& transaction) {
  std::vector<Lease> leases;
  if (draw.one_in(4)) leases.push_back({draw.one_of(draw.lease_names), 1});
  const auto deliveries = draw.deliveries();
  const auto heard = draw.some_of(draw.streams);
  const auto aggregates = draw.stream_rests();
  const auto shape = draw.one_of(draw.shapes);
  const auto reacts = draw.some_of(draw.types);
  const auto keys = draw.few_of(draw.keys);
  const auto commands = draw.few_of(draw.jobs);
  const auto requests = draw.some_of(draw.requests);
  std::vector<PendingName> pending;
  for (const auto& id : draw.few_of(draw.message_ids)) pending.emplace_back(RandomRows::participant, id);
  const auto whole_streams = draw.stream_rests();
  const auto notice_streams = draw.some_of(draw.streams);
  const auto notice_aggregates = draw.some_of(draw.keys);
  const auto start = transaction.start_batch({leases, "one", RandomRows::participant, deliveries, heard, aggregates,
                                              shape, reacts, keys, commands, requests, pending, whole_streams,
                                              RandomRows::notices, notice_streams, notice_aggregates});
  // The caller has to roll back, because PostgreSQL has claimed the messages all the same.
  if (!start.leases_held) throw Error(Disposition::retry, "the leases are not held");
  return Text::fields(start.claimed, start.applied, start.waiting, start.histories, start.calls, start.responses,
                      start.pending, start.first_pages, start.oldest_notices, without_payloads(start.notices_in_line));
}

Area inbox_area() {
  Area area;
  area.writes = {
      {"put events", put_events},
      {"put events", put_events},
      {"put notices", put_notices},
      {"remove pending messages",
       [](RandomRows& draw, Transaction& transaction) {
         transaction.pending().remove_waiting(draw.consumer(), draw.few_of(draw.message_ids));
         transaction.pending().remove_waiting(RandomRows::notices, draw.few_of(draw.notice_ids));
         return std::string();
       }},
      {"wake_untried",
       [](RandomRows& draw, Transaction& transaction) {
         transaction.pending().wake_untried(RandomRows::notices, draw.few_of(draw.notice_ids));
         return std::string();
       }},
      {"wake_notices",
       [](RandomRows& draw, Transaction& transaction) {
         std::map<StreamName, std::string> aggregates;
         for (const auto& stream : draw.some_of(draw.streams)) aggregates[stream] = draw.one_of(draw.keys);
         transaction.pending().wake_notices(RandomRows::notices, aggregates);
         return std::string();
       }},
      {"claim and apply",
       [](RandomRows& draw, Transaction& transaction) {
         const auto consumer = draw.consumer();
         std::map<StreamName, std::uint64_t> versions;
         for (const auto& stream : draw.some_of(draw.streams))
           versions[stream] = draw.number(1, draw.one_in(9) ? 3 : 1);
         transaction.versions().set_applied(consumer, versions);
         return Text::of(transaction.inbox().claim(consumer, draw.deliveries()));
       }},
  };
  area.reads = {
      {"take due messages", take_due_messages},
      {"take due messages", take_due_messages},
      {"take due messages", take_due_messages},
      {"claimed and applied",
       [](RandomRows& draw, Transaction& transaction) {
         const auto consumer = draw.consumer();
         Names ids;
         for (const auto& key : draw.deliveries()) ids.push_back(key.message_id);
         return Text::fields(transaction.inbox().claimed(consumer, ids),
                             transaction.versions().applied(consumer, draw.some_of(draw.streams)));
       }},
      {"heads of the streams",
       [](RandomRows& draw, Transaction& transaction) {
         const auto queue = any_queue(draw);
         const auto stream = draw.stream();
         auto& pending = transaction.pending();
         return Text::fields(pending.waiting_streams(queue, draw.some_of(draw.streams), draw.some_of(draw.types)),
                             pending.oldest_waiting(queue, stream),
                             Text::in_any_order(pending.passed_items(queue, stream)));
       }},
      {"following",
       [](RandomRows& draw, Transaction& transaction) {
         std::map<StreamName, std::uint64_t> versions;
         for (const auto& stream : draw.some_of(draw.streams)) versions[stream] = draw.number(0, 3);
         const auto rows = transaction.pending().following(any_queue(draw), versions, draw.page());
         return Text::column(rows, &WaitingMessage::version) + Text::in_any_order(rows);
       }},
      {"untried",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::in_any_order(without_payloads(transaction.pending().untried(
             RandomRows::participant, draw.some_of(draw.sagas), draw.few_of(draw.keys), draw.some_of(draw.types))));
       }},
      {"notices_in_line",
       [](RandomRows& draw, Transaction& transaction) {
         const auto aggregates = draw.some_of(Names{"", "a", "b", "c"});
         return Text::of(
             without_payloads(transaction.pending().notices_in_line(RandomRows::notices, aggregates, draw.page())));
       }},
      {"look",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::of(transaction.pending().look(any_queue(draw), pending_filter(draw), draw.number(1, 12)));
       }},
      {"find_waiting",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::of(transaction.pending().find_waiting(draw.consumer(), draw.one_of(draw.message_ids)));
       }},
      {"count_waiting",
       [](RandomRows& draw, Transaction& transaction) {
         const auto queue = any_queue(draw);
         std::uint64_t first_ones = 0;
         for (const auto& count : transaction.pending().count_waiting(queue, draw.page())) first_ones += count.messages;
         return Text::fields(first_ones, Text::in_any_order(transaction.pending().count_waiting(queue, no_limit)));
       }},
  };
  area.last_writes = {
      {"start_batch", start_batch},
      {"claim_last",
       [](RandomRows& draw, Transaction& transaction) {
         transaction.inbox().claim_last(draw.consumer(), draw.deliveries());
         return std::string();
       }},
  };
  return area;
}

Area timer_area() {
  Area area;
  area.writes = {
      {"arm",
       [](RandomRows& draw, Transaction& transaction) {
         transaction.deadlines().arm(std::vector{draw.timer(), draw.timer()});
         return std::string();
       }},
      {"add pending timers",
       [](RandomRows& draw, Transaction& transaction) {
         const auto kind = draw.one_in(3) ? PendingKind::withdrawal : PendingKind::timer;
         transaction.pending().add_waiting(timer_queue, std::vector{pending_timer(draw.timer(), kind, draw.time())});
         return std::string();
       }},
      {"remove pending timers",
       [](RandomRows& draw, Transaction& transaction) {
         transaction.pending().remove_waiting(timer_queue, draw.few_of(draw.timer_ids));
         return std::string();
       }},
      {"remove timers",
       [](RandomRows& draw, Transaction& transaction) {
         for (const auto& id : draw.few_of(draw.timer_ids)) transaction.deadlines().remove(id);
         return std::string();
       }},
      {"change timers",
       [](RandomRows& draw, Transaction& transaction) {
         transaction.deadlines().change(std::vector{draw.timer_change(), draw.timer_change(), draw.timer_change()});
         return std::string();
       }},
      {"hurry",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::in_any_order(
             transaction.deadlines().hurry(draw.one_of(draw.sagas), draw.one_of(draw.steps), draw.time()));
       }},
  };
  area.reads = {
      {"take due timers",
       [](RandomRows& draw, Transaction& transaction) {
         const auto now = draw.time();
         const auto steps = draw.some_of(Names{"Charge", "Ship"});
         auto& timers = transaction.deadlines();
         return Text::fields(Text::column(timers.take_due(now, draw.page(), steps), &Deadline::due_at),
                             Text::in_any_order(timers.take_due(now, no_limit, steps)));
       }},
      {"pending timers",
       [](RandomRows& /*draw*/, Transaction& transaction) {
         return Text::in_any_order(transaction.pending().look(timer_queue, {}, no_limit));
       }},
      {"timers_of",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::in_any_order(
             transaction.pending().timers_of({{draw.one_of(draw.sagas), draw.one_of(draw.keys)}}));
       }},
      {"armed",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::of(transaction.deadlines().armed(draw.one_of(draw.sagas), draw.page()));
       }},
      {"backlog of the timers",
       [](RandomRows& draw, Transaction& transaction) {
         const auto backlog = transaction.deadlines().backlog(draw.number(1, 8));
         return Text::fields(backlog.entries, backlog.oldest);
       }},
  };
  return area;
}

/// The store in memory also finds the saga of any other call, because a test names a saga by the key of its call.
std::string saga_of_call(RandomRows& draw, Transaction& transaction) {
  const auto name = draw.one_of(draw.call_names);
  for (const auto& call : transaction.calls().of_saga(name.substr(0, 2), "", "")) {
    const bool is_findable = call.is_pending() || call.is_abandoned() || call.has_answer();
    if (call.name == name && !is_findable) return {};
  }
  return transaction.calls().saga_of(name);
}

Area call_area() {
  Area area;
  area.writes = {
      {"start a call",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::of(
             transaction.calls().start(draw.call(draw.one_of(draw.call_names)), draw.noted(draw.one_in(3))));
       }},
      {"put calls",
       [](RandomRows& draw, Transaction& transaction) {
         std::vector<CallRecord> calls;
         for (const auto& name : draw.few_of(draw.call_names)) calls.push_back(draw.call(name));
         transaction.calls().put(calls);
         return std::string();
       }},
      {"shorten calls",
       [](RandomRows& draw, Transaction& transaction) {
         transaction.calls().shorten(draw.few_of(draw.sagas), draw.time());
         return std::string();
       }},
  };
  area.reads = {
      {"of_jobs",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::of(transaction.calls().of_jobs(draw.few_of(draw.keys), draw.some_of(draw.jobs)));
       }},
      {"of_saga",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::of(transaction.calls().of_saga(draw.one_of(draw.sagas), draw.one_of({"", "", "Charge"}),
                                                     draw.one_of({"", "", "a"})));
       }},
      {"unknown calls",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::of(transaction.calls().unknown(draw.time(), draw.number(1, 8)));
       }},
      {"saga_of", saga_of_call},
  };
  area.of_store = {
      {"start_call",
       [](RandomRows& draw, Store& store) {
         CallStart start{draw.call(draw.one_of(draw.call_names)), draw.noted(draw.one_in(3))};
         for (const auto& name : draw.few_of(draw.call_names))
           if (name != start.record.name) start.earlier.push_back(draw.call(name));
         if (draw.one_in(2)) start.retry = pending_timer(draw.timer(), PendingKind::command, draw.time());
         return Text::of(store.start_call(start));
       }},
      {"maintain",
       [](RandomRows&, Store& store) {
         store.maintain();
         return std::string();
       }},
  };
  return area;
}

/// Decides like a batch, and sometimes from a balance or a hold that has changed since.
std::string write_settlement(RandomRows& draw, Transaction& transaction) {
  Quantities::Settlement settlement;
  for (const auto& resource : draw.some_of(draw.resources)) {
    const auto holder = draw.one_of(draw.sagas);
    std::int64_t before = draw.noted(draw.one_in(9) ? 1 : 0);
    for (const auto& hold : transaction.quantities().read({}, std::span(&holder, 1), draw.one_in(2)).holds)
      if (hold.resource == resource) before += hold.amount;
    auto& change = settlement.resources[resource];
    change.writes = draw.noted(!draw.one_in(4));
    if (change.writes) {
      const std::int64_t after = draw.number(0, 2);
      settlement.holds[{resource, holder}] = {before, after, draw.time()};
      change.held = after - before;
      change.total = static_cast<std::int64_t>(draw.number(0, 4)) - 2;
    }
    change.lowest = std::max<std::int64_t>(change.held - change.total, draw.number(0, 1));
    if (draw.one_in(5)) change.highest = draw.number(0, 9);
  }
  transaction.quantities().write(settlement);
  return {};
}

std::string add_to_resource(RandomRows& draw, Transaction& transaction) {
  const auto resource = draw.one_of(draw.resources);
  return Text::of(transaction.quantities().add(resource, draw.noted(static_cast<int>(draw.below(12)) - 5)));
}

std::string place_hold(RandomRows& draw, Transaction& transaction) {
  const auto placed = transaction.quantities().place(draw.one_of(draw.resources), draw.one_of(draw.sagas),
                                                     draw.number(1, 4), draw.time());
  return Text::fields(placed.placed, placed.existing);
}

Area resource_area() {
  Area area;
  area.writes = {
      {"add", add_to_resource},
      {"place", place_hold},
      {"release",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::of(transaction.quantities().release(draw.one_of(draw.resources), draw.one_of(draw.sagas)));
       }},
      {"settle",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::of(transaction.quantities().settle(draw.one_of(draw.resources), draw.one_of(draw.sagas)));
       }},
      {"shorten holds",
       [](RandomRows& draw, Transaction& transaction) {
         transaction.quantities().shorten(draw.some_of(draw.sagas), draw.time());
         return std::string();
       }},
      {"add and place after a savepoint, and roll back to it",
       [](RandomRows& draw, Transaction& transaction) {
         transaction.savepoint();
         auto results = add_to_resource(draw, transaction);
         results += place_hold(draw, transaction);
         transaction.roll_back_to_savepoint();
         return results;
       }},
  };
  area.reads = {
      {"find a resource",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::of(transaction.quantities().find(draw.one_of(draw.resources)));
       }},
      {"read balances",
       [](RandomRows& draw, Transaction& transaction) {
         const auto balances =
             transaction.quantities().read(draw.some_of(draw.resources), draw.some_of(draw.sagas), draw.one_in(2));
         return Text::fields(balances.free, Text::in_any_order(balances.holds));
       }},
      {"expired holds",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::column(transaction.quantities().expired(draw.time(), draw.page()), &Quantities::Hold::expires_at);
       }},
  };
  area.last_writes = {
      {"write a settlement", write_settlement},
      {"write a settlement", write_settlement},
      {"add nearly too much, and take it again",
       [](RandomRows& draw, Transaction& transaction) {
         const auto resource = draw.one_of(draw.resources);
         const auto amount = INT64_MAX - draw.number(0, 9);
         const bool has_added = transaction.quantities().add(resource, amount);
         return Text::fields(has_added, transaction.quantities().add(resource, -amount));
       }},
  };
  return area;
}

std::vector<KeyLocks::Attempt> attempts_of_one_owner(RandomRows& draw) {
  const auto owner = draw.one_of(draw.owners);
  std::vector<KeyLocks::Attempt> attempts;
  for (const auto& key : draw.some_of(draw.keys)) attempts.push_back(draw.attempt(key, owner));
  return attempts;
}

Area lease_area() {
  Area area;
  area.writes = {
      {"acquire",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::in_any_order(
             transaction.leases().acquire(draw.few_of(draw.lease_names), draw.one_of(draw.owners), draw.lifetime()));
       }},
      {"acquire_some",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::in_any_order(transaction.leases().acquire_some(
             draw.some_of(draw.lease_names), draw.one_of(draw.owners), draw.lifetime(), draw.number(0, 2)));
       }},
      {"give_back",
       [](RandomRows& draw, Transaction& transaction) {
         transaction.leases().give_back(draw.few_of(draw.lease_names), draw.one_of(draw.owners));
         return std::string();
       }},
      {"release leases",
       [](RandomRows& draw, Transaction& transaction) {
         transaction.leases().release(draw.one_of({"one", "two", "three", "four"}));
         return std::string();
       }},
      {"begin attempts",
       [](RandomRows& draw, Transaction& transaction) {
         transaction.key_locks().begin(attempts_of_one_owner(draw));
         return std::string();
       }},
      {"end attempts",
       [](RandomRows& draw, Transaction& transaction) {
         transaction.key_locks().end(attempts_of_one_owner(draw));
         return std::string();
       }},
  };
  area.reads = {
      {"count leases",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::fields(transaction.leases().held(draw.one_of({"", "lane-", "relay"})),
                             transaction.leases().instances().alive);
       }},
      {"verify",
       [](RandomRows& draw, Transaction& transaction) {
         std::vector<Lease> leases;
         for (const auto& name : draw.few_of(draw.lease_names)) leases.push_back({name, draw.number(1, 3)});
         return Text::of(transaction.leases().verify(leases, draw.one_of(draw.owners)));
       }},
      {"lock keys",
       [](RandomRows& draw, Transaction& transaction) {
         const auto state = transaction.key_locks().lock(draw.some_of(draw.keys));
         return Text::fields(state.busy, state.attempts);
       }},
  };
  area.last_writes = {
      {"end_or_fail",
       [](RandomRows& draw, Transaction& transaction) {
         transaction.key_locks().end_or_fail(attempts_of_one_owner(draw));
         return std::string();
       }},
  };
  return area;
}

std::string correlate_last(RandomRows& draw, Transaction& transaction) {
  std::vector<SagaRecords::Correlation> correlations;
  for (auto count = draw.below(3); count > 0; --count)
    correlations.push_back(
        {"charge", Text::of(draw.number(1, 30)), draw.one_of(draw.keys), draw.one_of({"", "taken"})});
  bool all_bound = false;
  transaction.sagas().correlate_last(correlations, all_bound);
  transaction.check();
  return Text::of(all_bound);
}

/// Joins, correlations, stored responses, deployments and the audit trail.
Area record_area() {
  Area area;
  area.writes = {
      {"add_arrival",
       [](RandomRows& draw, Transaction& transaction) {
         transaction.sagas().add_arrival(
             draw.one_of({"join 1", "join 2"}),
             {draw.one_of({"a", "B", "item 10", "item 9"}), draw.text(), draw.text(), draw.binary()});
         return std::string();
       }},
      {"remove_arrivals",
       [](RandomRows& draw, Transaction& transaction) {
         transaction.sagas().remove_arrivals(draw.one_of({"join 1", "join 2", "join 3", "join 4"}));
         return std::string();
       }},
      {"correlate",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::of(transaction.sagas().correlate(draw.one_of({"charge", "parcel"}), Text::of(draw.number(1, 30)),
                                                       draw.one_of(draw.keys)));
       }},
      {"note_durables",
       [](RandomRows& draw, Transaction& transaction) {
         std::map<std::string, std::string> made;
         for (const auto& name : draw.few_of(draw.message_ids)) made[name] = draw.text();
         return Text::of(transaction.deployments().note_durables(made));
       }},
      {"record an operator's action",
       [](RandomRows& draw, Transaction& transaction) {
         transaction.audit().record(
             {draw.text(), draw.text(), draw.text(), draw.text(), draw.text(), {}, draw.one_of({"", "bytes"})});
         return std::string();
       }},
  };
  area.reads = {
      {"arrivals",
       [](RandomRows& draw, Transaction& transaction) {
         const auto join = draw.one_of({"join 1", "join 2"});
         return Text::fields(transaction.sagas().arrivals(join), transaction.sagas().count_others(join, "a"));
       }},
      {"correlated_keys",
       [](RandomRows& draw, Transaction& transaction) {
         const Names values{Text::of(draw.number(1, 30)), Text::of(draw.number(1, 30))};
         return Text::of(transaction.sagas().correlated_keys(draw.one_of({"charge", "parcel"}), values));
       }},
      {"find responses",
       [](RandomRows& draw, Transaction& transaction) {
         return Text::of(transaction.idempotency().find(draw.some_of(draw.requests)));
       }},
      {"types of other versions",
       [](RandomRows& draw, Transaction& transaction) {
         const auto consumer = draw.consumer();
         const auto version = Text::of(draw.number(1, 4));
         return Text::fields(transaction.deployments().older_types(consumer, version),
                             transaction.deployments().newer_types(consumer, version));
       }},
      {"newest actions",
       [](RandomRows& draw, Transaction& transaction) { return Text::of(transaction.audit().newest(draw.page())); }},
  };
  area.last_writes = {
      {"correlate_last", correlate_last},
      {"put responses",
       [](RandomRows& draw, Transaction& transaction) {
         IdempotencyKeys::Entries entries;
         for (const auto& name : draw.some_of(draw.requests)) entries[name] = {draw.text(), 201, draw.text()};
         transaction.idempotency().put(entries, draw.lifetime());
         return std::string();
       }},
      // PostgreSQL orders the versions by the times of their transactions, so a transaction notes only one.
      {"note_version",
       [](RandomRows& draw, Transaction& transaction) {
         transaction.deployments().note_version(draw.consumer(), Text::of(draw.number(1, 4)),
                                                draw.few_of(draw.message_ids));
         return std::string();
       }},
  };
  return area;
}

class Run {
 public:
  Run(Store& store, std::uint64_t seed, TimePoint now) : store_(store), draw_(seed, now) {
    areas_ = {inbox_area(), event_area(), call_area(), timer_area(), resource_area(), lease_area(), record_area()};
    favourite_ = seed % areas_.size();
  }

  void transact() {
    if (const auto& own = area().of_store; !own.empty() && draw_.one_in(4)) apply(own, store_);
    const auto transaction = store_.begin();
    for (auto count = 1 + draw_.below(6); count > 0; --count)
      apply(draw_.one_in(2) ? area().writes : area().reads, *transaction);
    if (draw_.one_in(8)) return lines.push_back("roll back");
    const auto& last_writes = area().last_writes;
    if (last_writes.empty() || draw_.one_in(2)) return lines.push_back("commit: " + commit(*transaction));
    const auto& operation = last_writes[draw_.below(last_writes.size())];
    note(operation.name, apply_and_commit(operation, *transaction));
  }

  std::vector<std::string> lines;

 private:
  const Area& area() { return areas_[draw_.one_in(3) ? draw_.below(areas_.size()) : favourite_]; }

  void note(const std::string& name, const std::string& result) {
    lines.push_back(name + ": " + draw_.take_notes() + "\n-> " + result);
  }
  template <class Target>
  void apply(const std::vector<Operation<Target>>& operations, Target& target) {
    const auto& operation = operations[draw_.below(operations.size())];
    note(operation.name, operation.apply(draw_, target));
  }
  /// The ports name the class of only two errors.
  std::string apply_and_commit(const Operation<Transaction>& operation, Transaction& transaction) try {
    const auto result = operation.apply(draw_, transaction);
    return result + " and commit: " + commit(transaction);
  } catch (const VersionConflict&) {
    return "VersionConflict";
  } catch (const StaleBalance&) {
    return "StaleBalance";
  } catch (const Error& error) {
    if (error.disposition() == Disposition::stop) throw;
    return "refused";
  }
  std::string commit(Transaction& transaction) {
    const auto entries = transaction.commit();
    for (const auto& entry : entries) draw_.positions[entry.event.id] = entry.position;
    return Text::of(entries);
  }

  Store& store_;
  RandomRows draw_;
  std::vector<Area> areas_;
  std::size_t favourite_ = 0;
};

}  // namespace
}  // namespace random_operations

std::vector<std::string> apply_random_operations(Store& store, std::uint64_t seed, TimePoint now,
                                                 std::size_t transactions) {
  random_operations::Run run(store, seed, now);
  while (transactions-- > 0) run.transact();
  return std::move(run.lines);
}

}  // namespace quadrille
