#include "support/patterns/random_mix.hpp"

#include <algorithm>
#include <array>
#include <random>

namespace patterns {
namespace {

/// In the text of a station, `#` stands for its number.
class MixWriter {
  using Names = std::vector<std::string>;
  using Shape = Station::Shape;

 public:
  explicit MixWriter(const RandomMix& mix) : mix_(mix) {}

  std::string write() {
    if (mix_.has_gate) gate();
    for (const auto& station : mix_.stations) add(station);
    station_ = {};
    std::string saga = "name: 's' key: 'id' owner: 'team' deadline { seconds: 86400 }";
    if (mix_.has_cancel) {
      saga += " cancel: 'Revoke'";
      message("Revoke", "string id = 1; string reason = 2;");
    }
    message("Order", mix_.is_orchestrated ? "string id = 1;" : "string id = 1; string group = 2; string path = 3;");
    if (mix_.is_orchestrated) {
      orchestrator();
    } else {
      saga += " started_by: 'Started' completed_by: 'DeskCompleted' cancelled_by: 'DeskCancelled'";
      if (mix_.has_timeout) saga += " timeout { seconds: " + std::to_string(RandomMix::timeout.count()) + " }";
      desk();
    }
    return "syntax = 'proto3';\npackage random;\nimport 'quadrille/v1/options.proto';\n"
           "option (quadrille.v1.saga) = { " +
           saga + " };\n" + text_;
  }

 private:
  std::string numbered(std::string text) const {
    for (auto at = text.find('#'); at != std::string::npos; at = text.find('#')) text.replace(at, 1, station_.number);
    return text;
  }
  void message(const std::string& name, const std::string& body) {
    text_ += numbered("message " + name + " { " + body + " }\n");
  }
  void event(const std::string& name, const std::string& more = "") {
    const std::string mark = station_.is_shared ? " [(quadrille.v1.field).key = true]" : "";
    message(name, "string id = 1; string group = 2" + mark + "; " + more);
  }
  std::string command(const std::string& name) {
    message(name,
            "option (quadrille.v1.event).command_to = 'till#'; string id = 1; "
            "optional string group = 2; optional string path = 3; "
            "string command_key = 4 [(quadrille.v1.field).command_key = true];");
    return name;
  }
  static std::string fields(const Names& types) {
    std::string text;
    for (std::size_t i = 1; i <= types.size(); ++i)
      text += types[i - 1] + " f" + std::to_string(i) + " = " + std::to_string(i) + "; ";
    return text;
  }
  std::string one_of(const std::string& name, const Names& types) {
    if (types.size() == 1) return types.front();
    message(name, "oneof one { " + fields(types) + "}");
    return name;
  }
  std::string all_of(const std::string& name, const Names& types) {
    message(name, "option (quadrille.v1.trigger).join = ALL; " + fields(types));
    return name;
  }
  void rpc(const std::string& name, const std::string& input, const std::string& output, const std::string& option) {
    rpcs_ += numbered("  rpc " + name + "(" + input + ") returns (" + output + ") { option (quadrille.v1.step) = { " +
                      option + " }; }\n");
  }
  /// A step that an event triggers.
  void step(const std::string& name, const std::string& input, const std::string& output, const std::string& option) {
    rpc(name, input, output, option + (station_.is_shared ? " key: 'group'" : " key: 'id'"));
  }
  void service(const std::string& name, const std::string& option = "") {
    text_ += numbered("// A participant.\nservice " + name + " { " + option + "\n" + rpcs_ + "}\n");
    rpcs_.clear();
  }

  static std::string success_of(const Station& station) {
    return (station.shape == Shape::fan_out || station.shape == Shape::join ? "Joined" : "Charged") + station.number;
  }
  static std::string failure_of(const Station& station) {
    if (station.shape == Shape::fan_out) return "Incomplete" + station.number;
    return (station.shape == Shape::loop ? "Exhausted" : "Declined") + station.number;
  }
  /// Its own failure triggers its compensation.
  static bool undoes_itself(const Station& station) {
    return station.shape == Shape::fan_out || (station.shape == Shape::loop && !station.is_pivot);
  }
  /// A pivot in a loop needs a second failure, which cancels the saga.
  bool has_refusal(const Station& station) const {
    return station.is_pivot && station.shape == Shape::loop && !mix_.is_orchestrated;
  }
  /// The events of the station that compensate the one before it.
  Names setbacks_of(const Station& station) const {
    Names names;
    if (!undoes_itself(station)) names.push_back(failure_of(station));
    if (has_refusal(station)) names.push_back("Refused" + station.number);
    if (!station.is_pivot) names.push_back("Refunded" + station.number);
    return names;
  }
  std::string effect_options() const {
    return std::string(station_.is_shared ? " write: DELTA" : "") +
           (station_.keys == Station::Keys::none ? " resend_within {}" : "");
  }

