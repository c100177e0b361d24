#pragma once

#include "core/random.hpp"
#include "core/short_name.hpp"
#include "core/timestamp.hpp"
#include "lease.steps.hpp"
#include "replay/cases/saga_rerun.hpp"
#include "support/patterns/basket/steps.hpp"
#include "support/patterns/claim/steps.hpp"
#include "support/patterns/dunning/steps.hpp"
#include "support/patterns/loan/steps.hpp"
#include "support/patterns/seats/steps.hpp"
#include "support/patterns/trip/steps.hpp"
#include "unit/rerun/parsed.hpp"
#include "unit/rerun/scripted_bazaar.hpp"

#include <climits>

#include <regex>

/// Recorded sagas of many shapes, with programs that a test can change in any step.
namespace stories {

using namespace std::chrono_literals;
using google::protobuf::Message;
using quadrille::parsed;
using quadrille::Step;
using quadrille::casefile::v1::Case;
using quadrille::casefile::v1::Report;
using quadrille::control::v1::StepRecord;
namespace casefile = quadrille::casefile;

/// Runs before each step. If it returns false, the step records no event.
using Tamper = std::function<bool(const std::string& step, const Message& trigger, Step&)>;
inline bool untouched(const std::string&, const Message&, Step&) { return true; }

class Program final : public quadrille::Participant {
 public:
  Program(std::shared_ptr<Participant> inner, const Tamper& tamper) : inner_(std::move(inner)), tamper_(tamper) {}

  const google::protobuf::ServiceDescriptor& contract() const override { return inner_->contract(); }
  std::string_view fingerprint() const override { return inner_->fingerprint(); }
  std::unique_ptr<quadrille::Aggregate> new_aggregate() const override { return inner_->new_aggregate(); }
  std::unique_ptr<Message> handle(int index, const Message& trigger, const quadrille::Aggregate& aggregate,
                                  Step& step) override {
    const auto& method = *contract().method(index);
    if (tamper_(std::string(method.name()), trigger, step)) return inner_->handle(index, trigger, aggregate, step);
    static_cast<void>(step.already_recorded());
    const auto* outcome = google::protobuf::MessageFactory::generated_factory()->GetPrototype(method.output_type());
    return std::unique_ptr<Message>(outcome->New());
  }

 private:
  const std::shared_ptr<Participant> inner_;
  const Tamper& tamper_;
};

/// The participants of one contract.
struct Cast {
  template <class... Services>
  void add() {
    for (const auto& service : {std::shared_ptr<quadrille::Participant>(new Services)...}) {
      auto& program = programs.emplace_back(service, tamper);
      rerunners.try_emplace(roles.emplace_back(program).part.name(), program);
    }
  }

  Tamper tamper = untouched;
  std::deque<Program> programs;
  std::deque<quadrille::testing::Role> roles;
  std::map<std::string, quadrille::rerun::Rerunner> rerunners;
  quadrille::contract::Model model;
};

struct Story {
  std::string name;
  Cast* cast;
  Case saga;

  [[nodiscard]] Report run(const std::string& participant, const Case& one, const Tamper& tamper = untouched,
                           const quadrille::rerun::FuzzOptions& options = {}) const {
    cast->tamper = tamper;
    return cast->rerunners.at(participant).run(one, options);
  }

  /// On all participants, until their events have settled.
  [[nodiscard]] quadrille::cases::SagaRerun rerun(const Tamper& tamper = untouched) const {
    return quadrille::cases::rerun(programs(), {saga}, runner(tamper)).front();
  }

  [[nodiscard]] quadrille::cases::Course play(const std::vector<quadrille::cases::Change>& changes) const {
    return quadrille::cases::play(programs(), {{&saga, changes}}, runner(untouched)).front();
  }

  [[nodiscard]] std::vector<quadrille::cases::Program> programs() const {
    std::vector<quadrille::cases::Program> programs;
    for (const auto& name : participants()) programs.push_back({name, "", {}, {}});
    return programs;
  }

  [[nodiscard]] quadrille::cases::ProgramRunner runner(const Tamper& tamper) const {
    return [this, tamper](const quadrille::cases::Program& program, const std::vector<Case>& sagas) {
      std::vector<Report> reports;
      reports.reserve(sagas.size());
      for (const auto& one : sagas) reports.push_back(run(program.participant, one, tamper));
      return reports;
    };
  }

