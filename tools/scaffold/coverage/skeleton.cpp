#include "scaffold/coverage/skeleton.hpp"

#include "contract/cpp_names.hpp"
#include "scaffold/words.hpp"

#include <algorithm>
#include <set>
#include <stdexcept>

namespace quadrille::coverage {
namespace {

std::string cpp_type(const std::string& message) { return "::" + contract::cpp_scope(message); }

/// `payment.Authorize emits PaymentDeclined` -> AuthorizeEmitsPaymentDeclined
std::string test_name(const Branch& branch) {
  auto words = text_of(branch).substr(branch.participant.size() + 1);
  std::ranges::replace(words, ' ', '_');
  return scaffold::camel_case(words);
}

std::string key_setter(const contract::EventType& event, const std::string& key) {
  const auto* field = event.find_field(key);
  return "set_" + key + (field == nullptr || field->text ? "(\"1\");\n" : "(1);\n");
}

/// What arrives; `then` follows the last.
std::string when(const contract::Model& model, const contract::Step& step, const Branch& branch) {
  if (step.start == contract::Start::timer) return "  scenario.when_timer(\"" + step.name + "\", \"1\")";
  if (!step.gathers.empty()) {
    const auto plain = std::ranges::find_if(
        step.triggers, [&](const auto& name) { return std::ranges::count(step.gathers, name) == 0; });
    if (plain != step.triggers.end())
      return "  " + cpp_type(step.input) + " trigger;\n  trigger.mutable_" +
             step.trigger_fields[plain - step.triggers.begin()] + "()->" +
             key_setter(model.events.at(*plain), step.key_in(model.events.at(*plain))) + "  scenario.when(trigger)";
  }
  auto triggers = step.triggers;
  if (step.start == contract::Start::command) triggers = {step.input};
  if (step.start == contract::Start::any_of) triggers = {branch.trigger.empty() ? triggers.front() : branch.trigger};
  std::string text;
  for (std::size_t i = 0; i < triggers.size(); ++i) {
    const auto name = triggers.size() == 1 ? std::string("trigger") : "trigger_" + std::to_string(i + 1);
    text += "  " + cpp_type(triggers[i]) + " " + name + ";\n";
    if (const auto* event = model.find_event(triggers[i]); event != nullptr)
      for (const auto& key : std::set{event->key_field, step.key_in(*event)})
        text += "  " + name + "." + key_setter(*event, key);
    for (const auto& field : step.input_fields) text += "  // " + name + ".set_" + field + "(...);\n";
    text += "  scenario.when(" + name + ")" + (i + 1 < triggers.size() ? ";\n" : "");
  }
  return text;
}

std::string then(const Branch& branch) {
  if (branch.said.empty()) return ";\n  // scenario.then(...): the expected events\n";
  return ".then(" + (branch.said == nothing ? "" : cpp_type(branch.said) + "()") + ");\n";
}

}  // namespace

std::vector<Skeleton> skeletons(const contract::Model& model, std::span<const Branch> branches,
                                const std::function<std::string(const std::string&)>& class_of) {
  std::vector<Skeleton> all;
  for (const auto& branch : branches) {
    if (branch.times > 0) continue;
    const auto* participant = model.find_participant(branch.participant);
    const auto* step = participant == nullptr ? nullptr : participant->find_step(branch.step);
    if (step == nullptr) throw std::logic_error(text_of(branch) + " is not a branch of these contracts");
    const auto service = class_of ? class_of(branch.participant) : scaffold::camel_case(branch.participant) + "Service";
    const auto opening = "TEST(" + service + ", " + test_name(branch) + ") {";
    all.push_back({branch.participant, opening,
                   opening + "\n  GTEST_SKIP() << \"no test covers this " + std::string(name_of(branch.kind)) +
                       " branch yet: fill in the earlier events and the trigger\";\n  Scenario<" + service +
                       "> scenario;\n  // scenario.resource(...).given(...): the earlier events\n" +
                       when(model, *step, branch) + then(branch) + "}\n\n"});
  }
  return all;
}

}  // namespace quadrille::coverage
