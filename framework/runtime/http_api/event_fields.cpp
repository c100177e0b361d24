#include "runtime/http_api/event_fields.hpp"

#include "contract/personal.hpp"
#include "runtime/commands/responses.hpp"
#include "runtime/steps/erased.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/util/field_mask_util.h>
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
    const bool is_erased = has_values && std::find(member->begin(), member->end(), erased_text) != member->end();
    if (is_withheld(field) || is_erased)
      object.erase(member);
    else if (nested_type(field) != nullptr && !field.is_repeated())
      remove_withheld(*member, *nested_type(field));
    else if (nested_type(field) != nullptr)
      for (auto& element : *member) remove_withheld(element, *nested_type(field));
  }
}

nlohmann::json public_fields(const google::protobuf::Message& event) {
  const std::unique_ptr<google::protobuf::Message> copy(event.New());
  copy->CopyFrom(event);
  clear_withheld(*copy);
  auto fields = nlohmann::json::parse(json_of(*copy), nullptr, false);
  if (!fields.is_object()) return nlohmann::json::object();  // a value has no JSON form, such as a time after 9999
  remove_withheld(fields, *event.GetDescriptor());
  return fields;
}

}  // namespace

void check_end_events(const Part& part, const Edge& edge) {
  for (const auto& [type, paths] : edge.end_events()) {
    const std::string name(type->full_name());
    const auto refuse = [&](const std::string& why) {
      throw Error(Disposition::stop, std::string("end_event<").append(name).append(">: ").append(why));
    };
    const auto* event = part.model().find_event(name);
    if (event == nullptr || !(event->is_end() || event->has_role(v1::SagaRole::END_STUCK)))
      refuse("name an event that ends a saga of " + part.name());
    for (const auto& path : paths)
      if (path.empty() || !google::protobuf::util::FieldMaskUtil::GetFieldDescriptors(type, path, nullptr))
        refuse("'" + path + "' is no field of it, or lies inside a list or a map; correct the name");
  }
}

nlohmann::json fields_for_clients(const Edge& edge, const google::protobuf::Message& event) {
  auto fields = public_fields(event);
  const auto chosen = edge.end_events().find(event.GetDescriptor());
  // An end event may have fields for other participants only, such as what the parcel has cost the shop.
  const auto paths = chosen == edge.end_events().end() ? std::vector<std::string>{"reason"} : chosen->second;
  auto shown = nlohmann::json::object();
  for (auto path : paths) {
    std::ranges::replace(path, '.', '/');
    if (const nlohmann::json::json_pointer place("/" + path); fields.contains(place)) shown[place] = fields[place];
  }
  return shown;
}

}  // namespace quadrille::runtime
