#include "checker/rules.hpp"
#include "contract/declared.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace quadrille::checker {
namespace {

using MessageType = google::protobuf::Descriptor;

std::set<std::string> messages_of(const SagaFlow& saga) {
  std::set<std::string> names;
  for (const auto event : saga.events()) names.insert(saga.graph().event(event).name);
  for (const auto node : saga.steps())
    if (const auto& step = saga.graph().step(node); step.start == contract::Start::command) names.insert(step.input);
  return names;
}

/// Empty unless the message's file declares the saga.
std::string key_of_saga(const MessageType& message, const std::string& saga) {
  for (const auto& option : message.file()->options().GetRepeatedExtension(v1::saga))
    if (option.name() == saga) return option.key();
  return {};
}

/// The key that the message takes by default, if that belongs to none of its own sagas although it has one of theirs.
std::string foreign_key(const Context& context, const MessageType& message, const std::string& own_key) {
  const auto* key = contract::key_field(message);
  if (key == nullptr || key->options().GetExtension(v1::field).key() || message.FindFieldByName(own_key) == nullptr)
    return {};
  const std::string name(key->name());
  const auto is_its_own = [&](const SagaFlow& saga) {
    return key_of_saga(message, saga.saga().name) == name &&
           messages_of(saga).contains(std::string(message.full_name()));
  };
  return name == own_key || std::ranges::any_of(context.sagas, is_its_own) ? "" : name;
}

}  // namespace

void check_keys(const Context& context, const google::protobuf::DescriptorPool& types) {
  for (const auto& saga : context.sagas) {
    const auto& name = saga.saga().name;
    std::map<std::string, std::string> messages;  // by the key that they take
    std::string own_key;
    for (const auto& type : messages_of(saga)) {
      const auto* message = types.FindMessageTypeByName(type);
      if (message == nullptr || key_of_saga(*message, name).empty()) continue;
      own_key = key_of_saga(*message, name);
      if (const auto key = foreign_key(context, *message, own_key); !key.empty())
        messages[key].append(messages[key].empty() ? "" : ", ").append(message->name());
    }
    for (const auto& [key, names] : messages)
      context.add(
          "QDR186", Severity::warning, {saga.saga().starts.front()},
          "saga " + name + " has the key " + own_key + ", but " + key + " of an earlier saga is the key of " + names,
          "declare saga " + name + " first in its file, or mark the key of these messages with " +
              "[(quadrille.v1.field).key = true]; if some are stored already, mark " + key,
          {}, name);
  }
}

}  // namespace quadrille::checker
