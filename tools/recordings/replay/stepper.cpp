#include "recordings/replay/stepper.hpp"

#include "core/short_name.hpp"
#include "core/time_text.hpp"
#include "quadrille/v1/supervision_events.pb.h"
#include "recordings/replay/personal.hpp"
#include "support/terminal/table.hpp"

#include <algorithm>
#include <optional>
#include <sstream>
#include <utility>

namespace quadrille::replay {
namespace {

constexpr const char* help =
    "next, n          go to the next event (also an empty line)\n"
    "back, b          go to the previous event\n"
    "continue, c      run to the next breakpoint or stuck step, or the last event\n"
    "break X          stop at an event type (PaymentVoided), a step (Void) or a field\n"
    "                 (reason=too late, contact.town=Ulm)\n"
    "clear            remove all breakpoints\n"
    "state, s         show the stream's state before and after\n"
    "event, e         show the event as JSON, with its envelope\n"
    "why, w           show the step that emitted it, and its causes\n"
    "list, l          list all events\n"
    "quit, q\n";

std::string label(const Event& event) {
  return short_name(event.type) + " " + event.stream.text() + "@" + std::to_string(event.version);
}

/// A text field compares as it reads, everything else as JSON.
std::string plain(const nlohmann::ordered_json& value) {
  return value.is_string() ? value.get<std::string>() : value.dump();
}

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

template <class Message>
std::optional<Message> payload_as(const Event& event) {
  Message message;
  if (event.type != message.GetTypeName() || !message.ParseFromString(event.payload)) return std::nullopt;
  return message;
}

/// What the framework itself says about a step.
struct Supervision {
  std::string step;
  std::string sentence;
};

std::optional<Supervision> supervision_in(const Event& event) {
  const auto subject = [&](const std::string& step) {
    return step.empty() ? "a message for " + event.source : "step " + step + " of " + event.source;
  };
  if (const auto stuck = payload_as<v1::StepStuck>(event))
    return Supervision{stuck->step(), subject(stuck->step()) + " is stuck after " + std::to_string(stuck->attempts()) +
                                          (stuck->attempts() == 1 ? " attempt: " : " attempts: ") +
                                          stuck->last_error()};
  if (const auto resumed = payload_as<v1::StepResumed>(event))
    return Supervision{resumed->step(), subject(resumed->step()) + (resumed->how() == v1::StepResumed::DISCARDED
                                                                        ? " was discarded: " + resumed->because()
                                                                        : " is no longer stuck")};
  if (const auto action = payload_as<v1::ActTaken>(event))
    return Supervision{action->step(),
                       "action by " + action->who() + ": " + action->act() + " (" + action->why() + ")"};
  return std::nullopt;
}

}  // namespace

Stepper::Stepper(std::vector<Event> events, const google::protobuf::DescriptorPool& pool, const contract::Model& model,
                 bool personal)
    : pool_(pool), model_(model), personal_(personal) {
  versions_ = versions(events, pool, personal);
  entries_ = timeline(std::move(events));
  std::erase_if(entries_, [&](const Entry& entry) { return !versions_.contains(entry.event.id); });
}

bool Stepper::run(std::istream& input, std::ostream& output, bool prompt) {
  understood_ = true;
  if (entries_.empty()) return understood_;
  std::ostringstream said;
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
    if (at_ + 1 == entries_.size()) return output << "that was the last event\n", true;
    ++at_;
    stand(output);
  } else if (word == "back" || word == "b") {
    if (at_ == 0) return output << "this is the first event\n", true;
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
    const auto& event = entries_[at_].event;
    const auto before = std::ranges::find_if(versions_, [&](const auto& entry) {
      return entry.second.event.stream == event.stream && entry.second.event.version + 1 == event.version;
    });
    output << "  before " << (before == versions_.end() ? "{}" : before->second.state.dump()) << "\n  after  "
           << version_of(event).state.dump() << "\n";
  } else if (word == "event" || word == "e") {
    auto json = as_json(std::vector{entries_[at_]}).front();
    json["content"] = content_of(entries_[at_].event);
    output << json.dump(2) << "\n";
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
  const auto field = breakpoint.substr(0, breakpoint.find('='));
  const bool is_field = field != breakpoint;
  const bool known = std::ranges::any_of(entries_, [&](const Entry& entry) {
    return is_field ? find_field(content_of(entry.event), field) != nullptr : is_called(entry.event, breakpoint);
  });
  if (known) {
    breakpoints_.push_back(breakpoint);
    const auto stops =
        std::ranges::count_if(entries_, [&](const Entry& entry) { return meets(entry.event, breakpoint); });
    output << "stops at " << stops << " of " << entries_.size() << " events\n";
    return;
  }
  understood_ = false;
  output << "no "
         << (is_field ? "event of this saga has a field '" + field
                      : "event or step of this saga is called '" + breakpoint)
         << "'; `list` shows all events\n";
}

bool Stepper::is_called(const Event& event, const std::string& name) const {
  return name == short_name(event.type) || name == event.type || name == step_of(event);
}

void Stepper::go_on(std::ostream& output) {
  while (at_ + 1 < entries_.size()) {
    ++at_;
    if (breaks_at(at_) || payload_as<v1::StepStuck>(entries_[at_].event)) return stand(output);
  }
  output << "no breakpoint until the last event\n";
  stand(output);
}

void Stepper::stand(std::ostream& output) const {
  const auto& event = entries_[at_].event;
  output << at_ + 1 << "/" << entries_.size() << "  " << to_rfc3339(event.recorded_at).substr(11, 15) << "  "
         << event.source << (step_of(event).empty() ? "" : " " + step_of(event)) << "  " << label(event) << "\n";
  if (const auto supervision = supervision_in(event)) {
    output << "  " << supervision->sentence << "\n";
    return;
  }
  for (const auto& [field, change] : version_of(event).changed.items())
    output << (change["from"].is_null() ? "  + " + field + ": " + change["to"].dump()
                                        : "  ~ " + field + ": " + change["from"].dump() + " -> " + change["to"].dump())
           << "\n";
}

void Stepper::tell_why(std::ostream& output) const {
  const auto& event = entries_[at_].event;
  const auto step = step_of(event);
  if (const auto supervision = supervision_in(event))
    output << "  " << supervision->sentence << "\n";
  else
    output << "  " << event.source << " emitted " << label(event)
           << (step.empty() ? std::string(", which no step of its known contract declares") : " in its step " + step)
           << "\n";
  const auto* cause = cause_of(event);
  if (cause == nullptr)
    output << (event.causation_id.empty() ? "  a command from outside\n"
                                          : "  because of " + event.causation_id + ", which is not recorded here\n");
  for (std::size_t depth = 0; cause != nullptr && depth < entries_.size(); ++depth, cause = cause_of(*cause))
    output << "  because of " << label(*cause) << ", emitted by " << cause->source << "\n";
}

void Stepper::list(std::ostream& output) const {
  for (std::size_t i = 0; i < entries_.size(); ++i)
    output << (i == at_ ? "* " : "  ") << i + 1 << "  " << label(entries_[i].event) << "\n";
}

bool Stepper::breaks_at(std::size_t index) const {
  return std::ranges::any_of(breakpoints_,
                             [&](const std::string& breakpoint) { return meets(entries_[index].event, breakpoint); });
}

bool Stepper::meets(const Event& event, const std::string& breakpoint) const {
  const auto equals = breakpoint.find('=');
  if (equals == std::string::npos) return is_called(event, breakpoint);
  const auto content = content_of(event);
  const auto* field = find_field(content, breakpoint.substr(0, equals));
  return field != nullptr && plain(*field) == breakpoint.substr(equals + 1);
}

std::string Stepper::step_of(const Event& event) const {
  if (const auto supervision = supervision_in(event)) return supervision->step;
  const auto participant = std::ranges::find(model_.participants, event.source, &contract::Participant::name);
  if (participant == model_.participants.end()) return {};
  const auto* cause = cause_of(event);
  for (const auto& step : participant->steps) {
    const auto emitted = step.emits();
    if (std::ranges::find(emitted, event.type) == emitted.end()) continue;
    if (cause == nullptr || step.triggers.empty() ||
        std::ranges::find(step.triggers, cause->type) != step.triggers.end())
      return step.name;
  }
  return {};
}

const Event* Stepper::cause_of(const Event& event) const {
  const auto cause = versions_.find(event.causation_id);
  return cause == versions_.end() ? nullptr : &cause->second.event;
}

const Version& Stepper::version_of(const Event& event) const { return versions_.at(event.id); }

nlohmann::ordered_json Stepper::content_of(const Event& event) const {
  return replay::content_of(event, pool_, personal_);
}

}  // namespace quadrille::replay
