#include "postgres/deferred_sql.hpp"

namespace quadrille::postgres {
namespace {

constexpr Statement reserve_alone{"wait for the other steps that write a table",
                                  "SELECT pg_advisory_xact_lock(hashtextextended($1, 1))"};
constexpr Statement reserve_to_insert{"wait for the steps that change rows of a table",
                                      "SELECT pg_advisory_xact_lock_shared(hashtextextended($1, 1))"};

constexpr std::size_t first_part = 4;

struct Preamble {
  std::vector<Command> commands;
  std::vector<std::size_t> origins;  ///< the statement that needs each command
};

Preamble preamble_of(const Session& session, std::span<const DeferredStatement* const> statements) {
  // Batches take turns on a table whose rows they change, because they lock those rows in no common order.
  const auto only_inserts = [&](std::size_t i) { return statements[i]->write.kind == SqlWrite::Kind::inserts; };
  std::map<std::string, std::size_t> tables;  // with the statement that needs the strongest lock
  std::map<std::string, std::size_t> turns;
  for (std::size_t i = 0; i < statements.size(); ++i) {
    if (auto& index = tables.try_emplace(statements[i]->write.table, i).first->second; !only_inserts(i)) index = i;
    if (statements[i]->takes_turn) turns.emplace(statements[i]->write.table, i);
  }
  std::vector<Command> commands{{.text = session.setup().before_deferred, .recurs = true}};
  std::vector<std::size_t> origins{0};
  for (const auto& [table, index] : tables) {
    commands.push_back({.statement = only_inserts(index) ? &reserve_to_insert : &reserve_alone, .parameters = {table}});
    origins.push_back(index);
  }
  for (const auto& [table, index] : turns) {
    commands.push_back({.statement = &take_turn, .parameters = {table}});
    origins.push_back(index);
  }
  return {std::move(commands), std::move(origins)};
}

Command command_of(const DeferredStatement& statement) {
  return {.text = statement.text, .parameters = {statement.parameters.begin(), statement.parameters.end()}};
}

}  // namespace

bool assume_sent(Session& session, std::span<const DeferredStatement* const> statements) {
  if (statements.size() > first_part || std::ranges::any_of(statements, &DeferredStatement::may_return_rows))
    return false;
  auto commands = preamble_of(session, statements).commands;
  for (const auto* statement : statements) commands.push_back(command_of(*statement));
  commands.push_back({.text = session.setup().after_deferred, .recurs = true});
  session.assume(std::move(commands));
  return true;
}

DeferredFaults send_deferred(Session& session, PlainStatements& plain,
                             std::span<const DeferredStatement* const> statements) {
  auto [commands, origins] = preamble_of(session, statements);
  DeferredFaults faults;
  // The statements go in growing parts, so that slow ones are noticed before they have held up the batch for long.
  for (std::size_t begin = 0, end = 0; begin < statements.size() && !faults.failed; begin = end, origins.clear()) {
    end = std::min(statements.size(), begin == 0 ? first_part : begin + 8 * begin);
    const auto first = commands.size();
    for (auto i = begin; i < end; ++i) {
      commands.push_back(command_of(*statements[i]));
      origins.push_back(i);
    }
    if (end == statements.size()) commands.push_back({.text = session.setup().after_deferred, .recurs = true});
    origins.resize(commands.size(), begin);
    const auto sent = std::chrono::steady_clock::now();
    try {
      const auto answers = session.run_all(std::exchange(commands, {}));
      for (auto i = begin; i < end; ++i)
        if (answers[first + i - begin].to_sql_rows() != statements[i]->rows) faults.changed.push_back(i);
    } catch (const Error& error) {
      const auto undone = session.commands_not_done();
      if (undone == 0 || undone > origins.size()) throw;
      faults.failed = origins[origins.size() - undone];
      faults.is_about_data = error.disposition() == Disposition::park;
    }
    const auto time = std::chrono::steady_clock::now() - sent;
    if (time < std::chrono::milliseconds(190 + 10 * (end - begin))) continue;
    for (auto i = begin; i < end; ++i) plain.suspend(statements[i]->write.table, 10 * time);
    if (!faults.failed && end < statements.size()) faults.failed = begin;
  }
  return faults;
}

}  // namespace quadrille::postgres
