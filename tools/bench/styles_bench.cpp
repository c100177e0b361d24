// One order flow, choreographed and orchestrated, over the same servers' programs: what each costs in messages and
// transactions, counted in the databases, and how fast it goes.
#include "local_servers/dev/system.hpp"
#include "local_servers/embedded/probe.hpp"

#include <CLI/CLI.hpp>
#include <httplib.h>
#include <nlohmann/json.hpp>
#include <pqxx/pqxx>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <stdexcept>

namespace {

using namespace quadrille;
using Json = nlohmann::json;

constexpr int business_steps = 5;    // authorize, reserve, capture, book, dispatch
constexpr int steps_to_failure = 2;  // there is no stock: the last one that can be undone

struct Style {
  std::string name;
  std::string programs;                   ///< how the names of its programs begin
  std::vector<std::string> participants;  ///< the first one takes orders
  std::string path;
  std::string money;  ///< who holds it, and who the stock
  std::string stock;
  bool conducted = false;  ///< by the first one
};

/// What sagas take, counted in the databases.
struct Cost {
  double messages = 0;
  double transactions = 0;
  double standing = 0;                ///< messages in which a conductor says where the saga stands
  double conductor_transactions = 0;  ///< among them

  [[nodiscard]] double commands_and_replies() const { return messages - standing; }
  [[nodiscard]] double participants_transactions() const { return transactions - conductor_transactions; }
};
Cost each(const Cost& before, const Cost& after, int sagas) {
  return {(after.messages - before.messages) / sagas, (after.transactions - before.transactions) / sagas,
          (after.standing - before.standing) / sagas,
          (after.conductor_transactions - before.conductor_transactions) / sagas};
}

const Style styles[] = {
    {"choreographed", "shop-", {"order", "payment", "inventory", "shipping"}, "/orders", "payment", "inventory"},
    {"orchestrated", "orchestrated-", {"checkout", "till", "shelf", "parcels"}, "/checkouts", "till", "shelf", true}};

/// A shop in one style, and what its databases say.
class Shop {
 public:
  explicit Shop(const Style& style) : style_(style), system_({.folder = folder_.path(), .services = services(style)}) {
    stock(style.money, "account/ada");
    stock(style.stock, "item/clock");
  }

  void order(int count, const std::string& item) {
    httplib::Client client("http://" + system_.http(edge()));
    client.set_keep_alive(true);
    client.set_tcp_nodelay(true);
    for (int i = 0; i < count; ++i) {
      const auto id = item + "-" + std::to_string(ordered_++);
      const Json body{
          {"order_id", id}, {"customer_id", "ada"}, {"item", item}, {"quantity", 1}, {"amount_cents", "100"}};
      const auto answer = client.Post(style_.path, {{"Idempotency-Key", id}}, body.dump(), "application/json");
      if (!answer || answer->status != 201) throw std::runtime_error("an order was not accepted");
    }
  }
  void await_ends(std::int64_t sagas) const {
    const bool ended = embedded::await(
        [&] {
          return number(edge(),
                        "SELECT count(*) FROM quadrille.events WHERE type ~ "
                        "'(Confirmed|Rejected|Completed|Cancelled)$'") >= sagas;
        },
        std::chrono::seconds(120));
    if (!ended)
      throw std::runtime_error("not all sagas have ended within two minutes; logs in " + folder_.path().string());
  }
  void start_edge() {
    system_.start(edge());
    system_.await_ready(edge());
  }
  void start_others() {
    for (const auto& participant : style_.participants)
      if (participant != edge()) system_.start(participant);
    system_.await_all_ready();
  }
  void kill_others() {
    for (const auto& participant : style_.participants)
      if (participant != edge()) system_.process(participant).kill();
  }
  [[nodiscard]] Cost cost() const {
    const std::string transactions = "SELECT count(DISTINCT tx) FROM quadrille.events";
    Cost cost{sum("SELECT count(*) FROM quadrille.events"), sum(transactions)};
    if (style_.conducted) {
      cost.standing = real(edge(), "SELECT count(*) FROM quadrille.events WHERE category = '" + edge() + "'");
      cost.conductor_transactions = real(edge(), transactions);
    }
    return cost;
  }
  /// From the first thing that the others say to the last end.
  [[nodiscard]] double drained_in() const {
    double first = 0;
    for (const auto& participant : style_.participants) {
      if (participant == edge()) continue;
      const auto begun =
          real(participant, "SELECT coalesce(extract(epoch FROM min(recorded_at)), 0) FROM quadrille.events");
      if (begun > 0 && (first == 0 || begun < first)) first = begun;
    }
    return real(edge(), "SELECT extract(epoch FROM max(recorded_at)) FROM quadrille.events") - first;
  }
  /// Of the newest sagas, from the first event to the last, in milliseconds.
  [[nodiscard]] double median_latency(int sagas) const {
    return real(
        edge(),
        "SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY t) FROM (SELECT extract(epoch FROM max(recorded_at) - "
        "min(recorded_at)) * 1000 AS t FROM quadrille.events GROUP BY saga_id ORDER BY min(position) DESC LIMIT " +
            std::to_string(sagas) + ") AS newest");
  }

