#include "step_function.hpp"

#include "contract/cpp_names.hpp"
#include "contract/declared.hpp"
#include "cpp_text.hpp"

#include <algorithm>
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

bool is_same_boundary(const v1::SagaRole& one, const v1::SagaRole& other) {
  const auto ends = [](const v1::SagaRole& role) {
    return role.role() == v1::SagaRole::END_DONE || role.role() == v1::SagaRole::END_UNDONE;
  };
  return one.saga() == other.saga() &&
         ((ends(one) && ends(other)) || (one.role() == v1::SagaRole::START && other.role() == one.role()));
}

/// The events after which a step without code emits nothing. An aggregate starts a saga once and ends it once, and
/// the first of two competing steps wins. A shared aggregate serves many sagas, so it has no such events.
std::set<std::string> preceding_decisions(const contract::Model& model, const contract::Participant& participant,
                                          const contract::Step& step) {
  const auto& event = model.events.at(step.output);
  std::set<std::string> names;
  if (event.shared) return names;
  for (const auto& other : participant.steps)
    for (const auto& name : other.emits()) {
      if (other.is_rival_of(step) && std::ranges::count(other.continues, name) == 0 &&
          std::ranges::count(step.continues, name) == 0)
        names.insert(name);
      for (const auto& role : event.roles)
        for (const auto& other_role : model.events.at(name).roles)
          if (is_same_boundary(role, other_role)) names.insert(name);
    }
  return names;
}

}  // namespace

bool returns_result(const MethodDescriptor& method) {
  return contract::participant_option(*method.service()).short_code() && !contract::is_event(*method.output_type()) &&
         method.output_type()->field_count() > 0;
}

void write_step(google::protobuf::io::Printer& out, const MethodDescriptor& method, const contract::Model& model,
                const contract::Participant& participant) {
  const auto rpc = std::string(method.name());
  auto result = result_type(method);
  out.Print("\n");
  if (contract::participant_option(*method.service()).short_code()) {
    out.Print("  using $rpc$Result = $type$;\n", "rpc", rpc, "type", result);
    result = rpc + "Result";
  }
  const auto head =
      "  virtual " + result + " " + contract::step_function(rpc) + "(const " + cpp_type(*method.input_type());
  const auto place =
      std::string(method.file()->name()) + ":" + std::to_string(participant.find_step(rpc)->location.line);
  // The compiler quotes this line to an author who has left the function out.
  if (!contract::step_option(method).passes_on())
    return out.Print("$head$& trigger, const State& state, ::quadrille::Step& step) = 0;$hint$\n", "head", head, "hint",
                     contract::participant_option(*method.service()).short_code()
                         ? "  // override this in your class: step " + rpc + " is declared in " + place
                         : std::string());
  // The compiler quotes this line to an author who overrides the function.
  out.Print(
      "$head$& trigger, [[maybe_unused]] const State& state, [[maybe_unused]] ::quadrille::Step& step) final {"
      "  // to write this step in C++, $repair$ in $place$\n",
      "head", head, "repair",
      method.options().GetExtension(v1::step).passes_on() ? "remove passes_on" : "declare its kind", "place", place);
  std::vector<std::string> decisions;
  for (const auto& name : preceding_decisions(model, participant, *participant.find_step(rpc)))
    decisions.push_back(cpp_type(*method.file()->pool()->FindMessageTypeByName(name)));
  if (!decisions.empty())
    out.Print(
        "    constexpr bool has_history = requires { state.template has<$events$>(); };\n"
        "    static_assert(has_history, \"step $rpc$ has no code and needs the default state: derive your state from "
        "\"\n"
        "                               \"$class$<>::State, or write the step in C++\");\n"
        "    if constexpr (has_history) {\n"
        "      if (state.template has<$events$>()) return step.already_recorded();\n"
        "    }\n",
        "events", join(decisions, ", "), "rpc", rpc, "class", contract::long_name(*method.service()));
  out.Print("    return ::quadrille::from<$result$>(trigger);\n  }\n", "result", result);
}

}  // namespace quadrille