  void add(const Station& station) {
    station_ = station;
    auto trigger = mix_.is_orchestrated ? command("Pay#") : last_;
    if (station.shape == Shape::loop) trigger = loop(trigger);
    if (station.shape == Shape::fan_out) trigger = fan_out(trigger);
    if (station.shape == Shape::join) join(mix_.is_orchestrated ? "Charged#" : trigger);  // one step takes a command
    charge(trigger);
    if (!station.is_pivot) refund(*std::next(&station));
    if (station.is_at_desk)
      desk_rpcs_.swap(rpcs_);
    else
      service("Till#", station.is_shared ? "option (quadrille.v1.service_stream).shared = true;" : "");
    last_ = success_of(station);
  }

  /// Returns the trigger of Charge, as fan_out() does.
  std::string loop(const std::string& trigger) {
    event("Repeated#", "string next_path = 3;");
    event("Exhausted#", "option (quadrille.v1.event).failure = true;");
    step("Count#", "Declined#", one_of("Counted#", {"Repeated#", "Exhausted#"}),
         "kind: QUERY bound { loop: 'tries#' max: 3 exit: 'f2' }");
    return one_of("Due#", {trigger, "Repeated#"});
  }
  std::string fan_out(const std::string& trigger) {
    for (const auto* name : {"Divided#", "Joined#"}) event(name);
    event("Item#", "string path = 3;");
    message("Items#", fields({"Divided#", "repeated Item#"}));
    step("Divide#", trigger, "Items#", "kind: QUERY");
    // An orchestrator does not compensate a step that has refused, so its saga goes on with the items that are paid.
    if (!mix_.is_orchestrated) event("Incomplete#");
    step("Join#", all_of("Results#", {"Divided#", "repeated Charged#", "repeated Declined#"}), "Joined#",
         mix_.is_orchestrated ? "kind: QUERY" : "kind: QUERY or_fails: 'Incomplete#'");
    return "Item#";
  }
  void join(const std::string& trigger) {
    for (const auto* name : {"Checked#", "Joined#"}) event(name);
    step("Check#", trigger, "Checked#", "");
    step("Join#", all_of("Results#", {"Checked#", "Charged#"}), "Joined#", "kind: QUERY");
  }

  void charge(const std::string& trigger) {
    const std::string reference = station_.waits ? "string path = 3; string reference = 4; " : "string path = 3; ";
    event("Charged#", reference);
    event("Declined#", reference + "string reason = 5;");
    std::string option = station_.is_pivot ? "kind: PIVOT" : "compensated_by: 'Refund#'";
    option += " or_fails: 'Declined#'" + effect_options();
    if (has_refusal(station_)) {
      event("Refused#", "string reason = 5;");
      option += " or_fails: 'Refused#'";
    }
    if (station_.waits) {
      event("Pending#", reference);
      message("Notice#", "string reference = 1 [(quadrille.v1.field).key = true]; string status = 2;");
      option += std::string(" or_waits { event: 'Pending#' until: 'Notice#' ") +
                (station_.is_pivot ? "late_success: UNDONE }" : "}");
    }
    step("Charge#", trigger, "Charged#", option);
    if (station_.has_timer)
      rpc("Lapse#", "quadrille.v1.Timer", "Declined#",
          "timeout { armed_by: 'Charge#' after { seconds: " + std::to_string(RandomMix::wait_limit.count()) +
              " } } settles: 'Charge#' reason: 'lapsed'");
  }
  void refund(const Station& next) {
    auto causes = setbacks_of(next);
    if (undoes_itself(station_)) causes.push_back(failure_of(station_));
    event("Refunded#");
    step("Refund#", mix_.is_orchestrated ? command("Repay#") : one_of("Setback#", causes), "Refunded#",
         "null_safe: true" + effect_options());
  }