  [[nodiscard]] std::set<std::string> participants() const {
    std::set<std::string> names;
    for (const auto& entry : cast->rerunners) names.insert(entry.first);
    return names;
  }
};

template <class Exception>
Tamper throwing(const std::string& name, const Exception& exception, int times = INT_MAX) {
  return [=](const std::string& step, const Message&, Step&) mutable {
    if (step == name && times-- > 0) throw exception;
    return true;
  };
}

inline Tamper silencing(const std::string& name) {
  return [=](const std::string& step, const Message&, Step&) { return step != name; };
}

/// The third kind of card pays later.
struct Payment : bazaar::scripted::ScriptedPayment {
  ChargeResult charge(const bazaar::Placed& order, Step& step) override {
    on_charge = {bazaar::scripted::ask("limit")};
    on_refund = {bazaar::scripted::give(1)};
    waits = order.card() == 2;
    return ScriptedPayment::charge(order, step);
  }
  void withdraw_charge(const bazaar::Pending&, Step& step) override {
    step.call("void",
              [](const std::string&) {
                if (failing_withdrawals > 0 && failing_withdrawals-- > 0)
                  throw quadrille::Error(quadrille::Disposition::retry, "busy");
              },
              {.keeps_keys = std::chrono::hours(6)});
  }

  inline static int failing_withdrawals = 0;
};

struct Shipping : bazaar::steps::Shipping {
  ShipResult ship(const bazaar::Charged& order, Step& step) override {
    if (step.take("stock", order.item())) return bazaar::Shipped{};
    return step.refuse<bazaar::Refused>("out of stock");
  }
};

struct Desk : lease::steps::Desk {
  lease::Asked ask(const lease::AskForLease& command, Step&) override { return quadrille::from<lease::Asked>(command); }
  CountResult count(const lease::Lacking& lacking, Step& step) override {
    if (step.round().last) return lease::GaveUp{};
    return quadrille::from<lease::Again>(lacking);
  }
};

struct Account {
  inline static std::uint32_t restore_factor = 1;  ///< any other is a bug

  void apply(const lease::Debited& event) { debited += event.cents(); }
  void apply(const Message&) {}
  [[nodiscard]] lease::Debited snapshot() const { return parsed<lease::Debited>("cents: " + std::to_string(debited)); }
  void restore(const lease::Debited& stored) { debited = stored.cents() * restore_factor; }

