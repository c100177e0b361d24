#include "step_function.hpp"

#include "contract/cpp_names.hpp"
#include "contract/declared.hpp"
#include "contract/identity.hpp"
#include "cpp_text.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace quadrille {
namespace {

using google::protobuf::MethodDescriptor;

std::string result_type(const MethodDescriptor& method) {
  const auto& output = *method.output_type();
  if (!returns_result(method)) return cpp_type(output);
  std::vector<std::string> types{cpp_type(output)};
  for (int i = 0; i < output.field_count(); ++i) types.push_back(cpp_type(*output.field(i)->message_type()));
  return "::quadrille::Result<" + join(types, ", ") + ">";
}

using Variables = std::map<std::string, std::string>;

/// The events by which the steps that this one compensates succeed.
std::set<std::string> undone_events(const contract::Model& model, const contract::Participant& participant,
                                    const contract::Step& step) {
  std::set<std::string> names;
  for (const auto& done : participant.steps)
    for (const auto& name : done.emits())
      if (done.compensated_by == step.name && !model.events.at(name).failure) names.insert(name);
  return names;
}

/// The fields that a compensation with nothing to undo does not take from its trigger: its key, and the amounts that
/// would have come from the undone event.
std::string fields_left_empty(const MethodDescriptor& method, const contract::Model& model, const contract::Step& step,
                              const std::set<std::string>& undone) {
  using google::protobuf::FieldDescriptor;
  std::set<std::string> names;
  for (const auto& name : step.emits()) names.insert(contract::cpp_literal(model.events.at(name).key_field));
  for (const auto& name : undone) {
    const auto& event = *method.file()->pool()->FindMessageTypeByName(name);
    for (int i = 0; i < event.field_count(); ++i)
      if (const auto type = event.field(i)->cpp_type();
          type != FieldDescriptor::CPPTYPE_STRING && type != FieldDescriptor::CPPTYPE_ENUM)
        names.insert(contract::cpp_literal(std::string(event.field(i)->name())));
  }
  for (const auto& name : step.emits())
    for (const auto& event = model.events.at(name); const auto& field : event.fields)
      if (contract::may_be_summed(model, event, field)) names.insert(contract::cpp_literal(field.name));
  return join({names.begin(), names.end()}, ", ");
}

Variables variables_of(const MethodDescriptor& method, const contract::Model& model,
                       const contract::Participant& participant) {
  const auto rpc = std::string(method.name());
  const auto& step = *participant.find_step(rpc);
  const bool short_code = contract::participant_option(*method.service()).short_code();
  const auto result = short_code ? rpc + "Result" : result_type(method);
  const auto undone = undone_events(model, participant, step);
  const bool takes_undone = undone.size() == 1 && *undone.begin() != step.input;
  std::vector<std::string> left_open;
  for (const auto& name : step.open_events) left_open.push_back(contract::cpp_literal(name));
  return {{"rpc", rpc},
          {"name", contract::step_function(rpc)},
          {"place", std::string(method.file()->name()) + ":" + std::to_string(step.location.line)},
          {"repair", method.options().GetExtension(v1::step).passes_on() ? "remove passes_on" : "declare its kind"},
          {"result", result},
          {"own_result", step.emits().empty() ? "void" : result},
          {"trigger", "const " + cpp_type(*method.input_type()) + "&"},
          {"step", "::quadrille::Step&"},
          {"verdict", "::quadrille::detail::Admission::Verdict"},
          {"undone", takes_undone ? cpp_type(*method.file()->pool()->FindMessageTypeByName(*undone.begin())) : ""},
          {"folds", step.emits().empty() ? "false" : "::quadrille::detail::is_own_state<State>"},
          {"first", "::quadrille::detail::first_outcome<" + cpp_type(*method.output_type()) +
                        (contract::is_event(*method.output_type()) ? ", true" : ", false") + ">(trigger, {" +
                        fields_left_empty(method, model, step, undone) + "}, {" + join(left_open, ", ") + "})"}};
}

void write_step_without_code(google::protobuf::io::Printer& out, const Variables& names, const MethodDescriptor& method,
                             const contract::Step& step) {
  // The compiler quotes the first line to an author who overrides the function.
  out.Print(names,
            "  virtual $result$ $name$($trigger$ trigger, const State&, $step$ step) final {  // to write this step in "
            "C++, $repair$ in $place$\n"
            "    auto& admission = step.admission();\n"
            "    if (admission.verdict() == $verdict$::forbidden || admission.is_out_of_turn()) return "
            "step.already_recorded();\n");
  // The state of a shared aggregate would add up the amounts of an event that has undone nothing.
  if (step.kind == v1::COMPENSATION && contract::stream_option(*method.output_type()).shared())
    out.Print(names, "    if ($folds$ && admission.verdict() == $verdict$::nothing_to_undo) return $first$;\n");
  out.Print(names, "    auto event = ::quadrille::from<$result$>(trigger);\n");
  if (!step.copies.empty())
    out.Print(
        "    for (const auto& bytes : admission.events())\n      "
        "::quadrille::copy_fields(::quadrille::detail::parsed_event<$type$>(bytes), event);\n",
        "type", cpp_type(*method.file()->pool()->FindMessageTypeByName(step.copies)));
  if (const auto option = contract::step_option(method); !option.reason().empty())
    out.Print("    event.set_reason($reason$);\n", "reason", contract::cpp_literal(option.reason()));
  out.Print("    return event;\n  }\n");
}

/// Each function calls the one above it, so the author's override ends the chain. The last one applies the rules.
void write_step_with_code(google::protobuf::io::Printer& out, const Variables& names, const contract::Step& step) {
  const bool is_silent = step.emits().empty();
  if (names.at("undone").empty()) {
    out.Print(
        names,
        "  virtual $own_result$ $name$($trigger$, $step$) { ::quadrille::detail::step_is_missing(\"$rpc$\"); }\n");
  } else {
    out.Print(
        names,
        "  virtual $own_result$ $name$(const $undone$&, $step$) { ::quadrille::detail::step_is_missing(\"$rpc$\"); }\n"
        "  virtual $own_result$ $name$(const $undone$& undone, $step$ step, $trigger$) { return this->$name$(undone, "
        "step); }\n"
        "  virtual $own_result$ $name$($trigger$ trigger, $step$ step) {\n");
    if (!is_silent) out.Print(names, "    $result$ result = $first$;\n");
    const bool chooses = step.emits().size() > 1;
    if (chooses) out.Print("    ::quadrille::detail::UndoResults results;\n");
    out.Print(names, "    ::quadrille::detail::undo_each<$undone$>(step, $folds$, [&](const auto& undone) { ");
    if (!is_silent) out.Print("result = ");
    out.Print(names,
              chooses ? "results.add(this->$name$(undone, step, trigger))" : "this->$name$(undone, step, trigger)");
    out.Print(is_silent ? "; });\n  }\n" : "; });\n    return result;\n  }\n");
  }
  out.Print(names, "  virtual $own_result$ $name$($trigger$ trigger, $step$ step, const State&) {\n");
  if (!is_silent) out.Print("    if (step.admission().is_out_of_turn()) return step.already_recorded();\n");
  if (step.kind == v1::COMPENSATION) out.Print("    ::quadrille::detail::has_read_missing_event = false;\n");
  out.Print(names,
            "    return this->$name$(trigger, step);\n"
            "  }\n"
            "  /// The older signature. An override of it also runs when a rule of the contract forbids the step.\n"
            "  $result$ $name$($trigger$ trigger, const State& state, $step$ step) override {\n"
            "    if (step.admission().verdict() == $verdict$::forbidden) return step.already_recorded();\n");
  if (step.kind == v1::COMPENSATION)
    out.Print(names,
              "    if (step.admission().verdict() == $verdict$::nothing_to_undo) {\n"
              "      ::quadrille::detail::undo_calls(step, [&] { this->$name$(trigger, step, state); }, "
              "::quadrille::detail::is_own_state<State>);\n"
              "      return $first$;\n"
              "    }\n");
  out.Print(names, is_silent ? "    this->$name$(trigger, step, state);\n    return $first$;\n  }\n"
                             : "    return this->$name$(trigger, step, state);\n  }\n");
}

/// Writes the function that refuses to compile for a class which leaves out a step.
void write_step_check(google::protobuf::io::Printer& out, const google::protobuf::ServiceDescriptor& service,
                      const contract::Model& model, const contract::Participant& participant) {
  out.Print("\n  template <class Service>\n  static constexpr void RequireStepsOf() {\n");
  for (const auto& step : participant.steps) {
    if (step.passes_on) continue;
    auto names = variables_of(*service.FindMethodByName(step.rpc), model, participant);
    std::vector<std::string> signatures{"$own_result$($trigger$, $step$)",
                                        "$own_result$($trigger$, $step$, const State&)",
                                        "$result$($trigger$, const State&, $step$)"};
    if (!names.at("undone").empty())
      signatures.insert(signatures.end(),
                        {"$own_result$(const $undone$&, $step$)", "$own_result$(const $undone$&, $step$, $trigger$)"});
    std::string inherits_all = "requires { ";
    std::string overrides_one = "!requires { &Service::$name$; }";  // a private function cannot be inspected
    for (const auto& signature : signatures) {
      inherits_all += "::quadrille::detail::has_signature<" + signature + ", WithRules>(&Service::$name$); ";
      overrides_one += " || requires { ::quadrille::detail::has_signature<" + signature + ">(&Service::$name$); }";
    }
    names["hint"] = contract::cpp_literal("step " + step.rpc + " is declared in " + names.at("place") +
                                          "; add to your class: " + names.at("own_result") + " " + names.at("name") +
                                          "(" + names.at("trigger") + ", Step&) override");
    out.Print(names, ("    constexpr bool has_$rpc$ = !" + inherits_all + "} && (" + overrides_one +
                      ");\n    static_assert(has_$rpc$, $hint$);\n")
                         .c_str());
  }
  out.Print("  }\n");
}

}  // namespace

