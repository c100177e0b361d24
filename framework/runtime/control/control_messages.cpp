#include "runtime/control/control_messages.hpp"

#include "contract/declared.hpp"
#include "contract/exact_json.hpp"
#include "contract/external_json.hpp"
#include "contract/key_field.hpp"
#include "core/envelope.hpp"
#include "core/redact.hpp"
#include "core/strict_json.hpp"
#include "core/timestamp.hpp"
#include "core/utf8.hpp"
#include "quadrille/error.hpp"
#include "quadrille/v1/options.pb.h"
#include "runtime/common/import_headers.hpp"
#include "runtime/control/acts.hpp"

#include <google/protobuf/util/json_util.h>
#include <nlohmann/json.hpp>

#include <memory>

namespace quadrille::runtime {
namespace {

using google::protobuf::MessageFactory;
using Why = control::v1::Failure;

constexpr std::size_t longest_failure = 4'000;

Why::Kind kind_of(const Error& error) {
  switch (error.disposition()) {
    case Disposition::retry:
      return Why::UNAVAILABLE;
    case Disposition::park:
      return Why::REFUSED;
    case Disposition::stop:
      return Why::INTERNAL;
  }
  return Why::INTERNAL;
}

std::string header(const WaitingMessage& message, const char* name) { return decoded_header(message.message, name); }

/// An empty message of the type; nullptr where this program is not linked with it.
std::unique_ptr<google::protobuf::Message> new_message(const std::string& type) {
  const auto* descriptor = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(type);
  if (descriptor == nullptr) return nullptr;
  return std::unique_ptr<google::protobuf::Message>(
      MessageFactory::generated_factory()->GetPrototype(descriptor)->New());
}

Error will_not_do(const std::string& why) {
  return {Disposition::park, "the edited payload is invalid: " + why, ReasonClass::contract};
}

/// The text of the field that says which aggregate an event is about.
std::string key_of(const google::protobuf::Message& message) {
  const auto* field = contract::key_field(*message.GetDescriptor());
  return field == nullptr ? std::string() : contract::key_text(message, *field);
}

/// Moves the fields that `named` has from `edit` into `content`, and leaves all others as they are. A list or a map is
/// replaced whole, and null clears a field.
void apply_edit(const nlohmann::json& named, google::protobuf::Message& edit, google::protobuf::Message& content) {
  const auto& type = *content.GetDescriptor();
  const auto& reflection = *content.GetReflection();
  for (int i = 0; i < type.field_count(); ++i) {
    const auto* field = type.field(i);
    const auto value = named.find(contract::member_name(named, *field));
    if (value == named.end()) continue;
    const auto* inner = field->is_repeated() ? nullptr : field->message_type();
    const bool has_own_fields = inner != nullptr && inner->file()->package() != "google.protobuf";
    if (value->is_null())
      reflection.ClearField(&content, field);
    else if (has_own_fields && !value->contains(contract::bytes_member))
      apply_edit(*value, *reflection.MutableMessage(&edit, field), *reflection.MutableMessage(&content, field));
    else
      reflection.SwapFields(&content, &edit, {field});
  }
}

/// The same for the JSON of another service. A body that is no JSON object is replaced.
std::string edited_import(const std::string& body, const std::string& edit) try {
  auto document = parse_strict_json(body);
  if (!document.is_object() || document.contains("undecoded")) return edit;
  document.merge_patch(parse_strict_json(edit));
  return document.dump();
} catch (const JsonError&) {
  return edit;  // the next import validates it
}

}  // namespace

void set_failure(control::v1::Answer& answer, Why::Kind kind, const std::string& why) {
  auto& failure = *answer.mutable_failure();
  failure.set_kind(kind);
  failure.set_text(to_text(without_password(why).substr(0, longest_failure)));
}

void or_failure(control::v1::Answer& answer, const std::function<void()>& body) {
  try {
    body();
  } catch (const Refusal& refusal) {
    set_failure(answer, refusal.kind(), refusal.what());
  } catch (const StillBehind& blocked) {
    set_failure(answer, Why::BLOCKED, blocked.what());
  } catch (const Error& error) {
    set_failure(answer, kind_of(error), error.what());
  } catch (const std::exception& error) {
    set_failure(answer, Why::INTERNAL, error.what());
  }
}

control::v1::StuckMessage summary_of(const WaitingMessage& message) {
  control::v1::StuckMessage shown;
  shown.set_message_id(to_text(message.message_id));
  shown.set_state(static_cast<control::v1::WaitingState>(message.state));
  shown.set_stuck(message.stuck);
  shown.set_reason_class(static_cast<v1::ReasonClass>(message.reason_class));
  shown.set_reason(shown_error(message.reason));
  shown.set_attempts(message.attempts);
  *shown.mutable_first_failed_at() = to_timestamp(message.first_failed_at);
  const bool is_left = message.is_kept() && message.attempts == 0;  // for another version to try
  if (!is_left && (message.state == Waiting::retry || message.state == Waiting::gap))
    *shown.mutable_next_try() = to_timestamp(message.due_at);
  shown.set_step(to_text(shown_step(message)));
  shown.set_saga_id(message.saga_id);
  if (message.waits_for == WaitsFor::provider) shown.set_provider(message.awaited);
  if (is_import(message.message)) {
    shown.set_key(import_label(message.message, import_key_header));
    return shown;
  }
  shown.set_stream(header(message, "ce-stream"));
  shown.set_version(message.version);
  shown.set_event_type(header(message, "ce-type"));
  shown.set_key(header(message, "ce-subject"));
  return shown;
}

control::v1::StuckMessage in_full(const WaitingMessage& message) {
  auto shown = summary_of(message);
  shown.set_subject(to_text(message.message.subject));
  for (const auto& [name, value] : message.message.headers) (*shown.mutable_headers())[to_text(name)] = to_text(value);
  shown.set_payload(message.message.payload);
  if (is_import(message.message)) {
    try {
      const auto body = parse_strict_json(message.message.payload);
      if (body.is_object() && !body.contains("undecoded")) shown.set_payload_json(body.dump());
    } catch (const JsonError&) {
      return shown;
    }
  }
  const auto content = new_message(shown.event_type());
  if (!content || !content->ParseFromString(message.message.payload)) return shown;
  shown.set_payload_json(contract::exact_json(*content, contract::DefaultValues::shown));
  return shown;
}

control::v1::StepLimit to_wire(const OperatorLimit& limit) {
  control::v1::StepLimit shown;
  shown.set_step(limit.step);
  shown.set_is_paused(limit.is_paused);
  shown.set_concurrency(limit.concurrency);
  shown.set_rate(limit.rate);
  shown.set_who(limit.who);
  *shown.mutable_since() = to_timestamp(limit.since);
  return shown;
}

std::set<std::string> set_fields(const std::string& json, google::protobuf::Message& content) {
  const auto& type = *content.GetDescriptor();
  const std::unique_ptr<google::protobuf::Message> edit(content.New());
  if (const auto error = contract::read_exact_json(json, *edit))
    throw will_not_do("it is not a " + std::string(type.full_name()) + " as JSON: " + *error);
  const auto named = parse_strict_json(json);
  apply_edit(named, *edit, content);
  std::set<std::string> names;
  for (int i = 0; i < type.field_count(); ++i)
    if (named.contains(contract::member_name(named, *type.field(i)))) names.emplace(type.field(i)->name());
  return names;
}

std::string payload_from_json(const WaitingMessage& message, const std::string& json) {
  // What was shown without personal data must not come back as if those words were the data.
  if (json.find("\"(personal)\"") != std::string::npos)
    throw will_not_do("it contains the placeholder (personal); leave that field out to keep its value");
  if (is_import(message.message)) return edited_import(message.message.payload, json);
  const auto type = header(message, "ce-type");
  const auto content = new_message(type);
  if (!content) throw will_not_do("this program was not built with event type '" + type + "'");
  const auto edit = new_message(type);
  if (const auto error = contract::read_exact_json(json, *edit))
    throw will_not_do("it is not a " + type + " as JSON: " + *error);
  const auto named = parse_strict_json(json);
  if (content->ParseFromString(message.message.payload) && !named.contains(contract::bytes_member))
    apply_edit(named, *edit, *content);
  else
    content->CopyFrom(*edit);  // no field of the original can be read
  if (const auto key = key_of(*content); key != header(message, "ce-subject"))
    throw will_not_do("its key is '" + key + "', and the message is about '" + header(message, "ce-subject") +
                      "': an edit cannot move it to another stream");
  return content->SerializeAsString();
}

}  // namespace quadrille::runtime