  std::uint32_t debited = 0;
};

/// Each deposit is higher by all earlier ones of the account.
struct Bank : lease::steps::BankWith<Account> {
  DebitResult debit(const lease::Due& due, Step&, const State& account) override {
    auto debited =
        due.has_asked() ? quadrille::from<lease::Debited>(due.asked()) : quadrille::from<lease::Debited>(due.again());
    if (debited.cents() == 0) return quadrille::from<lease::Lacking>(debited);
    debited.set_cents(debited.cents() + account.debited);
    return debited;
  }
  lease::Repaid repay(const lease::Refused& refused, Step&) override { return quadrille::from<lease::Repaid>(refused); }
};

struct Depot : lease::steps::Depot {
  HandOverResult hand_over(const lease::Debited& debited, Step&) override {
    if (debited.id() == "refused") return quadrille::from<lease::Refused>(debited);
    return lease::HandedOver{};
  }
};

class Library {
 public:
  Library() {
    const quadrille::Error broken(quadrille::Disposition::park, "broken");
    const quadrille::Error busy(quadrille::Disposition::retry, "busy");
    sales_.add<bazaar::scripted::ScriptedOrder, Payment, Shipping>();
    const auto buy = [](const std::string& more) { return input<bazaar::Buy>(0min, "id: '1' " + more); };
    const auto notice = input<bazaar::Notice>(1min, "id: '1' item: 2");
    const auto cancel = input<bazaar::CancelSale>(1min);
    record("sold", sales_, {buy("item: 2")});
    record("refunded", sales_, {buy("item: 9")});
    record("notified twice", sales_, {buy("card: 2"), notice, notice, cancel});
    record("paid too late", sales_, {buy("card: 2"), input<bazaar::Notice>(16min)});
    Payment::failing_withdrawals = 2;
    record("cancelled", sales_, {buy("card: 2"), cancel, pause(8s), pause(8s)});
    record("retried", sales_, {buy("item: 2"), pause(4s), pause(4s)}, throwing("Ship", busy, 2));
    record("overtaken", sales_, {buy("item: 2"), input<bazaar::CancelSale>(0s), pause(4s)}, throwing("Ship", busy, 1));
    record("stuck", sales_, {buy("item: 2")}, throwing("Ship", broken));
    record("timed out", sales_, {buy("item: 2"), pause(16min)}, throwing("Charge", broken));

    leases_.add<Desk, Bank, Depot>();
    const auto ask = [](const std::string& id, int cents) {
      return input<lease::AskForLease>(1min, "account: 'a' id: '" + id + "' cents: " + std::to_string(cents));
    };
    record("fourth lease", leases_, {ask("1", 1), ask("2", 2), ask("3", 4), ask("refused", 8)});
    record("no deposit", leases_, {ask("1", 0)});

    loans_.add<loan::Loans>();
    const auto lend = input<loan::LendBook>(0min);
    record("renewed", loans_, {lend, input<loan::RenewLoan>(30min), pause(125min)});
    record("returned", loans_, {lend, input<loan::ReturnBook>(70min)});

    seats_.add<seats::Hall, seats::Checkout>();
    const auto book = input<seats::BookSeats>(0min, "id: '1' count: 2");
    record("booked", seats_, {book, input<seats::ConfirmPayment>(5min, "payment_ref: 'ref-1'")});
    record("watched", seats_, {book, pause(121min)}, silencing("Free"));
    record("not booked", seats_, {book, pause(31min)});

    baskets_.add<basket::Baskets, basket::Stock>();
    record("full basket", baskets_, {input<basket::PlaceBasket>(0min, "id: '1' skus: ['stock', 'seats']")});
    record("short basket", baskets_, {input<basket::PlaceBasket>(0min, "id: '1' skus: ['stock', 'none']")});
    quotes_.add<trip::Quotes>();
    record("quoted", quotes_, {input<trip::AskQuote>(0min)});
    record("half quoted", quotes_, {input<trip::AskQuote>(0min)}, silencing("FindHotel"));
    invoices_.add<dunning::Invoices>();
    record("dunned", invoices_, {input<dunning::IssueInvoice>(0min), pause(125min)});
    claims_.add<claim::Claim, claim::Cashier, claim::Manager>();
    record("denied", claims_, {input<claim::FileClaim>(0min, "id: '1' cents: 5"), input<claim::Decision>(1s)});
  }

  std::vector<Story> stories;

 private:
  struct Input {
    std::chrono::milliseconds delay;
    std::shared_ptr<Message> command;
  };
  template <class Command>
  static Input input(std::chrono::milliseconds delay, const std::string& text = "id: '1'") {
    return {delay, std::make_shared<Command>(parsed<Command>(text))};
  }
  static Input pause(std::chrono::milliseconds delay) { return {delay, nullptr}; }

  /// Keeps the last saga that the inputs start. Each step takes a millisecond, so that times tell the steps apart.
  void record(const std::string& name, Cast& cast, const std::vector<Input>& inputs, const Tamper& tamper = untouched) {
    const quadrille::SeededRandom random(1);
    quadrille::SystemClock clock;
    quadrille::memory::MemoryStore no_tables(clock);
    patterns::RecordingWorld world(no_tables);
    cast.tamper = [&](const std::string& step, const Message& trigger, Step& context) {
      world.clock().set(world.clock().now() + 1ms);
      return tamper(step, trigger, context);
    };
    for (auto& role : cast.roles) world.add(role);
    for (const auto& actor : world.actors()) {
      const auto opening = actor->store.begin();
      for (const auto* resource : {"stock", "seats", "box"}) static_cast<void>(opening->quantities().add(resource, 5));
      opening->commit();
    }
    for (const auto& [delay, command] : inputs) {
      // A short delay passes at once, so that the time of a retry does not depend on its jitter.
      delay < 10s ? world.clock().set(world.clock().now() + delay) : world.advance(delay, true);
      if (command) static_cast<void>(world.try_command(*command));
      world.settle();
    }
    cast.tamper = untouched;
    cast.model = world.model();
    stories.push_back({name, &cast, last_saga(world)});
    *stories.back().saga.mutable_header()->mutable_descriptors() =
        quadrille::cases::descriptors_of(*cast.programs.front().contract().file());
  }

