#include "postgres/event_copy.hpp"

#include "core/hex.hpp"
#include "postgres/plain_connection.hpp"
#include "postgres/replication/bytes.hpp"
#include "quadrille/error.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <string_view>

namespace quadrille::postgres {
namespace {

constexpr const char* doing = "read all events";
constexpr const char* copy =
    "COPY (SELECT id, type, source, subject, category, key, version, saga_id, causation_id, hops, contract, "
    "traceparent, recorded_at, attempt, payload FROM quadrille.events ORDER BY position) TO STDOUT (FORMAT binary)";
// Position order is nearly the order on disk, so walking it is much cheaper than sorting everything, which
// the planner prefers: it does not know that nothing is ever deleted or updated.
constexpr const char* walk_the_index = "SET LOCAL enable_sort = off; SET LOCAL idle_in_transaction_session_timeout = 0";
constexpr std::uint16_t columns = 15;
constexpr std::string_view signature{"PGCOPY\n\377\r\n\0", 11};

struct Free {
  void operator()(char* bytes) const { PQfreemem(bytes); }
};

void field(ByteReader& row, std::string& into) {
  const auto length = static_cast<std::int32_t>(row.u32());
  into = length < 0 ? std::string_view() : row.bytes(static_cast<std::size_t>(length));
}

std::int64_t number(ByteReader& row) {
  return row.u32() == sizeof(std::uint64_t) ? static_cast<std::int64_t>(row.u64())
                                            : static_cast<std::int64_t>(row.u32());
}

void uuid(ByteReader& row, std::string& into) {
  into = hex_encode(row.bytes(row.u32()));
  for (const std::size_t dash : {8U, 13U, 18U, 23U})
    if (dash < into.size()) into.insert(dash, 1, '-');
}

TimePoint time(ByteReader& row) {
  constexpr std::chrono::seconds year_2000{946'684'800};
  return TimePoint(year_2000 + std::chrono::microseconds(number(row)));
}

/// Into an event that was there before: no memory is needed for each.
void read(ByteReader& row, Event& event) {
  uuid(row, event.id);
  field(row, event.type);
  field(row, event.source);
  field(row, event.subject);
  field(row, event.stream.category);
  field(row, event.stream.key);
  event.version = static_cast<std::uint64_t>(number(row));
  field(row, event.saga_id);
  field(row, event.causation_id);
  event.hops = static_cast<std::uint32_t>(number(row));
  field(row, event.contract);
  field(row, event.traceparent);
  event.recorded_at = time(row);
  event.attempt = static_cast<std::uint32_t>(number(row));
  field(row, event.payload);
}

}  // namespace

void copy_events(const PostgresSettings& settings, const std::function<void(const Event&)>& take) {
  auto reading = settings;
  reading.reads_only = true;
  PlainConnection connection(reading);  // it takes as long as there are events
  connection.begin();
  connection.run(walk_the_index, doing);
  connection.run(copy, doing, PGRES_COPY_OUT);
  bool first = true;
  Event event;
  for (;;) {
    char* raw = nullptr;
    const int size = PQgetCopyData(connection.get(), &raw, 1);
    const std::unique_ptr<char, Free> bytes(raw);
    if (size == 0 && connection.deadline().read(connection.get())) continue;
    if (size <= 0) break;
    ByteReader row(std::string_view(raw, static_cast<std::size_t>(size)));
    if (first) {
      if (row.bytes(signature.size()) != signature)
        throw Error(Disposition::stop,
                    "PostgreSQL: failed to read all events: the server's COPY has an unknown format");
      static_cast<void>(row.u32());  // flags: we asked for none
      static_cast<void>(row.bytes(row.u32()));
      first = false;
    }
    if (row.u16() != columns) continue;  // the end of the data
    read(row, event);
    take(event);
  }
  connection.check(connection.deadline().last_result(connection.get()), doing);
  connection.run("COMMIT", doing);
}

}  // namespace quadrille::postgres
