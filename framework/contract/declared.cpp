#include "contract/declared.hpp"

#include "contract/cpp_names.hpp"
#include "contract/orchestration.hpp"

#include <algorithm>

namespace quadrille::contract {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::FileDescriptor;
using google::protobuf::MethodDescriptor;
using google::protobuf::ServiceDescriptor;

constexpr std::string_view steps_suffix = "Steps";

const auto& sagas_in(const FileDescriptor& file) { return file.options().GetRepeatedExtension(v1::saga); }

bool orchestrates(const ServiceDescriptor& service) { return service.options().HasExtension(v1::orchestration); }

/// An event has a key, so a message with only message fields is an outcome or a trigger.
bool is_wrapper(const Descriptor& message) {
  for (int i = 0; i < message.field_count(); ++i)
    if (message.field(i)->message_type() == nullptr) return false;
  return message.field_count() > 0 && !message.options().HasExtension(v1::event);
}

bool has_field_of_type(const Descriptor& outer, const Descriptor& type) {
  for (int i = 0; i < outer.field_count(); ++i)
    if (outer.field(i)->message_type() == &type) return true;
  return false;
}

bool service_emits(const ServiceDescriptor& service, const Descriptor& message) {
  for (int m = 0; m < service.method_count(); ++m) {
    const auto& method = *service.method(m);
    const auto& output = *method.output_type();
    const bool returns_it =
        &output == &message ? !is_wrapper(output) : has_field_of_type(output, message) && is_wrapper(output);
    // An orchestrator's other outputs are replies.
    if (returns_it && (!orchestrates(service) || method.name() == time_out_step)) return true;
  }
  return false;
}

bool has_retired(const ServiceDescriptor& service, const Descriptor& message) {
  return std::ranges::contains(service.options().GetExtension(v1::service_stream).retired(), message.name());
}

const MethodDescriptor* rpc_taking(const ServiceDescriptor& service, const Descriptor& message) {
  for (int m = 0; m < service.method_count(); ++m)
    if (service.method(m)->input_type() == &message) return service.method(m);
  return nullptr;
}

std::vector<const ServiceDescriptor*> takers(const Descriptor& message) {
  std::vector<const ServiceDescriptor*> services;
  for (int i = 0; i < message.file()->service_count(); ++i)
    if (const auto* service = message.file()->service(i); rpc_taking(*service, message) != nullptr)
      services.push_back(service);
  return services;
}

/// The one participant that handles a command of an orchestrator.
std::string commanded(const Descriptor& message) {
  const auto senders = emitters(message);
  if (senders.empty() || !orchestrates(*senders.front())) return {};
  const auto* rpc = rpc_taking(*senders.front(), message);
  if (rpc == nullptr || rpc->name() == continue_step) return {};
  auto receivers = takers(message);
  std::erase(receivers, senders.front());
  return receivers.size() == 1 ? std::string(participant_option(*receivers.front()).name()) : std::string();
}

/// An event or a command: the messages that have a key.
bool is_keyed(const Descriptor& message) {
  return is_event(message) || (!is_wrapper(message) && !takers(message).empty());
}

bool is_compensation(const MethodDescriptor& method) {
  const auto& service = *method.service();
  for (int m = 0; m < service.method_count(); ++m)
    if (service.method(m)->options().GetExtension(v1::step).compensated_by() == method.name()) return true;
  return false;
}

}  // namespace

bool is_short_form(const google::protobuf::FileOptions& options) {
  return std::ranges::any_of(options.GetRepeatedExtension(v1::saga),
                             [](const v1::Saga& saga) { return !saga.key().empty(); });
}

bool is_short_form(const FileDescriptor& file) { return is_short_form(file.options()); }

v1::Participant participant_option(const ServiceDescriptor& service) {
  const auto& file = *service.file();
  if (!is_short_form(file)) return file.options().GetExtension(v1::participant);
  auto option = service.options().GetExtension(v1::service_participant);
  std::string name(service.name());
  if (name.ends_with(steps_suffix) && name != steps_suffix) name.resize(name.size() - steps_suffix.size());
  if (option.name().empty()) option.set_name(snake_case(name));
  for (const auto& saga : sagas_in(file))
    if (option.owner().empty()) option.set_owner(saga.owner());
  option.set_short_code(true);
  return option;
}

std::string long_name(const ServiceDescriptor& service) {
  const auto name = std::string(service.name());
  return is_short_form(*service.file()) && !name.ends_with(steps_suffix) ? name + std::string(steps_suffix) : name;
}

