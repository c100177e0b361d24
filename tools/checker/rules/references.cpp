#include "checker/rules.hpp"
#include "contract/personal.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace quadrille::checker {
namespace {

/// A field's name, and whether it is in a list of messages. There it is about one element, such as a guest.
using FieldPlace = std::pair<std::string, bool>;

/// The fields of a message, at any depth.
struct PersonalFields {
  std::set<FieldPlace> all;
  std::set<FieldPlace> references;
  std::set<const google::protobuf::FieldDescriptor*> outside_lists;
  bool has_direct_value = false;
};

PersonalFields personal_fields_of(const google::protobuf::Descriptor* type) {
  PersonalFields fields;
  std::set<std::pair<const google::protobuf::Descriptor*, bool>> seen;
  for (std::vector left(1, std::pair(type, false)); !left.empty();) {
    const auto [next, in_list] = left.back();
    left.pop_back();
    if (next == nullptr || !seen.emplace(next, in_list).second) continue;
    for (int i = 0; i < next->field_count(); ++i) {
      const auto& field = *next->field(i);
      fields.all.emplace(field.name(), in_list);
      if (contract::use_of(field).pii() == v1::Field::INDIRECT) fields.references.emplace(field.name(), in_list);
      if (!in_list) fields.outside_lists.insert(&field);
      fields.has_direct_value |= contract::is_personal(field);
      left.emplace_back(field.message_type(), in_list || field.is_repeated());
    }
  }
  return fields;
}

/// The references of a command, which need not repeat the marks of events. Those in lists count only if it has no
/// other.
std::set<FieldPlace> references_of(const PersonalFields& command, const std::set<std::string>& marked) {
  auto references = command.references;
  for (const auto& field : command.all)
    if (marked.contains(field.first)) references.insert(field);
  if (!std::ranges::all_of(references, &FieldPlace::second))
    std::erase_if(references, [](const FieldPlace& field) { return field.second; });
  return references;
}

/// True if the command has the field itself, and the event has it only in a part of the command, such as a recipient.
bool is_only_in_a_part(const google::protobuf::Descriptor& type, const PersonalFields& command,
                       const PersonalFields& event, const std::string& name) {
  const auto* own = type.FindFieldByName(name);
  return own != nullptr && std::ranges::all_of(event.outside_lists, [&](const auto* field) {
           return field->name() != name || (field != own && command.outside_lists.contains(field));
         });
}

/// What can share a saga id with this outcome of the command.
std::vector<Graph::Node> nodes_around(const Graph& graph, Graph::Node command, const std::string& outcome) {
  std::vector<Graph::Node> recorded{graph.event_node(outcome)};
  for (const auto& group : graph.step(command).outcomes)
    if (std::ranges::count(group.events, outcome) == 0)
      for (const auto& event : group.events) recorded.push_back(graph.event_node(event));
  for (const auto next : graph.next(command))
    if (graph.is_step(next)) recorded.push_back(next);
  std::vector<Graph::Node> nodes;
  std::ranges::copy(graph.reach(recorded), std::back_inserter(nodes));
  std::ranges::copy(graph.lead_to({command}), std::back_inserter(nodes));
  return nodes;
}

}  // namespace

void check_references(const Context& context, const google::protobuf::DescriptorPool& types) {
  const auto& graph = context.graph;
  std::map<Graph::Node, PersonalFields> events;
  std::set<std::string> marked;
  for (const auto node : graph.all_events()) {
    const auto& fields = events[node] = personal_fields_of(types.FindMessageTypeByName(graph.event(node).name));
    for (const auto& [name, in_list] : fields.references) marked.insert(name);
  }
  for (const auto command : graph.all_steps()) {
    const auto& step = graph.step(command);
    if (step.start != contract::Start::command) continue;
    const auto* input = types.FindMessageTypeByName(step.input);
    const auto input_fields = personal_fields_of(input);
    const auto references = references_of(input_fields, marked);
    if (references.empty()) continue;
    for (const auto& outcome : step.emits()) {
      auto nodes = nodes_around(graph, command, outcome);
      std::erase_if(nodes, [&](Graph::Node node) { return graph.is_step(node); });
      const auto personal =
          std::ranges::find_if(nodes, [&](Graph::Node node) { return events.at(node).has_direct_value; });
      const auto refers = [&](Graph::Node node) {
        const auto& recorded = events.at(node).references;
        return std::ranges::any_of(references, [&](const FieldPlace& field) {
          return (recorded.contains(field) || recorded.contains({field.first, false})) &&
                 !is_only_in_a_part(*input, input_fields, events.at(node), field.first);
        });
      };
      if (personal == nodes.end() || std::ranges::any_of(nodes, refers)) continue;
      const auto recorded = graph.event_node(outcome);
      context.add("QDR184", Severity::warning, {command, recorded},
                  graph.label(*personal) + " has direct personal data, but only the command of " +
                      graph.label(command) + " has " + references.begin()->first +
                      ": erasure cannot find the saga once its step record has expired",
                  "add " + references.begin()->first + " to " + graph.label(recorded) +
                      " with [(quadrille.v1.field).pii = INDIRECT]");
    }
  }
}

}  // namespace quadrille::checker
