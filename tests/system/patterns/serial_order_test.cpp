// Generated steps run concurrently. Plain transactions in some serial order must give their results and tables.
#include "support/campaign.hpp"
#include "system/patterns/scripted_sales.hpp"

#include <format>
#include <mutex>
#include <random>

namespace patterns {
namespace {

constexpr const char* serial_schema = R"(
  CREATE TABLE funds (id int PRIMARY KEY, cents int NOT NULL CHECK (cents >= 0), since timestamptz DEFAULT now());
  CREATE TABLE old_funds (id int, cents int);
  CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS $$
    DECLARE since timestamptz := OLD.since;
    BEGIN
      IF since <> now() THEN INSERT INTO old_funds VALUES (OLD.id, OLD.cents); END IF;
      NEW.since := now();
      RETURN NEW;
    END $$;
  CREATE TRIGGER keep BEFORE UPDATE ON funds FOR EACH ROW EXECUTE FUNCTION keep();
  CREATE TABLE journal (sale int, at timestamptz DEFAULT now(), tx bigint DEFAULT txid_current());
  CREATE TABLE seats (hall int, number int, sale int);
  CREATE TABLE fees (sale int);
  CREATE FUNCTION book(sale int) RETURNS void LANGUAGE plpgsql AS 'BEGIN INSERT INTO fees VALUES (sale); END';
  CREATE FUNCTION book_fee(sale int) RETURNS void LANGUAGE sql BEGIN ATOMIC SELECT book(sale); END)";

constexpr const char* reset_tables =
    "DELETE FROM funds; DELETE FROM old_funds; DELETE FROM journal; DELETE FROM seats; DELETE FROM fees;"
    "INSERT INTO funds VALUES (0, 100), (1, 100)";

constexpr const char* all_tables = R"(SELECT concat_ws(' ',
  (SELECT array_agg((id, cents) ORDER BY id) FROM funds), (SELECT array_agg(f ORDER BY f) FROM old_funds f),
  (SELECT array_agg(s ORDER BY s) FROM seats s), (SELECT array_agg(sale ORDER BY sale) FROM fees),
  (SELECT (count(*), count(DISTINCT tx), count(DISTINCT (sale, at))) FROM journal)))";

/// Runs a statement, and returns its first value, or else its SQLSTATE or nothing.
using Query = std::function<std::string(const std::string&)>;
using Execute = std::function<void(const std::string&)>;
struct Database {
  Query query;
  Execute execute;
  std::function<void()> call;
};

/// Runs up to four pieces, which depend only on the seed. Returns what its queries have returned.
std::string run_pieces(std::uint32_t seed, const Database& database) {
  std::mt19937 random(seed);
  std::string results;
  const auto query = [&](const std::string& text) {
    auto value = database.query(text);
    results += value + ";";
    return value;
  };
  for (auto pieces = 1 + random() % 4; pieces > 0; --pieces) {
    const auto id = random() % 2;
    const auto cents = 1 + random() % 50;
    const auto write = [&, is_awaited = random() % 2 == 0](const std::string& text) {
      if (is_awaited)
        query(text);
      else
        database.execute(text);
    };
    const auto overwrite = [&](const std::string& read) {
      const auto before =
          std::stoul(query(std::format("{} WHERE id = {}", read, id) + (random() % 3 == 0 ? " FOR UPDATE" : "")));
      write(std::format("UPDATE funds SET cents = {} WHERE id = {}", before * 2 % 997 + cents, id));
    };
    switch (random() % 11) {
      case 0:
        write(std::format("UPDATE funds SET cents = cents + {} WHERE id = {}", cents, id));
        break;
      case 1:
        query(std::format("UPDATE funds SET cents = cents + {} WHERE id = {} RETURNING cents", cents, id));
        break;
      case 2:
        overwrite("SELECT cents FROM funds");
        break;
      case 3:
        overwrite(std::format("SELECT cents, book_fee({}) FROM funds", seed));
        break;
      case 4:
        if (query(std::format("SELECT count(*) < 2 FROM seats WHERE hall = {}", id)) == "t")
          write(std::format("INSERT INTO seats VALUES ({}, 0, {})", id, seed));
        break;
      case 5:
        write(std::format("INSERT INTO seats SELECT {0}, count(*) + 1, {1} FROM seats WHERE hall <> {0}", id, seed));
        break;
      case 6:
        write(std::format("INSERT INTO journal VALUES ({})", seed));
        break;
      case 7: {
        const auto now = database.query("SELECT now()");
        query(std::format("INSERT INTO journal VALUES ({}) RETURNING at = '{}'", seed, now));
        break;
      }
      case 8:
        query("SAVEPOINT trial");
        write(std::format("INSERT INTO fees VALUES ({})", seed));
        if (query(std::format("INSERT INTO funds VALUES ({}, -1)", seed + 2)) != "23514" || id == 0)
          query("ROLLBACK TO trial");
        query(id == 0 ? "RELEASE trial" : "SAVEPOINT other");
        break;
      case 9:
        query(std::format("SELECT pg_advisory_xact_lock({})", id));
        break;
      default:
        database.call();
    }
  }
  return results;
}