  void gate() {
    const std::string is_public = "option (quadrille.v1.event).audience = PUBLIC; ";
    for (const auto* name : {"Opened", "Waived"}) message(name, is_public + "string id = 1;");
    message("Confirmed", is_public + "string id = 1; string receipt = 3 [(quadrille.v1.field).payment = true];");
    message("Deposit", "string id = 1; string receipt = 3;");
    step("Open", "Started", "Opened", "kind: QUERY passes_on: true");
    rpc("Confirm", "Deposit", "Confirmed",
        "kind: QUERY continues: 'Opened' settles: 'Waive' settles: 'Remind' passes_on: true");
    rpc("Remind", "quadrille.v1.Timer", "quadrille.v1.Nothing",
        "kind: OBSERVER timeout { armed_by: 'Open' after { seconds: 2 } }");
    rpc("Waive", "quadrille.v1.Timer", "Waived", "timeout { armed_by: 'Open' after { seconds: 8 } } passes_on: true");
    service("Gate");
  }
  void desk() {
    event("Started", "string path = 3;");  // it has to fill the failure of the pivot
    for (const auto* name : {"DeskCompleted", "DeskCancelled"}) event(name);
    rpc("Start", "Order", "Started", "compensated_by: 'Cancel' passes_on: true");
    step("Cancel", one_of("Setback", setbacks_of(mix_.stations.front())), "DeskCancelled", "passes_on: true");
    step("Complete", last_, "DeskCompleted", "kind: RETRIABLE passes_on: true");
    rpcs_ += desk_rpcs_;
    service("Desk");
  }
  void orchestrator() {
    message("Context", "string id = 1;");
    rpcs_ = "  rpc Start(Order) returns (Context);\n";
    for (const auto& station : mix_.stations) {
      station_ = station;
      std::string option = station.is_pivot ? "kind: PIVOT" : "compensated_by: 'Return#'";
      if (station.shape != Shape::fan_out) option += " or_fails: '" + failure_of(station) + "'";
      option += mix_.has_timeout ? " timeout { after { seconds: 30 } }" : " timeout { after { seconds: 3000 } }";
      if (mix_.stations.size() > 2 && mix_.stations.front().shape == Shape::join && !station.is_pivot)
        option += " group: 'both'";

      rpc("Collect#", "Pay#", success_of(station), option);
    }
    for (const auto& station : mix_.stations) {
      station_ = station;
      if (!station.is_pivot) rpc("Return#", "Repay#", "Refunded#", "");
    }
    service("Desk", "option (quadrille.v1.orchestration) = {};");
  }

