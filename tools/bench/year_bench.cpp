// bench-year CONTRACTS [SAGAS]: runs the shop for 33 simulated fortnights with a retention of 30 days, and prints the
// size of each table and the step rate. Time passes by moving every stored time back.
#include "load/load.hpp"
#include "local_servers/dev/system.hpp"
#include "local_servers/embedded/probe.hpp"

#include <pqxx/pqxx>

#include <algorithm>
#include <deque>
#include <future>
#include <iomanip>
#include <iostream>

namespace quadrille::bench {
namespace {

/// A year, and some time beyond it, because quadrille.archived_sagas keeps its rows for 300 days.
constexpr int fortnights = 33;
constexpr int clients = 4;

struct Fortnight {
  double steps_per_second = 0;
  std::map<std::string, long> table_bytes;  ///< with indexes, over all databases
};

class Year {
 public:
  Year(std::string contracts, std::size_t sagas_per_client)
      : contracts_(std::move(contracts)), sagas_per_client_(sagas_per_client) {
    shop::open_shop(system_, opening_);
    system_.start_all();
    system_.await_all_ready();
    for (const auto& service : system_.services()) connections_.emplace_back(system_.owner_url(service.participant));
  }

  Fortnight run_fortnight() {
    Fortnight result{.steps_per_second = run_sagas()};
    for (auto& connection : connections_) {
      pqxx::nontransaction work(connection);
      for (const auto& row : work.exec(
               "SELECT regexp_replace(relname, '^inbox_.*', 'inbox'), pg_total_relation_size(oid) FROM pg_class WHERE "
               "relnamespace = 'quadrille'::regnamespace AND relkind = 'r'"))
        result.table_bytes[row[0].c_str()] += row[1].as<long>();
    }
    let_time_pass();
    return result;
  }

 private:
  /// Runs the statements in every database, and adds up the first value of the results.
  long sum(const std::string& statements) {
    long total = 0;
    for (auto& connection : connections_)
      if (const auto rows = pqxx::nontransaction(connection).exec(statements); !rows.empty())
        total += rows[0][0].as<long>();
    return total;
  }
  void await_sum(const std::string& select, long wanted) {
    if (!embedded::await([&] { return sum(select) == wanted; }, std::chrono::minutes(5), std::chrono::milliseconds(50)))
      throw std::runtime_error("timed out: " + select);
  }

  /// Every step of the shop records one event, so the times of the events give the rate.
  double run_sagas() {
    std::vector<std::future<void>> running;
    for (int client = 0; client < clients; ++client)
      running.push_back(std::async(std::launch::async, [this, seed = ++seed_] {
        shop::Load(system_, opening_, seed).place(sagas_per_client_);
      }));
    for (auto& client : running) client.get();
    const std::string today = " FROM quadrille.events WHERE recorded_at > now() - interval '1 day'";
    await_sum("SELECT count(*)" + today + " AND type ~ 'Order(Confirmed|Rejected)$'",
              static_cast<long>(sagas_per_client_) * clients);
    const auto micros =
        sum("SELECT coalesce((extract(epoch FROM max(recorded_at) - min(recorded_at)) * 1e6)::bigint, 0)" + today +
            " AND source = 'order'");
    return 1e6 * static_cast<double>(sum("SELECT count(*)" + today)) / static_cast<double>(micros);
  }

  void let_time_pass() {
    sum("UPDATE quadrille.deadlines SET due_at = now()");
    await_sum(
        "SELECT (SELECT count(*) FROM quadrille.deadlines) + (SELECT count(*) FROM quadrille.waiting) + "
        "(SELECT count(*) FROM quadrille.outbox)",
        0);
    sum("UPDATE quadrille.events SET recorded_at = recorded_at - interval '14 days'; "
        "UPDATE quadrille.step_records SET recorded_at = recorded_at - interval '14 days'; "
        "UPDATE quadrille.idempotency_keys SET expires_at = expires_at - interval '14 days'; "
        "UPDATE quadrille.calls SET started_at = started_at - interval '14 days'; "
        "UPDATE quadrille.archived_sagas SET kept_until = kept_until - 14; "
        "UPDATE quadrille.inbox SET day = day - 14");
    std::vector<std::string> arguments{programs_ / "quadrille", "archive", "expire", contracts_, "--apply"};
    arguments.insert(arguments.end(),
                     {"--days", "30", "--folder", folder_.path() / "archives", "--nats-url", system_.nats().url()});
    for (const auto& service : system_.services())
      arguments.insert(arguments.end(), {"--database-url", system_.owner_url(service.participant)});
    const auto log = folder_.path() / "expire.log";
    if (embedded::ChildProcess({.arguments = arguments, .output = log}).wait(std::chrono::minutes(10)) != 0)
      throw std::runtime_error(embedded::tail(log));
    // Autovacuum would have had two weeks for this.
    sum("VACUUM");
  }

  const std::string contracts_;
  const std::size_t sagas_per_client_;
  const std::filesystem::path programs_ = std::filesystem::canonical("/proc/self/exe").parent_path();
  const shop::Opening opening_{.cents_by_customer = {{"ada", 1LL << 50}, {"bob", 1LL << 50}},
                               .pieces_by_item = {{"clock", 1LL << 40}, {"lamp", 1LL << 40}}};
  const embedded::TemporaryFolder folder_;
  dev::System system_{{.folder = folder_.path() / "system", .services = shop::shop_services(programs_)}};
  std::deque<pqxx::connection> connections_;
  std::uint64_t seed_ = 0;
};

void print(const std::vector<Fortnight>& year, std::size_t sagas) {
  const auto row = [&](const std::string& title, const std::function<long(int)>& value) {
    std::cout << std::left << std::setw(24) << title << std::right;
    for (const int fortnight : {0, 3, 6, 12, 19, 25, fortnights - 1}) std::cout << std::setw(8) << value(fortnight);
    std::cout << "\n";
  };
  row("week", [](int fortnight) { return 2 * fortnight; });
  const auto per_saga = static_cast<long>(sagas);
  for (const auto& table : year.back().table_bytes)
    if (table.second > 200'000 + 100 * per_saga)
      row(table.first + " (kB)", [&](int fortnight) { return year[fortnight].table_bytes.at(table.first) / 1000; });
  // One burst is short, so the medians of the first and last five say more.
  const auto median_from = [&](std::size_t first) {
    std::vector<double> rates;
    for (std::size_t i = first; i < first + 5; ++i) rates.push_back(year[i].steps_per_second);
    std::ranges::sort(rates);
    return static_cast<long>(rates[2]);
  };
  row("steps per second", [&](int fortnight) { return static_cast<long>(year[fortnight].steps_per_second); });
  std::cout << "median of the first five fortnights: " << median_from(0)
            << " steps per second; of the last five: " << median_from(year.size() - 5) << "\n";
}

}  // namespace
}  // namespace quadrille::bench

int main(int argc, char** argv) {
  using namespace quadrille::bench;
  try {
    const long sagas = argc == 3 ? std::strtol(argv[2], nullptr, 10) : 2'000;
    if (argc < 2 || argc > 3 || sagas < clients) throw std::runtime_error("usage: bench-year CONTRACTS [SAGAS]");
    Year year(argv[1], sagas / clients);
    std::vector<Fortnight> results;
    while (results.size() < fortnights) {
      results.push_back(year.run_fortnight());
      std::cerr << "." << std::flush;
    }
    std::cerr << "\n";
    print(results, sagas);
  } catch (const std::exception& error) {
    std::cerr << error.what() << "\n";
    return 2;
  }
}