bool returns_result(const MethodDescriptor& method) {
  return contract::participant_option(*method.service()).short_code() && !contract::is_event(*method.output_type()) &&
         method.output_type()->field_count() > 0;
}

void write_step(google::protobuf::io::Printer& out, const MethodDescriptor& method, const contract::Model& model,
                const contract::Participant& participant) {
  const auto names = variables_of(method, model, participant);
  const auto& step = *participant.find_step(names.at("rpc"));
  out.Print("\n");
  if (contract::participant_option(*method.service()).short_code())
    out.Print("  using $rpc$Result = $type$;\n", "rpc", step.rpc, "type", result_type(method));
  if (step.passes_on)
    write_step_without_code(out, names, method, step);
  else
    out.Print(names,
              "  virtual $result$ $name$($trigger$ trigger, const State& state, $step$ step) = 0;"
              "  // step $rpc$ is declared in $place$; for the signature (trigger, step), derive from this class's "
              "::WithRules\n");
}

void write_class_with_rules(google::protobuf::io::Printer& out, const google::protobuf::ServiceDescriptor& service,
                            const contract::Model& model, const contract::Participant& participant) {
  // An author overrides one function of each step, which hides the others.
  out.Print(
      "#pragma GCC diagnostic push\n#pragma GCC diagnostic ignored \"-Woverloaded-virtual\"\n"
      "/// Derive from this class. It calls a step only if the rules of the contract allow it.\n"
      "template <class $state$>\nclass $class$<$state$>::WithRules : public $class$<$state$> {\n public:",
      "class", contract::long_name(service), "state",
      contract::participant_option(service).short_code() ? "StateType" : "State");
  for (const auto& step : participant.steps) {
    const auto names = variables_of(*service.FindMethodByName(step.rpc), model, participant);
    out.Print("\n");
    if (step.passes_on)
      out.Print(names,
                "  virtual $result$ $name$($trigger$, $step$) final { return {}; }  // to write this step in C++, "
                "$repair$ in $place$\n"
                "  virtual $result$ $name$($trigger$, $step$, const State&) final { return {}; }  // to write this "
                "step in C++, $repair$ in $place$\n");
    else
      write_step_with_code(out, names, step);
  }
  write_step_check(out, service, model, participant);
  out.Print("};\n#pragma GCC diagnostic pop\n\n");
}

}  // namespace quadrille
