#include "runtime/commands/event_fields.hpp"

#include "contract/personal.hpp"
#include "runtime/commands/responses.hpp"
#include "runtime/steps/erased.hpp"

#include <google/protobuf/descriptor.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <memory>

namespace quadrille::runtime {
namespace {

/// The type of the field's messages, which for a map are its values. Null for other fields.
const google::protobuf::Descriptor* nested_type(const google::protobuf::FieldDescriptor& field) {
  return field.is_map() ? field.message_type()->map_value()->message_type() : field.message_type();
}

bool is_withheld(const google::protobuf::FieldDescriptor& field) {
  const auto* type = nested_type(field);
  return contract::is_personal(field) || (type != nullptr && type->full_name() == "google.protobuf.Any");
}

/// Protobuf cannot print a message that holds an Any of an unknown type, so the values go before it is printed.
void clear_withheld(google::protobuf::Message& message) {
  const auto& reflection = *message.GetReflection();
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);
  for (const auto* field : fields) {
    if (is_withheld(*field))
      reflection.ClearField(&message, field);
    else if (nested_type(*field) != nullptr && !field->is_repeated())
      clear_withheld(*reflection.MutableMessage(&message, field));
    else if (nested_type(*field) != nullptr)
      for (int i = 0; i < reflection.FieldSize(message, field); ++i)
        clear_withheld(*reflection.MutableRepeatedMessage(&message, field, i));
  }
}

/// Removes their names too, because a default value would look like data.
void remove_withheld(nlohmann::json& object, const google::protobuf::Descriptor& type) {
  if (type.file()->package() == "google.protobuf") return;  // these have JSON forms of their own
  for (int i = 0; i < type.field_count(); ++i) {
    const auto& field = *type.field(i);
    const auto member = object.find(std::string(field.name()));
    if (member == object.end()) continue;
    // Iterating over a single value visits that value.
    const bool has_values = field.is_repeated() || member->is_string();
    if (is_withheld(field) || (has_values && std::find(member->begin(), member->end(), erased_text) != member->end()))
      object.erase(member);
    else if (nested_type(field) != nullptr && !field.is_repeated())
      remove_withheld(*member, *nested_type(field));
    else if (nested_type(field) != nullptr)
      for (auto& element : *member) remove_withheld(element, *nested_type(field));
  }
}

}  // namespace

nlohmann::json public_fields(const google::protobuf::Message& event) {
  const std::unique_ptr<google::protobuf::Message> copy(event.New());
  copy->CopyFrom(event);
  clear_withheld(*copy);
  auto fields = nlohmann::json::parse(json_of(*copy), nullptr, false);
  if (!fields.is_object()) return nlohmann::json::object();  // a value has no JSON form, such as a time after 9999
  remove_withheld(fields, *event.GetDescriptor());
  return fields;
}

}  // namespace quadrille::runtime