  const RandomMix& mix_;
  Station station_;
  std::string last_ = "Started";  ///< the newest event of the forward path
  std::string rpcs_;
  std::string desk_rpcs_;  ///< of its station
  std::string text_;
};

/// The steps that race with a timer or a cancellation while they wait for their limit.
std::vector<std::string> possible_bottlenecks(const RandomMix& mix) {
  std::vector<std::string> steps;
  if (mix.has_timeout && !mix.is_orchestrated) steps.emplace_back("Complete");
  for (const auto& station : mix.stations) {
    // An orchestrated pivot that has refused runs again for a resend in its backlog, and the oracle expects one result.
    if (!mix.is_orchestrated || !station.is_pivot) steps.push_back("Charge" + station.number);
    if (station.has_timer) steps.push_back("FinishCharge" + station.number);
  }
  return steps;
}

}  // namespace

RandomMix draw_mix(std::uint32_t seed) {
  std::mt19937 random(seed);
  const auto one_in = [&](unsigned count) { return random() % count == 0; };
  RandomMix mix{.seed = seed};
  mix.is_orchestrated = one_in(3);
  mix.has_timeout = !one_in(4);
  mix.has_cancel = !one_in(4);
  for (auto left = 2 + random() % 2; left > 0; --left) {
    auto& station = mix.stations.emplace_back();
    station.number = std::to_string(mix.stations.size());
    station.is_pivot = left == 1;
    station.shape = static_cast<Station::Shape>(random() % (station.is_pivot ? 2 : 4));
    station.keys = static_cast<Station::Keys>(random() % 4 % 3);
    station.is_shared = one_in(4) && !mix.is_orchestrated;
    station.waits = station.shape == Station::Shape::fan_out ? one_in(3) : !one_in(4);
    station.has_timer = station.waits && one_in(2);
    station.uses_sdk = station.keys != Station::Keys::at_most_once && one_in(2);
    station.is_limited = one_in(3);
    station.instances = 1 + random() % 2;
  }
  auto& first = mix.stations.front();
  first.is_at_desk = mix.has_cancel && !mix.is_orchestrated && !first.is_shared && one_in(2);
  mix.has_gate = !mix.is_orchestrated && one_in(2);
  mix.has_second_tries = !one_in(3);
  if (const auto steps = possible_bottlenecks(mix); one_in(3)) mix.bottleneck = steps[random() % steps.size()];
  if (one_in(4)) mix.batch = 2;
  return mix;
}

std::string RandomMix::contract() const { return MixWriter(*this).write(); }

std::uint32_t RandomMix::draw(const std::string& question, std::uint32_t end) const {
  const auto text = std::to_string(seed) + " " + question;
  std::array<std::uint32_t, 4> numbers{};
  std::seed_seq(text.begin(), text.end()).generate(numbers.begin(), numbers.end());
  return numbers.front() % end;
}

Body RandomMix::body(const std::string& function, const std::string& path) const {
  const auto of = [&](const char* what, std::uint32_t end) { return draw(what + function + path, end); };
  constexpr std::array mostly_calls{0, 1, 1, 1, 1, 2, 2, 2};
  constexpr std::array seldom_calls{0, 0, 0, 0, 0, 0, 1, 2};
  const auto& calls = function == "book" || function == "decline" ? seldom_calls : mostly_calls;
  auto count = calls.at(of("calls", calls.size()));
  if (function == "refund") count = body("charge", path).calls == 0 ? 0 : std::max(count, 1);
  return {.sql = static_cast<Body::Sql>(of("sql", 7) % 5),
          .counts = of("counts", 2) == 0,
          .writes_first = of("order", 3) == 0,
          .calls = count};
}

const Station& RandomMix::station_of(const std::string& path) const {
  return *std::ranges::find_if(stations,
                               [&](const Station& one) { return path.find(one.name()) != std::string::npos; });
}

Station RandomMix::station_at(const std::string& participant) const {
  const auto found = std::ranges::find(stations, participant, &Station::participant);
  return found == stations.end() ? Station() : *found;
}

bool RandomMix::limits_wait(const Station& station) const {
  return station.has_timer || (has_timeout && !(is_orchestrated && station.is_pivot));
}

RandomMix::StatusSource RandomMix::status_source(const std::string& path) const {
  if (!has_second_tries || station_of(path).keys != Station::Keys::kept) return StatusSource::notice;
  return draw("status " + path, 3) == 0 ? StatusSource::notice : StatusSource::read;
}

std::string RandomMix::outline() const {
  const auto word = [](bool applies, const std::string& text) { return applies ? ", " + text : ""; };
  constexpr std::array shapes{"line", "loop", "fan-out", "join"};
  constexpr std::array keys{"keys", "no keys", "at most once"};
  auto text = "seed " + std::to_string(seed) + word(is_orchestrated, "orchestration") + word(has_timeout, "timeout") +
              word(has_cancel, "cancel") + word(has_gate, "gate") + word(has_second_tries, "second tries") +
              word(!bottleneck.empty(), "bottleneck " + bottleneck) + ", batch " + std::to_string(batch);
  for (const auto& one : stations)
    text += "; " + one.name() + ": " + shapes.at(static_cast<std::size_t>(one.shape)) + ", " +
            keys.at(static_cast<std::size_t>(one.keys)) + word(one.is_pivot, "pivot") + word(one.is_shared, "shared") +
            word(one.is_at_desk, "at the desk") + word(one.waits, "waits") + word(one.has_timer, "timer") +
            word(one.uses_sdk, "SDK") + word(one.is_limited, "limit") + word(one.instances > 1, "two instances");
  return text;
}

}  // namespace patterns
