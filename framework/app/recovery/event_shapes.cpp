#include "app/recovery/event_shapes.hpp"

#include "app/recovery/query.hpp"
#include "postgres/array_text.hpp"

#include <google/protobuf/descriptor.h>

#include <array>

namespace quadrille::recovery {
namespace {

using google::protobuf::FieldDescriptor;

/// A field of a message, or a value of an enum.
struct Member {
  std::string number;
  std::string name;
  std::string kind;
};
using Shapes = std::map<std::string, std::vector<Member>>;  ///< by type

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

/// Of the events that the participant emits or consumes, of its commands, which pending notices hold, and of the
/// types within them.
Shapes shapes_of(const runtime::Part& part) {
  const auto& pool = *part.participant().contract().file()->pool();
  std::vector<const google::protobuf::Descriptor*> unread;
  for (const auto& [name, event] : part.model().events) unread.push_back(pool.FindMessageTypeByName(name));
  for (const auto& step : part.declared().steps)
    if (step.start == contract::Start::command) unread.push_back(pool.FindMessageTypeByName(step.input));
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

/// An integer may become wider.
bool can_read(const std::string& kind, std::string stored) {
  if (kind == stored) return true;
  if (!stored.ends_with("int32")) return false;
  stored.replace(stored.size() - 2, 2, "64");
  return kind == stored || (stored.ends_with("uint64") && kind == stored.erase(stored.size() - 6, 1));
}

/// Empty if the program reads the stored member as it was written, or ignores it. A new name alone is harmless.
std::string misreading(const std::string& type, const Member& stored, const std::vector<Member>& members) {
  for (const auto& member : members) {
    if (member.name == stored.name && member.number != stored.number)
      return type + "." + stored.name + " had the number " + stored.number + " and now has " + member.number;
    if (member.number == stored.number && !can_read(member.kind, stored.kind))
      return "number " + stored.number + " of " + type + " was " + stored.kind + " " + stored.name + " and now is " +
             member.kind + " " + member.name;
  }
  return {};
}

}  // namespace

void require_same_shapes(Store& store, const runtime::Part& part) {
  const auto shapes = shapes_of(part);
  const auto transaction = store.begin();
  // Before its first event, a contract may change freely.
  query(*transaction,
        "DELETE FROM quadrille.shapes WHERE NOT EXISTS (SELECT FROM quadrille.events) AND "
        "NOT EXISTS (SELECT FROM quadrille.applied) AND NOT EXISTS (SELECT FROM quadrille.waiting)");
  for (const auto& row : query(*transaction, "SELECT type, number, name, kind FROM quadrille.shapes ORDER BY 1, 2")) {
    const auto members = shapes.find(row[0]);
    const auto fault = members == shapes.end() ? "" : misreading(row[0], {row[1], row[2], row[3]}, members->second);
    if (fault.empty()) continue;
    throw Error(Disposition::stop,
                "this program would misread stored events, because " + fault +
                    "; restore that field, and give a new one another name and number. If no event has the field, run: "
                    "DELETE FROM quadrille.shapes WHERE type = '" +
                    row[0] + "'");
  }
  std::array<Texts, 4> columns;
  for (const auto& [type, members] : shapes)
    for (const auto& member : members) {
      columns[0].push_back(type);
      columns[1].push_back(member.number);
      columns[2].push_back(member.name);
      columns[3].push_back(member.kind);
    }
  Texts arrays;
  for (const auto& column : columns) arrays.push_back(postgres::array_of(column));
  query(*transaction,
        "INSERT INTO quadrille.shapes SELECT * FROM unnest($1::text[], $2::integer[], $3::text[], $4::text[]) "
        "ON CONFLICT (type, number, name) DO NOTHING",
        arrays);
  transaction->commit();
}

}  // namespace quadrille::recovery
