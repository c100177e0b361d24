#include "replay/stepper.hpp"

#include "core/short_name.hpp"
#include "replay/casefile/report_text.hpp"
#include "replay/personal.hpp"
#include "replay/step_text.hpp"
#include "replay/timeline.hpp"
#include "support/terminal/table.hpp"

#include <algorithm>
#include <sstream>
#include <utility>

namespace quadrille::replay {
namespace {

constexpr const char* help =
    "next, n          go to the next step (also an empty line)\n"
    "back, b          go to the previous step\n"
    "continue, c      run to the next breakpoint, stuck step or difference in the rerun, or the last step\n"
    "break X          stop at an event type (PaymentRefunded), a step (Refund) or an event's field\n"
    "                 (reason=too late, contact.town=Ulm)\n"
    "clear            remove all breakpoints\n"
    "state, s         show all fields of the aggregate's state, and its merged payloads, before and after\n"
    "event, e         show the step's events as JSON, with their envelopes\n"
    "why, w           show the steps that led to this one\n"
    "list, l          list all steps\n"
    "quit, q\n";

/// `reason`, or `contact.town` for a field of a message in it; nullptr where there is none.
const nlohmann::ordered_json* find_field(const nlohmann::ordered_json& content, const std::string& path) {
  if (path.empty()) return nullptr;
  const auto* found = &content;
  std::istringstream names(path);
  for (std::string name; std::getline(names, name, '.');) {
    const auto field = found->find(name);
    if (field == found->end()) return nullptr;
    found = &*field;
  }
  return found;
}

/// Its own events, and those that the framework has recorded about it.
nlohmann::ordered_json all_events(const nlohmann::ordered_json& step) {
  auto events = step["events"];
  for (const auto& notice : step["notices"]) events.push_back(notice["event"]);
  return events;
}

/// With `any_value`, a breakpoint on a field is met by each event that has the field.
bool meets(const nlohmann::ordered_json& step, const std::string& breakpoint, bool any_value = false) {
  const auto equals = breakpoint.find('=');
  if (equals == std::string::npos && (step["step"] == breakpoint || step["name"] == breakpoint)) return true;
  return std::ranges::any_of(all_events(step), [&](const nlohmann::ordered_json& event) {
    if (equals == std::string::npos)
      return event["type"] == breakpoint || short_name(plain_text(event["type"])) == breakpoint;
    const auto* field = find_field(event["payload"], breakpoint.substr(0, equals));
    return field != nullptr && (any_value || plain_text(*field) == breakpoint.substr(equals + 1));
  });
}

bool needs_a_look(const nlohmann::ordered_json& step) {
  return step["status"] == "failing" || meets(step, "StepStuck") ||
         (!step["rerun"].is_null() && step["rerun"]["differs"].get<bool>());
}

}  // namespace

Stepper::Stepper(nlohmann::ordered_json saga, const std::vector<Event>& events,
                 const google::protobuf::DescriptorPool& pool, bool personal)
    : notes_(saga["notes"]), steps_(std::move(saga["steps"])), versions_(versions(events, pool, personal)) {
  for (const auto& entry : as_json(timeline(events))) timeline_.emplace(plain_text(entry["id"]), entry);
  for (const auto& event : events) timeline_[event.id]["content"] = content_of(event, pool, personal);
  const auto text = [&](const char* name) { return saga.value(name, ""); };
  heading_ = saga.value("title", casefile::saga_name(text("key"), text("saga_id")) + " ");
  for (const auto& name : saga["sagas"]) heading_ += name.get<std::string>() + " ";
  heading_ += text("state");
  if (!text("trace_id").empty()) heading_ += ", trace " + text("trace_id");
  if (!text("trace_url").empty()) heading_ += " " + text("trace_url");
}

bool Stepper::run(std::istream& input, std::ostream& output, bool prompt) {
  understood_ = true;
  if (steps_.empty()) return understood_;
  std::ostringstream said;
  said << heading_ << "\n";
  for (const auto& note : notes_) said << note << "\n";
  stand(said);
  for (std::string line;;) {
    output << terminal::printable_lines(std::exchange(said, std::ostringstream()).str()) << (prompt ? "> " : "")
           << std::flush;
    if (!std::getline(input, line) || line == "quit" || line == "q") break;
    if (obey(line, said)) continue;
    understood_ = false;
    said << "'" << line << "' is not a command:\n" << help;
  }
  return understood_;
}

bool Stepper::obey(const std::string& line, std::ostream& output) {
  const auto blank = line.find(' ');
  const auto word = line.substr(0, blank);
  const auto rest = blank == std::string::npos ? std::string() : line.substr(blank + 1);
  if (word.empty() || word == "next" || word == "n") {
    if (at_ + 1 == steps_.size()) return output << "that was the last step\n", true;
    ++at_;
    stand(output);
  } else if (word == "back" || word == "b") {
    if (at_ == 0) return output << "this is the first step\n", true;
    --at_;
    stand(output);
  } else if (word == "continue" || word == "c") {
    go_on(output);
  } else if (word == "break" && !rest.empty()) {
    add_breakpoint(rest, output);
  } else if (word == "clear") {
    breakpoints_.clear();
    output << "no breakpoints\n";
  } else if (word == "state" || word == "s") {
    show_state(output);
  } else if (word == "event" || word == "e") {
    show_events(output);
  } else if (word == "why" || word == "w") {
    tell_why(output);
  } else if (word == "list" || word == "l") {
    list(output);
  } else if (word == "help" || word == "h") {
    output << help;
  } else {
    return false;
  }
  return true;
}

/// One that nothing in the saga could ever meet is a slip, and would let a script run to the end.
void Stepper::add_breakpoint(const std::string& breakpoint, std::ostream& output) {
  if (std::ranges::any_of(steps_, [&](const auto& step) { return meets(step, breakpoint, true); })) {
    breakpoints_.push_back(breakpoint);
    const auto stops = std::ranges::count_if(steps_, [&](const auto& step) { return meets(step, breakpoint); });
    output << "stops at " << stops << " of " << steps_.size() << " steps\n";
    return;
  }
  understood_ = false;
  const auto field = breakpoint.substr(0, breakpoint.find('='));
  output << "no "
         << (field != breakpoint ? "event of this saga has a field '" + field
                                 : "event or step of this saga is called '" + breakpoint)
         << "'; `list` shows all steps\n";
}

void Stepper::go_on(std::ostream& output) {
  while (at_ + 1 < steps_.size()) {
    const auto& step = steps_[++at_];
    if (needs_a_look(step) || std::ranges::any_of(breakpoints_, [&](const auto& one) { return meets(step, one); }))
      return stand(output);
  }
  output << "no breakpoint until the last step\n";
  stand(output);
}

void Stepper::stand(std::ostream& output) const {
  const auto& step = steps_[at_];
  output << at_ + 1 << "/" << steps_.size() << "  " << plain_text(step["at"]).substr(11, 15) << "  "
         << step_summary(step) << "\n"
         << step_details(step);
}

/// Scripts read both the fields of the step's description and those of `replay --format json`.
void Stepper::show_events(std::ostream& output) const {
  for (auto& event : all_events(steps_[at_])) {
    if (const auto entry = timeline_.find(plain_text(event["id"])); entry != timeline_.end())
      for (const auto& [name, value] : entry->second.items())
        if (!event.contains(name)) event[name] = value;
    output << event.dump(2, ' ', false, nlohmann::ordered_json::error_handler_t::replace) << "\n";
  }
}

/// The merged payloads need no program, so they are there even if the service's state is not.
void Stepper::show_state(std::ostream& output) const {
  output << state_text(steps_[at_], true);
  for (const auto& event : steps_[at_]["events"]) {
    const auto found = versions_.find(plain_text(event["id"]));
    if (found == versions_.end()) continue;
    const auto& after = found->second;
    const auto before = std::ranges::find_if(versions_, [&](const auto& entry) {
      return entry.second.event.stream == after.event.stream && entry.second.event.version + 1 == after.event.version;
    });
    output << "  merged payloads at " << terminal::printable(event_label(event)) << " (not the service's state)\n"
           << "  before " << (before == versions_.end() ? "{}" : plain_text(before->second.state)) << "\n"
           << "  after  " << plain_text(after.state) << "\n";
  }
}

void Stepper::tell_why(std::ostream& output) const {
  const auto* trigger = &steps_[at_]["trigger"];
  for (auto index = at_; index-- > 0;) {
    const auto& step = steps_[index];
    if (step["id"] != (*trigger)["step"]) continue;
    const auto* link = (*trigger)["kind"] == "command" ? ", a command that continues " : ", emitted by ";
    output << "  because of " << short_name(plain_text((*trigger)["type"])) << link << plain_text(step["name"])
           << " in step " << index + 1 << "\n";
    trigger = &step["trigger"];
  }
  output << ((*trigger)["kind"] == "command" ? "  because of a command from outside\n"
                                             : "  because of an event that is not recorded here\n");
}

void Stepper::list(std::ostream& output) const {
  for (std::size_t i = 0; i < steps_.size(); ++i)
    output << (i == at_ ? "* " : "  ") << i + 1 << "  " << step_summary(steps_[i]) << "\n";
}

}  // namespace quadrille::replay
