// Two participants whose steps follow the ticket's name: `7 Charge:write Charge:call Charge:wait` makes step Charge
// write to the database, call the provider, and wait until the test releases it.
#include "quadrille/quadrille.hpp"
#include "tickets/desk.steps.hpp"
#include "tickets/till.steps.hpp"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <pthread.h>
#include <sstream>
#include <sys/mman.h>
#include <sys/resource.h>
#include <thread>

namespace tickets {
namespace {

using quadrille::Step;

/// Ends the process if the ticket names this place, between the test's two signals.
void crash_in(const std::string& place, const std::string& ticket) {
  if (!ticket.ends_with(place + ":crash")) return;
  const std::filesystem::path folder = std::getenv("TICKETS_FOLDER");
  if (std::filesystem::exists(folder / "broken") && !std::filesystem::exists(folder / "released")) std::_Exit(139);
}

struct NoState {
  template <class Event>
  void apply(const Event& event) {
    if constexpr (std::is_same_v<Event, Opened>) crash_in("apply", event.ticket());
  }
};
struct LibraryError {};

/// No thread can start while this exists, because its stack would not fit.
class NoThreads {
 public:
  NoThreads() { set_stack_size(std::size_t{1} << 60U); }
  ~NoThreads() { set_stack_size(8U << 20U); }

 private:
  static void set_stack_size(std::size_t bytes) {
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, bytes);
    pthread_setattr_default_np(&attributes);
    pthread_attr_destroy(&attributes);
  }
};

template <class Event>
Event perform(const std::string& name, Step& step) {
  const std::filesystem::path folder = std::getenv("TICKETS_FOLDER");
  const auto note = [&](const char* file, const std::string& line) {
    std::ofstream(folder / file, std::ios::app) << line + "\n";
  };
  const auto released = [&] { return std::filesystem::exists(folder / "released"); };
  std::istringstream words(step.key());
  std::optional<NoThreads> no_threads;
  for (std::string word; words >> word;) {
    if (word == name + ":starve") no_threads.emplace();
    if (word == name + ":note") note("calls", step.key());  // a call that the framework cannot see
    if (word == name + ":call")
      note("calls",
           step.call("key", [](const std::string& key) { return key; }, {.keeps_keys = std::chrono::hours(6)}));
    if (word == name + ":refused")
      step.call("charge",
                [&](const std::string&) {
                  if (!released()) throw quadrille::Error(quadrille::Disposition::park, "400");
                },
                {.keeps_keys = std::chrono::hours(6)});
    if (word == name + ":hang") std::this_thread::sleep_for(std::chrono::hours(1));
    if (word == name + ":write") static_cast<void>(step.add(step.key(), 1));
    if (word.starts_with(name + ":take-")) static_cast<void>(step.add(word.substr(name.size() + 6), -1));
    if (word == name + ":sleep") step.sql("SELECT pg_sleep(0.06)", std::vector<std::string>{});
    if (word == name + ":begin") step.query("SET LOCAL till.note = 'in a transaction'");
    if (word == name + ":sql") step.sql("INSERT INTO public.sales VALUES ($1)", std::vector{step.key()});
    if (word == name + ":park" && !released()) throw quadrille::Error(quadrille::Disposition::park, "rejected");
    if (word == name + ":nothing") return step.already_recorded();
    if (word == name + ":pause") std::this_thread::sleep_for(std::chrono::milliseconds(50));
    if (word == name + ":linger") std::this_thread::sleep_for(std::chrono::milliseconds(1500));
    if (word == name + ":throw") throw LibraryError();
    if (word == name + ":crash" && !released()) std::_Exit(139);
    if (word == name + ":abort") std::abort();
    if (word == name + ":fault")
      *static_cast<volatile char*>(::mmap(nullptr, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)) = 1;
    while (word == name + ":wait" && !released()) std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  return {};
}

struct Desk final : steps::DeskWith<NoState> {
  Ordered order(const DeskRequest&, Step& step) override { return perform<Ordered>("Order", step); }
  SplitOutcome split(const SplitRequest& request, Step&) override {
    SplitOutcome outcome;
    for (const auto& seat : request.seats()) outcome.add_seats()->set_seat(seat);
    return outcome;
  }
  Withdrawn withdraw(const DeskRequest&, Step&) override { return {}; }
  Asked ask(const DeskRequest&, Step&) override { return {}; }
};

struct Till final : steps::TillWith<NoState> {
  Opened open(const TillRequest&, Step&) override { return {}; }
  Charged charge(const Ordered&, Step& step) override { return perform<Charged>("Charge", step); }
  Refunded refund(const Withdrawn&, Step& step) override { return perform<Refunded>("Refund", step); }
  Replied reply(const Asked&, Step& step) override { return perform<Replied>("Reply", step); }
  Seated seat(const SeatWanted&, Step& step) override { return perform<Seated>("Seat", step); }
  Expired expire(const quadrille::v1::Timer&, Step& step) override { return perform<Expired>("Expire", step); }
  void upcasters(quadrille::Upcasters& all) const override {
    if (const char* folder = std::getenv("TICKETS_FOLDER");
        folder != nullptr && std::filesystem::exists(std::filesystem::path(folder) / "renamed"))
      all.split<SeatWanted>([](SeatWanted wanted, quadrille::Today& today) {
        wanted.set_seat("renamed " + wanted.seat());
        today.add(std::move(wanted));
      });
    if (std::getenv("TICKETS_UPCAST") == nullptr) return;
    all.split<Ordered>([](const Ordered& old, quadrille::Today& today) {
      crash_in("upcast", old.ticket());
      today.add(old);
    });
  }
};

template <class Request>
quadrille::Edge routes(std::initializer_list<std::string> steps) {
  quadrille::Edge edge;
  for (const auto& step : steps) edge.command<Request>("/" + step, step, [](const Request&) { return std::nullopt; });
  return edge;
}

}  // namespace
}  // namespace tickets

int main(int argc, char** argv) {
  const rlimit no_core_files{};
  ::setrlimit(RLIMIT_CORE, &no_core_files);
  using namespace tickets;
  if (std::getenv("TICKETS_DESK") != nullptr) {
    auto edge = routes<DeskRequest>({"Order", "Withdraw", "Ask"});
    edge.command<SplitRequest>("/Split", "Split");
    return quadrille::run<Desk>(argc, argv, edge);
  }
  return quadrille::run<Till>(argc, argv, routes<TillRequest>({"Open"}));
}