class SerialOrder : public ScriptedSales, public ::testing::WithParamInterface<std::uint32_t> {
 protected:
  static constexpr int steps_at_once = 6;

  std::string run_as_step(Step& step, int sale) {
    int calls = 0;
    return run_pieces(seed_of(sale),
                      {.query = [&](const std::string& text) -> std::string {
                         try {
                           const auto rows = step.sql(text, {});
                           return rows.empty() ? "" : rows[0].at(0).value_or("");
                         } catch (const SqlError& error) {
                           return error.sqlstate();
                         }
                       },
                       .execute = [&](const std::string& text) { step.execute(text); },
                       .call = [&] { step.call("ask " + std::to_string(++calls), [](const auto&) {}); }});
  }

  std::string run_plainly(int sale) {
    const auto query = [&](const std::string& text) -> std::string {
      if (text.contains("-1")) value("SAVEPOINT statement");
      try {
        return value(text);
      } catch (const pqxx::sql_error& error) {
        value("ROLLBACK TO statement");
        return std::string(error.sqlstate());
      }
    };
    value("BEGIN; SET LOCAL synchronous_commit = off");
    auto results = run_pieces(seed_of(sale), {query, query, [] {}});
    value("COMMIT");
    return results;
  }

  /// Whether the sales after `done` can be ordered so that all results and the tables are the observed ones.
  bool has_order(std::vector<int> sales_in_order, std::size_t done, const std::string& tables) {
    if (done == sales_in_order.size()) return value(all_tables) == tables;
    for (auto next = done; next < sales_in_order.size(); ++next) {
      if (next > done) {
        value(reset_tables);
        for (const int sale : std::span(sales_in_order).first(done)) run_plainly(sale);
      }
      std::swap(sales_in_order[done], sales_in_order[next]);
      const int sale = sales_in_order[done];
      if (run_plainly(sale) == results_.at(sale) && has_order(sales_in_order, done + 1, tables)) return true;
    }
    return false;
  }

  std::string value(const std::string& text) {
    const auto rows = pqxx::nontransaction(*plain_).exec(text);
    return rows.empty() ? "" : rows[0][0].c_str();
  }
  [[nodiscard]] static std::uint32_t seed_of(int sale) { return GetParam() * 1000 + static_cast<std::uint32_t>(sale); }

  std::unique_ptr<pqxx::connection> plain_;
  std::mutex mutex_;
  std::map<int, std::string> results_;  ///< of each sale's last run
};

TEST_P(SerialOrder, ExplainsTheResultsAndTablesOfConcurrentSteps) {
  create(serial_schema);
  plain_ = std::make_unique<pqxx::connection>(system_->owner_url("kiosk"));
  Scripted service;
  service.on_open = [&](Step& step, int sale) {
    auto results = run_as_step(step, sale);
    const std::scoped_lock lock(mutex_);
    results_[sale] = std::move(results);
    return true;
  };
  service.on_charge = [](Step&, int) { return false; };
  std::list<Runtime> runtimes;
  for (int instance = 0; instance < 2; ++instance)
    runtimes.emplace_back(service, settings_of(instance, embedded::free_port())).start();

  // The first transactions of an instance run one at a time, so most sales go to one of the two.
  for (int first = 0; first < 40 * steps_at_once; first += steps_at_once) {
    value(reset_tables);
    std::vector<std::jthread> clients;
    for (int sale = first; sale < first + steps_at_once; ++sale)
      clients.emplace_back([&, sale] { submit(sale == first ? runtimes.back() : runtimes.front(), sale); });
    clients.clear();
    std::vector<int> committed;
    for (const auto& row : pqxx::nontransaction(*plain_).exec(std::format(
             "SELECT key FROM quadrille.events WHERE type = 'kiosk.Opened' ORDER BY position OFFSET {}", first)))
      committed.push_back(row[0].as<int>());
    ASSERT_EQ(std::ssize(committed), steps_at_once);
    const auto tables = value(all_tables);
    value(reset_tables);
    const std::scoped_lock lock(mutex_);
    ASSERT_TRUE(has_order(committed, 0, tables)) << "the sales from " << first << " have left " << tables;
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, SerialOrder, ::testing::Range(1U, campaign_size(3U, 31U)));

}  // namespace
}  // namespace patterns
