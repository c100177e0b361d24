#include "scaffold/step.hpp"

#include "contract/cpp_names.hpp"
#include "scaffold/insertion.hpp"
#include "scaffold/short_project.hpp"
#include "scaffold/story.hpp"
#include "scaffold/undone_event.hpp"
#include "scaffold/words.hpp"

#include <regex>
#include <stdexcept>

namespace quadrille::scaffold {
namespace {

/// An event somebody says, as `desk.TicketRequested`, or TicketRequested of one's own.
struct Heard {
  std::string participant;
  std::string name;
  std::string key;
  std::string sample_key = "\"1\"";  ///< a C++ literal of the key's type
  std::string package{};
};

/// What is written in several places.
struct Plan {
  const Project& project;
  const NewStep& step;
  std::vector<Heard> heard;
  std::vector<std::string> outcomes;  ///< says, then failures
  std::string input_proto;            ///< type of the rpc's input, in the contract
  std::string input_cpp;              ///< and in the service's namespace

  [[nodiscard]] std::string type() const { return camel_case(step.participant); }
  [[nodiscard]] std::string outcome() const { return step.name + "Outcome"; }
};

Heard heard_of(Edits& edits, const Project& project, const NewStep& step, const std::string& text) {
  const auto dot = text.find('.');
  Heard heard{dot == std::string::npos ? step.participant : text.substr(0, dot),
              dot == std::string::npos ? text : text.substr(dot + 1), ""};
  if (!edits.exists(project.events_file(heard.participant))) project.need_participant(heard.participant);
  const auto& contract = edits.text(project.events_file(heard.participant));
  std::smatch match;
  // Options have braces of their own; the key comes behind them, before the message's end.
  const auto begin = contract.find("message " + heard.name + " {");
  const auto end = begin == std::string::npos ? begin : contract.find("\n}", begin);
  const auto message = begin == std::string::npos ? std::string() : contract.substr(begin, end - begin);
  if (!std::regex_search(message, match, std::regex(R"((\w+) (\w+) = \d+ \[\(quadrille\.v1\.field\)\.key)")))
    throw std::runtime_error("--on: " + project.events_file(heard.participant).string() + " declares no event " +
                             heard.name + " with a key; see `quadrille new event --help`");
  heard.key = match[2];
  heard.package = first_match(without_comments(contract), R"(\bpackage\s+([\w.]+))");
  if (match[1] != "string") heard.sample_key = "1";
  return heard;
}

/// A participant may have the name of a project, so only a name that begins at the root means the same everywhere.
std::string proto_name(const Plan& plan, const Heard& heard) {
  return heard.participant == plan.step.participant ? heard.name : "." + heard.package + "." + heard.name;
}

std::string cpp_name(const Plan& plan, const Heard& heard) {
  if (heard.participant == plan.step.participant) return "v1::" + heard.name;
  return "::" + contract::cpp_scope(heard.package) + "::" + heard.name;
}

void check_request(const Project& project, const NewStep& step) {
  project.need_participant(step.participant);
  check_upper_name(step.name, "step");
  if (step.says.empty() && step.failures.empty() && step.kind != v1::OBSERVER)
    throw std::runtime_error("--emits is missing: name at least one event; only --kind observer may emit none");
  const int starts = (step.on.empty() ? 0 : 1) + (step.command.empty() ? 0 : 1) + (step.armed_by.empty() ? 0 : 1);
  if (starts != 1)
    throw std::runtime_error(
        "a step is started by events (--on), by a command (--command), or by a timer (--after with "
        "--armed-by): exactly one of the three");
}

Plan plan_of(Edits& edits, const Project& project, const NewStep& step) {
  const auto& steps = edits.text(project.steps_file(step.participant));
  const auto is_declared = [&](const std::string& name) {
    return steps.find("rpc " + name + "(") != std::string::npos;
  };
  if (!step.armed_by.empty() && !is_declared(step.armed_by))
    throw std::runtime_error("--armed-by: " + project.steps_file(step.participant).string() + " declares no step " +
                             step.armed_by);
  if (first_match(without_comments(steps), R"(\bshort_code\s*[:=]\s*(true))").empty())
    throw std::runtime_error(project.steps_file(step.participant).string() +
                             " lacks short_code: true in its participant option; add it, and let each step return its "
                             "events instead of an outcome message, or write this step by hand");
  if (is_declared(step.name))
    throw std::runtime_error(project.steps_file(step.participant).string() + " declares step " + step.name +
                             " already");
  Plan plan{project, step, {}, step.says, "", ""};
  plan.outcomes.insert(plan.outcomes.end(), step.failures.begin(), step.failures.end());
  for (const auto& text : step.on) plan.heard.push_back(heard_of(edits, project, step, text));
  if (!step.command.empty()) {
    check_upper_name(step.command, "command");
    plan.input_proto = step.command;
    plan.input_cpp = "v1::" + step.command;
  } else if (!step.armed_by.empty()) {
    plan.input_proto = "quadrille.v1.Timer";
    plan.input_cpp = "quadrille::v1::Timer";
  } else if (plan.heard.size() == 1) {
    plan.input_proto = proto_name(plan, plan.heard.front());
    plan.input_cpp = cpp_name(plan, plan.heard.front());
  } else {
    plan.input_proto = step.name + "Cause";
    plan.input_cpp = "v1::" + step.name + "Cause";
  }
  return plan;
}

void add_events(Edits& edits, const Plan& plan) {
  const auto& step = plan.step;
  const auto declared = edits.text(plan.project.events_file(step.participant));
  const auto add = [&](const std::string& name, bool failure) {
    if (declared.find("message " + name + " {") != std::string::npos) return;
    NewEvent event{.participant = step.participant,
                   .name = name,
                   .key = step.key,
                   .failure = failure,
                   .is_public = step.is_public};
    const auto play = [&](const std::string& saga, v1::SagaRole::Role role) {
      if (saga.empty()) return;
      event.saga = saga;
      event.role = role;
    };
    if (!failure) play(step.starts, v1::SagaRole::START);
    if (!failure) play(step.completes, v1::SagaRole::END_DONE);
    if (failure || step.failures.empty()) play(step.cancels, v1::SagaRole::END_UNDONE);
    add_event(edits, plan.project, event);
  };
  for (const auto& name : step.says) add(name, false);
  for (const auto& name : step.failures) add(name, true);
}

std::string messages_of(const Plan& plan, const std::string& events) {
  const auto& step = plan.step;
  std::string text;
  if (!step.command.empty())
    text += "// A command, not an event: it comes from outside.\nmessage " + step.command + " {\n  string " + step.key +
            " = 1 [(quadrille.v1.field).key = true];\n" + field_lines(step.fields, 2, events) + "}\n\n";
  if (plan.heard.size() > 1) {
    text += "message " + step.name + "Cause {\n  option (quadrille.v1.trigger) = { join: ANY };\n";
    int number = 0;
    for (const auto& heard : plan.heard)
      text += "  " + proto_name(plan, heard) + " " + snake_case(heard.name) + " = " + std::to_string(++number) + ";\n";
    text += "}\n\n";
  }
  text += "message " + plan.outcome() + " {\n";
  if (plan.outcomes.empty()) return text + "  quadrille.v1.Nothing nothing = 1;\n}\n\n";
  const bool choice = plan.outcomes.size() > 1;
  if (choice) text += "  oneof result {\n";
  int number = 0;
  for (const auto& event : plan.outcomes)
    text += std::string(choice ? "    " : "  ") + event + " " + snake_case(event) + " = " + std::to_string(++number) +
            ";\n";
  return text + (choice ? "  }\n" : "") + "}\n\n";
}

void edit_contract(Edits& edits, const Plan& plan) {
  const auto& step = plan.step;
  const auto file = plan.project.steps_file(step.participant);
  for (const auto& heard : plan.heard)
    if (heard.participant != step.participant)
      edits.insert_sorted(file, "import \"",
                          "import \"" +
                              plan.project.events_file(heard.participant).lexically_relative("contracts").string() +
                              "\";");
  edits.insert_before(file, "service ", messages_of(plan, edits.text(plan.project.events_file(step.participant))));
  edits.insert_at_end_of_block(file, "service ",
                               "  rpc " + step.name + "(" + plan.input_proto + ") returns (" + plan.outcome() +
                                   ") {\n    option (quadrille.v1.step) = { " + option_of(step) + " };\n  }\n");
}

void edit_service(Edits& edits, const Plan& plan) {
  const auto& step = plan.step;
  const auto function = contract::step_function(step.name);
  const auto type = plan.type() + "Service";
  const bool is_silent = plan.outcomes.empty();
  const auto result = is_silent ? "void" : step.name + "Result";
  const auto trigger = "const " + plan.input_cpp + "& trigger, ";
  edits.insert_at_end_of_block(Project::service_file(step.participant, "_service.hpp"), "class " + type,
                               "  " + result + " " + function + "(" + trigger + "Step& step) override;\n");
  edits.insert_before(Project::service_file(step.participant, "_service.cpp"),
                      "}  // namespace " + plan.project.name() + "::" + step.participant,
                      (is_silent ? "" : type + "::") + result + " " + type + "::" + function + "(" +
                          (is_silent ? "[[maybe_unused]] " : "") + trigger + "[[maybe_unused]] Step& step) {\n  " +
                          first_implementation(plan.outcomes, "v1::") + "\n}\n\n");
}

/// A compensation that has nothing to undo emits its event without its function.
std::string earlier_events(Edits& edits, const Plan& plan) {
  const auto& step = plan.step;
  if (step.kind != v1::COMPENSATION) return {};
  const auto steps = without_comments(edits.text(plan.project.steps_file(step.participant)));
  const auto undone = undone_event(steps, steps, step.name);
  if (undone.empty()) return unknown_undone_event(step.name);
  const auto heard = heard_of(edits, plan.project, step, undone);
  return "  v1::" + undone + " undone;\n  undone.set_" + heard.key + "(" + heard.sample_key + ");\n  scenario.given(undone);\n";
}

void edit_test(Edits& edits, const Plan& plan) {
  const auto& step = plan.step;
  std::string when;
  std::string trigger;
  if (!step.armed_by.empty()) {
    when = "when_timer(\"" + step.name + "\", \"1\")";
  } else {
    const auto type = plan.heard.empty() ? plan.input_cpp : cpp_name(plan, plan.heard.front());
    const auto first = plan.heard.empty() ? Heard{.key = step.key} : plan.heard.front();
    trigger = "  " + type + " trigger;\n  trigger.set_" + first.key + "(" + first.sample_key + ");\n";
    when = "when(trigger)";
  }
  const bool silent = plan.outcomes.empty();
  const auto expected = silent ? ".then_among();  // other steps with this trigger may emit events\n"
                               : ".then_among(v1::" + plan.outcomes.front() + "());\n";
  edits.insert_before(Project::service_file(step.participant, "_test.cpp"), "}  // namespace",
                      "TEST(" + plan.type() + "Service, " + step.name +
                          (silent ? "EmitsNothing" : "Emits" + plan.outcomes.front()) + ") {\n" +
                          trigger + "  Scenario<" + plan.type() + "Service> scenario;\n" + earlier_events(edits, plan) +
                          "  scenario." + when + expected + "}\n\n");
  if (!step.command.empty())
    add_to_story(edits, long_story_file,
                 "system.when(message<" + step.participant + "::" + plan.input_cpp + ">(\"" + step.key + ": '1'\"));",
                 true);
}

}  // namespace

std::string first_implementation(const std::vector<std::string>& events, const std::string& scope) {
  if (events.empty()) return "// Write to your tables with step.execute().";
  std::string text = "return quadrille::from<" + scope + events.front() + ">(trigger);";
  for (std::size_t i = 1; i < events.size(); ++i) text += (i == 1 ? "  // or " : ", ") + scope + events[i];
  return text;
}

std::string option_of(const NewStep& step) {
  std::string option = "kind: " + v1::StepKind_Name(step.kind);
  if (!step.undone_by.empty()) option += ", compensated_by: \"" + step.undone_by + "\"";
  if (step.kind == v1::COMPENSATION) option += ", null_safe: true";
  if (!step.armed_by.empty())
    option += ", timeout: { armed_by: \"" + step.armed_by +
              "\", after: { seconds: " + std::to_string(step.after.count()) + " } }";
  return option;
}

void add_step(Edits& edits, const Project& project, const NewStep& step) {
  check_request(project, step);
  if (!step.before.empty()) return insert_step(edits, project, step);
  if (project.form() == Form::short_form) return short_project::add_step(edits, project, step);
  const auto plan = plan_of(edits, project, step);
  add_events(edits, plan);
  edit_contract(edits, plan);
  edit_service(edits, plan);
  edit_test(edits, plan);
}

}  // namespace quadrille::scaffold
