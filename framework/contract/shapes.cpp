#include "contract/shapes.hpp"

#include <google/protobuf/descriptor.h>

namespace quadrille::contract {
namespace {

using google::protobuf::FieldDescriptor;

std::string kind_of(const FieldDescriptor& field) {
  const std::string label = field.is_repeated() ? "repeated " : "";
  switch (field.type()) {
    case FieldDescriptor::TYPE_MESSAGE:
      return label + (field.is_map() ? "map entry" : std::string(field.message_type()->full_name()));
    case FieldDescriptor::TYPE_ENUM:
      return label + std::string(field.enum_type()->full_name());
    default:
      return label + std::string(field.type_name());
  }
}

void add_enum(const google::protobuf::EnumDescriptor& type, Shapes& shapes) {
  const auto [entry, is_new] = shapes.try_emplace(std::string(type.full_name()));
  for (int i = 0; is_new && i < type.value_count(); ++i)
    entry->second.push_back({std::to_string(type.value(i)->number()), std::string(type.value(i)->name()), "value"});
}

/// An integer may become wider.
bool can_read(const std::string& kind, std::string stored) {
  if (kind == stored) return true;
  if (!stored.ends_with("int32")) return false;
  stored.replace(stored.size() - 2, 2, "64");
  return kind == stored || (stored.ends_with("uint64") && kind == stored.erase(stored.size() - 6, 1));
}

}  // namespace

Shapes shapes_of(const Model& model, const google::protobuf::DescriptorPool& pool) {
  std::vector<const google::protobuf::Descriptor*> unread;
  for (const auto& [name, event] : model.events) unread.push_back(pool.FindMessageTypeByName(name));
  for (const auto& participant : model.participants)
    for (const auto& step : participant.steps)
      if (step.start == Start::command) unread.push_back(pool.FindMessageTypeByName(step.input));
  Shapes shapes;
  while (!unread.empty()) {
    const auto* type = unread.back();
    unread.pop_back();
    if (type == nullptr || type->file()->package() == "google.protobuf") continue;
    const auto [entry, is_new] = shapes.try_emplace(std::string(type->full_name()));
    for (int i = 0; is_new && i < type->field_count(); ++i) {
      const auto& field = *type->field(i);
      entry->second.push_back({std::to_string(field.number()), std::string(field.name()), kind_of(field)});
      unread.push_back(field.message_type());
      if (field.enum_type() != nullptr) add_enum(*field.enum_type(), shapes);
    }
  }
  return shapes;
}

std::string misreading(const std::string& type, const Member& stored, const Shapes& shapes) {
  const auto members = shapes.find(type);
  if (members == shapes.end()) return {};
  for (const auto& member : members->second) {
    if (member.name == stored.name && member.number != stored.number)
      return type + "." + stored.name + " had the number " + stored.number + " and now has " + member.number;
    if (member.number == stored.number && !can_read(member.kind, stored.kind))
      return "number " + stored.number + " of " + type + " was " + stored.kind + " " + stored.name + " and now is " +
             member.kind + " " + member.name;
  }
  return {};
}

}  // namespace quadrille::contract
