#include "field_lists.hpp"

#include "contract/declared.hpp"
#include "cpp_text.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace quadrille {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using Names = std::set<std::string>;

Names own_fields(const Descriptor& message) {
  Names names;
  for (int i = 0; i < message.field_count(); ++i) names.emplace(message.field(i)->name());
  return names;
}

/// A trigger or an outcome that holds one of several events also provides the fields that all of them have.
Names provided_fields(const Descriptor& message) {
  auto names = own_fields(message);
  const bool holds_one = message.field_count() == 1 || (message.field_count() > 1 && message.oneof_decl_count() == 1 &&
                                                        message.oneof_decl(0)->field_count() == message.field_count());
  const auto trigger = contract::trigger_option(message);
  if (!holds_one && !(trigger && trigger->join() == v1::Trigger::ANY)) return names;
  std::map<std::string, int> counts;
  for (int i = 0; i < message.field_count(); ++i) {
    const auto& member = *message.field(i);
    if (member.message_type() == nullptr || member.is_repeated()) return names;
    for (const auto& name : own_fields(*member.message_type()))
      if (++counts[name] == message.field_count()) names.insert(name);
  }
  return names;
}

/// The runtime fills the keys, and a field that is `optional` or one of several may stay unset.
bool needs_source(const FieldDescriptor& field) {
  if (&field == contract::key_field(*field.containing_type())) return false;
  if (field.name() == "reason" || contract::field_option(field).command_key()) return false;
  const bool is_optional_scalar = field.has_presence() && !field.is_required() && field.message_type() == nullptr;
  return field.containing_oneof() == nullptr && !is_optional_scalar;
}

/// By name, so that the header is the same in each run.
std::map<std::string, const Descriptor*> messages_of(const google::protobuf::FileDescriptor& file) {
  std::map<std::string, const Descriptor*> messages;
  const auto add = [&](const Descriptor* message) {
    if (message != nullptr && !std::string(message->full_name()).starts_with("google.protobuf."))
      messages.emplace(message->full_name(), message);
  };
  for (int i = 0; i < file.message_type_count(); ++i) add(file.message_type(i));
  for (int s = 0; s < file.service_count(); ++s)
    for (int m = 0; m < file.service(s)->method_count(); ++m)
      for (const auto* type : {file.service(s)->method(m)->input_type(), file.service(s)->method(m)->output_type()}) {
        add(type);
        for (int i = 0; !contract::is_event(*type) && i < type->field_count(); ++i)
          if (!type->field(i)->is_map()) add(type->field(i)->message_type());
      }
  return messages;
}

/// Replies fill it one after the other, and the orchestration's own rules check that.
bool is_saga_context(const Descriptor& message, const contract::Model& model) {
  return std::ranges::any_of(model.participants, [&](const auto& one) {
    return one.orchestration && one.orchestration->context == message.full_name();
  });
}

void write_message(google::protobuf::io::Printer& out, const Descriptor& message, const contract::Model& model) {
  auto guard = "QUADRILLE_FIELDS_OF_" + std::string(message.full_name());
  std::ranges::replace(guard, '.', '_');
  std::string names = " ";
  for (const auto& name : provided_fields(message)) names += name + " ";
  const auto parameter = "FieldsOf<" + cpp_type(message) + ">";
  out.PrintRaw("#ifndef " + guard + "\n#define " + guard + "\n");
  out.PrintRaw("constexpr const char* fields_of(" + parameter + ") { return \"" + names + "\"; }\n");
  out.PrintRaw("template <class Given>\nconstexpr void check_fields(" + parameter + ", Given) {\n");
  for (int i = 0; !is_saga_context(message, model) && i < message.field_count(); ++i)
    if (needs_source(*message.field(i)))
      out.PrintRaw("  QUADRILLE_NEEDS_SOURCE(\"" + std::string(message.name()) + "\", \"" +
                   std::string(message.field(i)->name()) + "\")\n");
  out.PrintRaw("}\n#endif\n");
}

}  // namespace

void write_field_lists(google::protobuf::io::Printer& out, const google::protobuf::FileDescriptor& file,
                       const contract::Model& model) {
  out.PrintRaw("namespace quadrille::detail {\n");
  out.PrintRaw("// The fields that quadrille::from() checks. Several headers may share a message.\n");
  for (const auto& [name, message] : messages_of(file)) write_message(out, *message, model);
  out.PrintRaw("}  // namespace quadrille::detail\n");
}

}  // namespace quadrille