  static Case last_saga(patterns::RecordingWorld& world) {
    const auto events = world.recorded();
    const auto& saga = events.back().saga_id;
    Case one;
    auto& header = *one.mutable_header();
    header.set_saga_id(saga);
    header.set_ended(quadrille::history::is_over(world.state(saga).value_or(quadrille::history::State::running)));
    for (const auto& store : world.stores)
      for (const auto& stored : store.committed().step_records)
        if (stored.saga_id == saga) header.add_step_record()->ParseFromString(stored.bytes);
    for (auto& record : *header.mutable_step_record())
      if (record.has_duration_us()) record.set_duration_us(100);  // it comes from a real clock
    for (const auto& event : events)
      if (event.saga_id == saga || event.stream.key == "a") *one.add_event() = casefile::to_recorded(event);
    return one;
  }

  Cast sales_, leases_, loans_, seats_, baskets_, quotes_, invoices_, claims_;
};

inline const std::vector<Story>& all() {
  static const auto* const library = new Library;  // its instruments may not outlive other statics
  return library->stories;
}

inline const Story& named(std::string_view name) { return *std::ranges::find(all(), name, &Story::name); }

inline std::string without_ids(const std::string& text) {
  static const std::regex id("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-f]{32}(-[0-9a-f]{16})?|=i[0-9a-f]{12}");
  return std::regex_replace(text, id, "ID");
}

/// A line for each run, aggregate, resource and changed event. Times are milliseconds since the first event.
inline std::vector<std::string> lines_of(const Report& report, const Case& one) {
  using quadrille::short_name;
  const auto start = quadrille::to_time(one.event(0).recorded_at());
  const auto time = [&](const auto& at) { return " @" + std::to_string((quadrille::to_time(at) - start) / 1ms); };
  std::vector<std::string> lines;
  if (!report.could_not().empty()) lines.push_back("cannot run: " + report.could_not().substr(0, 50));
  for (const auto& run : report.run()) {
    auto line = (run.other_saga() ? "other saga" : run.step()) + "(" + short_name(run.cause_type()) + ")" +
                (run.key() == "1" ? "" : " of " + run.key()) + time(run.at());
    if (run.has_step_record()) line += " #" + std::to_string(run.step_record());
    if (run.verdict() != casefile::v1::VARIED) line += " " + std::string(casefile::name_of(run.verdict()));
    const auto now = casefile::current_result(run);
    const auto before = casefile::recorded_result(run);
    line += ": " + (before == now || run.verdict() == casefile::v1::VARIED ? now : before + " -> " + now);
    const auto add = [&](const char* what, const std::string& text) {
      if (!text.empty()) line += " | " + (what + text.substr(0, 36));
    };
    add(run.error_is_temporary() ? "retried: " : "throws: ", run.error());
    for (const auto& text : run.difference()) add("", text);
    for (const auto& text : run.asked()) add("needs ", text);
    for (const auto& text : run.unchecked()) add("unchecked: ", text.substr(0, 24));
    add("", run.note());
    lines.push_back(std::move(line));
  }
  for (const auto& end : report.standing())
    lines.push_back(end.stream() + "@" + std::to_string(end.version()) + " " + short_name(end.last().type()));
  for (const auto& sum : report.resource())
    lines.push_back(sum.name() + " held " + std::to_string(sum.held()) + " taken " + std::to_string(sum.taken()) +
                    " added " + std::to_string(sum.added()));
  return lines;
}

/// One line, in which those of `usual` are only their number. Empty if nothing differs.
inline std::string changes_in(const std::vector<std::string>& lines, const std::vector<std::string>& usual) {
  if (lines == usual) return "";
  std::string text;
  for (const auto& line : lines) {
    const auto known = std::ranges::find(usual, line);
    text += known == usual.end() ? " [" + line + "]" : " " + std::to_string(known - usual.begin() + 1);
  }
  return (text.empty() ? " nothing" : text) + "\n";
}

}  // namespace stories