std::vector<v1::Saga> saga_options(const ServiceDescriptor& service) {
  const auto& file = *service.file();
  if (!is_short_form(file)) return {sagas_in(file).begin(), sagas_in(file).end()};
  std::vector<v1::Saga> own;
  for (const auto& saga : sagas_in(file)) {
    const auto* starter = file.service(0);
    for (int i = 0; i < file.message_type_count(); ++i) {
      const auto& message = *file.message_type(i);
      const bool may_start = std::ranges::contains(saga.started_by(), message.name()) ||
                             !message.options().GetExtension(v1::event).role().empty();
      if (!may_start) continue;  // finding a message's emitters takes a pass over all services
      const auto senders = emitters(message);
      const auto event = event_option(message);
      for (const auto& role : event.role())
        if (!senders.empty() && role.saga() == saga.name() && role.role() == v1::SagaRole::START)
          starter = senders.front();
    }
    if (starter != &service) continue;
    own.emplace_back().set_name(saga.name());
    if (saga.has_deadline()) *own.back().mutable_deadline() = saga.deadline();
  }
  return own;
}

v1::Step step_option(const MethodDescriptor& method) {
  auto option = method.options().GetExtension(v1::step);
  if (option.kind() != v1::STEP_KIND_UNSPECIFIED || !is_short_form(*method.file())) return option;
  if (!option.compensated_by().empty()) {
    option.set_kind(v1::COMPENSATABLE);
  } else if (is_compensation(method)) {
    option.set_kind(v1::COMPENSATION);
  } else if (method.output_type()->full_name() == v1::Nothing::descriptor()->full_name()) {
    option.set_kind(v1::OBSERVER);
  } else if (!orchestrates(*method.service()) && is_event(*method.output_type())) {
    // Such a step has no code, so it cannot change anything that would need a compensation.
    option.set_kind(v1::QUERY);
    option.set_passes_on(true);
  }
  return option;
}

std::vector<const ServiceDescriptor*> emitters(const Descriptor& message) {
  std::vector<const ServiceDescriptor*> services;
  for (int i = 0; i < message.file()->service_count(); ++i)
    if (const auto* service = message.file()->service(i); service_emits(*service, message)) services.push_back(service);
  return services;
}

bool is_event(const Descriptor& message) {
  if (message.options().HasExtension(v1::event)) return true;
  const auto& file = *message.file();
  if (!is_short_form(file) || is_wrapper(message)) return false;
  for (int i = 0; i < file.service_count(); ++i)
    if (service_emits(*file.service(i), message) || has_retired(*file.service(i), message)) return true;
  return false;
}

v1::Event event_option(const Descriptor& message) {
  auto option = message.options().GetExtension(v1::event);
  if (!is_short_form(*message.file()) || !is_event(message)) return option;
  const auto& sagas = sagas_in(*message.file());
  for (auto& role : *option.mutable_role())
    if (role.saga().empty() && sagas.size() == 1) role.set_saga(sagas[0].name());
  for (const auto& saga : sagas)
    for (const auto& [names, role] :
         {std::pair{&saga.started_by(), v1::SagaRole::START}, std::pair{&saga.completed_by(), v1::SagaRole::END_DONE},
          std::pair{&saga.cancelled_by(), v1::SagaRole::END_UNDONE}}) {
      if (std::find(names->begin(), names->end(), std::string(message.name())) == names->end()) continue;
      auto& added = *option.add_role();
      added.set_saga(saga.name());
      added.set_role(role);
    }
  if (option.command_to().empty()) option.set_command_to(commanded(message));
  return option;
}

v1::Stream stream_option(const Descriptor& message) {
  const auto& file = *message.file();
  if (!is_short_form(file)) return file.options().GetExtension(v1::stream);
  if (!is_event(message)) return {};
  const auto senders = emitters(message);
  const auto* owner = senders.empty() ? nullptr : senders.front();
  for (int i = 0; i < file.service_count() && owner == nullptr; ++i)
    if (has_retired(*file.service(i), message)) owner = file.service(i);
  if (owner == nullptr) return {};
  auto option = owner->options().GetExtension(v1::service_stream);
  option.clear_retired();
  if (option.context().empty()) option.set_context(participant_option(*owner).name());
  return option;
}

std::optional<v1::Trigger> trigger_option(const Descriptor& message) {
  if (message.options().HasExtension(v1::trigger)) return message.options().GetExtension(v1::trigger);
  if (!is_short_form(*message.file()) || !is_wrapper(message) || takers(message).empty()) return std::nullopt;
  v1::Trigger option;
  if (const auto* choice = message.field(0)->real_containing_oneof();
      choice != nullptr && choice->field_count() == message.field_count())
    option.set_join(v1::Trigger::ANY);
  return option;
}

v1::Field field_option(const FieldDescriptor& field) {
  auto option = field.options().GetExtension(v1::field);
  if (!is_short_form(*field.file())) return option;
  if (key_field(*field.containing_type()) == &field) option.set_key(true);
  if (field.name() == "command_key" && !event_option(*field.containing_type()).command_to().empty())
    option.set_command_key(true);
  return option;
}

const FieldDescriptor* key_field(const Descriptor& message) {
  for (int i = 0; i < message.field_count(); ++i)
    if (message.field(i)->options().GetExtension(v1::field).key()) return message.field(i);
  for (const auto& saga : sagas_in(*message.file()))
    if (const auto* field = message.FindFieldByName(saga.key()); field != nullptr && is_keyed(message)) return field;
  return nullptr;
}

}  // namespace quadrille::contract
