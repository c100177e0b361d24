#include "runtime/steps/personal_text.hpp"

#include "contract/personal.hpp"

#include <google/protobuf/any.pb.h>
#include <google/protobuf/text_format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cctype>
#include <memory>
#include <string_view>
#include <vector>

namespace quadrille::runtime {
namespace {

using google::protobuf::FieldDescriptor;

void collect(const google::protobuf::Message& message, bool all, std::vector<std::string>& texts);

/// What it holds, where its type is known here.
void collect_packed(const google::protobuf::Any& any, bool all, std::vector<std::string>& texts) {
  const auto type = any.type_url().substr(any.type_url().rfind('/') + 1);
  const auto* known = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(type);
  if (known == nullptr) return;
  const std::unique_ptr<google::protobuf::Message> held(
      google::protobuf::MessageFactory::generated_factory()->GetPrototype(known)->New());
  if (any.UnpackTo(held.get())) collect(*held, all, texts);
}

/// As a text would have it. Empty where that could mean anything: nobody can tell an age or another number of less than
/// four digits from a count or a status, and `true` or an enumerator names nobody.
std::string written(const google::protobuf::Message& message, const FieldDescriptor& field, int index) {
  constexpr std::ptrdiff_t fewest_digits = 4;
  const auto& reflection = *message.GetReflection();
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_STRING:
      return field.is_repeated() ? reflection.GetRepeatedString(message, &field, index)
                                 : reflection.GetString(message, &field);
    case FieldDescriptor::CPPTYPE_BOOL:
    case FieldDescriptor::CPPTYPE_ENUM:
      return {};
    default:
      break;
  }
  std::string number;
  google::protobuf::TextFormat::PrintFieldValueToString(message, &field, field.is_repeated() ? index : -1, &number);
  const auto digits = std::ranges::count_if(number, [](char c) { return c >= '0' && c <= '9'; });
  return digits < fewest_digits ? std::string() : number;
}

/// Every text and number below the message that is personal, or, where `all`, every one.
void collect(const google::protobuf::Message& message, bool all, std::vector<std::string>& texts) {
  if (const auto* any = dynamic_cast<const google::protobuf::Any*>(&message); any != nullptr)
    return collect_packed(*any, all, texts);
  const auto& reflection = *message.GetReflection();
  std::vector<const FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);
  for (const auto* field : fields) {
    const bool personal = all || contract::is_personal(*field);
    const int count = field->is_repeated() ? reflection.FieldSize(message, field) : 1;
    for (int i = 0; i < count; ++i) {
      if (field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE)
        collect(field->is_repeated() ? reflection.GetRepeatedMessage(message, field, i)
                                     : reflection.GetMessage(message, field),
                personal, texts);
      else if (personal)
        texts.push_back(written(message, *field, i));
    }
  }
}

bool is_of_a_word(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || (c & 0x80) != 0; }

/// Whole words and numbers only: of a person called Al, "Also" tells nothing.
void hide(std::string& text, const std::string& personal) {
  constexpr std::string_view instead = "(personal)";
  for (auto at = text.find(personal); at != std::string::npos; at = text.find(personal, at)) {
    const auto end = at + personal.size();
    const bool within = (at > 0 && is_of_a_word(text[at - 1]) && is_of_a_word(personal.front())) ||
                        (end < text.size() && is_of_a_word(text[end]) && is_of_a_word(personal.back()));
    if (!within) text.replace(at, personal.size(), instead);
    at += within ? 1 : instead.size();
  }
}

bool has_personal_field(const google::protobuf::Descriptor& type, std::set<const google::protobuf::Descriptor*>& seen) {
  if (!seen.insert(&type).second) return false;
  for (int i = 0; i < type.field_count(); ++i)
    if (const auto& field = *type.field(i);
        contract::is_personal(field) ||
        (field.message_type() != nullptr && has_personal_field(*field.message_type(), seen)))
      return true;
  return false;
}

bool records_personal_data(const Part& part) {
  std::set<const google::protobuf::Descriptor*> seen;
  const auto& pool = *part.participant().contract().file()->pool();
  return std::ranges::any_of(part.model().events, [&](const auto& event) {
    const auto* type = event.second.context == part.name() ? pool.FindMessageTypeByName(event.first) : nullptr;
    return type != nullptr && has_personal_field(*type, seen);
  });
}

}  // namespace

std::string without_personal(std::string text, const Part& part, Transaction& transaction,
                             const std::set<std::string>& keys) {
  if (keys.empty() || !records_personal_data(part)) return text;
  for (const auto& key : keys)
    transaction.events().for_each(part.stream_of(key), [&](const Event& event) {
      try {
        for (const auto& message : part.read(event.type, event.payload)) text = without_personal(text, *message);
      } catch (...) {
        return;  // no step has seen a state with this event
      }
    });
  return text;
}

std::string without_personal(std::string text, const google::protobuf::Message& message) {
  std::vector<std::string> texts;
  collect(message, false, texts);
  std::erase(texts, "");
  // A difference or a request's body has the value as JSON.
  for (const auto& personal : std::vector(texts)) {
    const auto quoted = nlohmann::json(personal).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
    if (quoted.size() > personal.size() + 2) texts.push_back(quoted.substr(1, quoted.size() - 2));
  }
  std::ranges::sort(texts, std::ranges::greater{}, &std::string::size);  // a name may be part of an address
  for (const auto& personal : texts) hide(text, personal);
  return text;
}

}  // namespace quadrille::runtime