 private:
  static std::vector<dev::ServiceSpec> services(const Style& style) {
    const auto binaries = std::filesystem::canonical("/proc/self/exe").parent_path();
    std::vector<dev::ServiceSpec> specs;
    for (const auto& name : style.participants)
      specs.push_back({name, binaries / (style.programs + name), {{"QUADRILLE_LOG_LEVEL", "warn"}}});
    return specs;
  }
  [[nodiscard]] const std::string& edge() const { return style_.participants.front(); }
  void stock(const std::string& participant, const std::string& resource) const {
    pqxx::connection connection(system_.owner_url(participant));
    pqxx::work work(connection);
    work.exec("INSERT INTO quadrille.quantities (resource, total) VALUES (" + work.quote(resource) + ", 1000000000)");
    work.commit();
  }
  [[nodiscard]] pqxx::result query(const std::string& participant, const std::string& text) const {
    pqxx::connection connection(system_.owner_url(participant));
    pqxx::nontransaction work(connection);
    return work.exec(text);
  }
  [[nodiscard]] std::int64_t number(const std::string& participant, const std::string& text) const {
    return query(participant, text)[0][0].as<std::int64_t>();
  }
  [[nodiscard]] double real(const std::string& participant, const std::string& text) const {
    return query(participant, text)[0][0].as<double>();
  }
  [[nodiscard]] double sum(const std::string& text) const {
    double all = 0;
    for (const auto& participant : style_.participants) all += real(participant, text);
    return all;
  }

  const Style& style_;
  embedded::TemporaryFolder folder_;
  dev::System system_;
  int ordered_ = 0;
};

struct Figures {
  double steps_per_second = 0;
  double milliseconds = 0;
  Cost well;     ///< of one saga that succeeds
  Cost failure;  ///< at the last step that can be undone
};

Figures measure(const Style& style, int load) {
  Shop shop(style);
  shop.start_edge();
  shop.start_others();  // who is new hears what is said from now on
  shop.kill_others();
  shop.order(load, "clock");
  shop.start_others();
  shop.await_ends(load);
  Figures figures;
  figures.steps_per_second = business_steps * load / shop.drained_in();
  std::int64_t ended = load;
  constexpr int alone = 20;
  const auto one_by_one = [&](const std::string& item) {
    const auto before = shop.cost();
    for (int i = 0; i < alone; ++i) {
      shop.order(1, item);
      shop.await_ends(++ended);
    }
    return each(before, shop.cost(), alone);
  };
  figures.well = one_by_one("clock");
  figures.milliseconds = shop.median_latency(alone);
  figures.failure = one_by_one("nothing");
  return figures;
}

/// What an orchestrated saga of so many steps may take, beside what it took; false where it took more.
bool within_bounds(const char* what, const Cost& cost, int most_transactions, int most_messages) {
  std::printf("%-34s %5.1f transactions of participants (at most %d), %.1f commands and replies (at most %d)\n", what,
              cost.participants_transactions(), most_transactions, cost.commands_and_replies(), most_messages);
  std::printf("%-34s %5.1f transactions of the orchestrator, %.1f saga state events\n", "", cost.conductor_transactions,
              cost.standing);
  return cost.participants_transactions() <= most_transactions && cost.commands_and_replies() <= most_messages;
}

}  // namespace

int main(int argc, char** argv) {
  CLI::App app(
      "Benchmark a five-step order flow as choreography and as orchestration.\n\n"
      "Reports messages and transactions per saga, steps per second and latency.\n\n"
      "Exit code: 0 measured, 1 an orchestrated saga exceeds its budget, 2 not measured.");
  int load = 1000;
  app.add_option("--sagas", load, "Number of sagas queued before the participants start")
      ->capture_default_str()
      ->check(CLI::Range(10, 1'000'000));
  CLI11_PARSE(app, argc, argv);
  try {
    std::vector<Figures> figures;
    for (const auto& style : styles) figures.push_back(measure(style, load));
    std::printf("%-34s %14s %14s\n", "", "choreographed", "orchestrated");
    const auto row = [](const char* what, double choreographed, double orchestrated) {
      std::printf("%-34s %14.1f %14.1f\n", what, choreographed, orchestrated);
    };
    const auto& danced = figures[0];
    const auto& conducted = figures[1];
    row("messages, happy path", danced.well.messages, conducted.well.messages);
    row("transactions, happy path", danced.well.transactions, conducted.well.transactions);
    row("messages, out of stock", danced.failure.messages, conducted.failure.messages);
    row("transactions, out of stock", danced.failure.transactions, conducted.failure.transactions);
    row("steps per second", danced.steps_per_second, conducted.steps_per_second);
    row("latency, the sum of the steps, ms", danced.milliseconds, conducted.milliseconds);
    std::printf("orchestrated / choreographed: %.2f of the steps per second; target 0.60\n",
                conducted.steps_per_second / danced.steps_per_second);
    constexpr int n = business_steps;
    constexpr int m = steps_to_failure;
    const bool well = within_bounds("orchestrated, 5 steps", conducted.well, n, 2 * n);
    const bool failure = within_bounds("orchestrated, step 2 fails", conducted.failure, m + (m - 1), 4 * m);
    if (!well || !failure) return 1;
  } catch (const std::exception& error) {
    std::fprintf(stderr, "%s\n", error.what());
    return 2;
  }
  return 0;
}
