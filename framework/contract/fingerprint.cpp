#include "contract/fingerprint.hpp"

#include "contract/declared.hpp"
#include "contract/model.hpp"
#include "core/hex.hpp"
#include "core/sha256.hpp"

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <map>
#include <queue>
#include <set>
#include <vector>

namespace quadrille::contract {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::EnumDescriptor;
using google::protobuf::FieldDescriptor;

/// The option as bytes in hexadecimal; deterministic because our options hold no maps and are all known here.
std::string option_text(const google::protobuf::Message& option) { return hex_encode(option.SerializeAsString()); }

class Canon {
 public:
  /// Nested messages wait in a queue, because a long chain of them would overflow the stack.
  void message(const Descriptor& type) {
    for (unvisited_.push(&type); !unvisited_.empty(); unvisited_.pop()) one_message(*unvisited_.front());
  }

  void one_message(const Descriptor& type) {
    if (!seen_.insert(std::string(type.full_name())).second) return;
    std::map<int, const FieldDescriptor*> by_number;
    for (int i = 0; i < type.field_count(); ++i) by_number[type.field(i)->number()] = type.field(i);
    const auto stream = stream_option(type);
    std::string text = "message " + std::string(type.full_name()) + " event=" + (is_event(type) ? "1" : "0") +
                       option_text(event_option(type)) +
                       " trigger=" + option_text(trigger_option(type).value_or(v1::Trigger())) +
                       " stream=" + option_text(stream) + "\n";
    for (const auto& [number, field] : by_number) {
      text += "  " + std::to_string(number) + " " + std::string(field->name()) + " " + std::string(field->type_name()) +
              " " + (field->is_repeated() ? "repeated" : "single");
      if (const auto* choice = field->real_containing_oneof()) text += " oneof=" + std::string(choice->name());
      if (field->message_type() != nullptr) text += " type=" + std::string(field->message_type()->full_name());
      if (field->enum_type() != nullptr) text += " type=" + std::string(field->enum_type()->full_name());
      text += " option=" + option_text(field_option(*field)) + "\n";
    }
    parts_.push_back(std::move(text));
    for (const auto& [number, field] : by_number) {
      if (field->message_type() != nullptr) unvisited_.push(field->message_type());
      if (field->enum_type() != nullptr) enumeration(*field->enum_type());
    }
  }

  void enumeration(const EnumDescriptor& type) {
    if (!seen_.insert(std::string(type.full_name())).second) return;
    std::map<int, std::string> values;
    for (int i = 0; i < type.value_count(); ++i)
      values[type.value(i)->number()] += " " + std::string(type.value(i)->name());
    std::string text = "enum " + std::string(type.full_name()) + "\n";
    for (const auto& [number, names] : values) text += "  " + std::to_string(number) + names + "\n";
    parts_.push_back(std::move(text));
  }

  void add(std::string text) { parts_.push_back(std::move(text)); }

  [[nodiscard]] std::string text() {
    std::ranges::sort(parts_);
    std::string whole = "quadrille contract 1\n";
    for (const auto& part : parts_) whole += part;
    return whole;
  }

 private:
  std::set<std::string> seen_;
  std::vector<std::string> parts_;
  std::queue<const Descriptor*> unvisited_;
};

}  // namespace

std::string canonical_text(const google::protobuf::ServiceDescriptor& service) {
  Canon canon;
  const std::string package(service.file()->package());
  canon.add("participant " + package + (package.empty() ? "" : ".") + long_name(service) + " " +
            option_text(participant_option(service)) + "\n");
  if (service.options().HasExtension(v1::orchestration))
    canon.add("orchestration " + option_text(service.options().GetExtension(v1::orchestration)) + "\n");
  for (int i = 0; i < service.method_count(); ++i) {
    const auto& method = *service.method(i);
    canon.add("step " + std::string(method.name()) + " " + std::string(method.input_type()->full_name()) + " -> " +
              std::string(method.output_type()->full_name()) + " " + option_text(step_option(method)) + "\n");
    canon.message(*method.input_type());
    canon.message(*method.output_type());
  }
  return canon.text();
}

std::string canonical_text(const Descriptor& message) {
  Canon canon;
  canon.message(message);
  return canon.text();
}

std::string fingerprint(const google::protobuf::ServiceDescriptor& service) { return sha256(canonical_text(service)); }

}  // namespace quadrille::contract
