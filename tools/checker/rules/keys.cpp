#include "checker/rules.hpp"
#include "contract/declared.hpp"
#include "contract/key_field.hpp"
#include "contract/personal.hpp"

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

/// QDR171: an integer cannot hold every text, so order 007 would be parked after its first steps.
void text_key_that_becomes_an_integer(const Context& context, Graph::Node node, const MessageType& source,
                                      const MessageType& event) {
  const auto* from = contract::key_field(source);
  const auto* to = contract::key_field(event);
  if (from == nullptr || to == nullptr || from->name() != to->name()) return;
  if (!contract::is_single_string(*from) || contract::is_single_string(*to)) return;
  context.add("QDR171", Severity::error, {node},
              std::string(source.name()) + " has a text key, and " + std::string(event.name()) +
                  " has an integer key, which cannot hold 007",
              "give " + std::string(to->name()) + " one type in all messages of the saga");
}

/// QDR172: a field that is copied by name has its source's value, so it needs the same mark.
void unmarked_copy(const Context& context, const MessageType& source, const MessageType& event) {
  for (int i = 0; i < event.field_count(); ++i) {
    const auto& copy = *event.field(i);
    const auto* original = source.FindFieldByName(copy.name());
    if (original == nullptr || contract::use_of(*original).pii() != v1::Field::DIRECT) continue;
    if (original == contract::key_field(source)) continue;  // it has a finding of its own
    const std::string about(copy.full_name());
    const auto is_reported = [&](const Finding& one) { return one.code == "QDR172" && one.about.back() == about; };
    if (contract::is_personal(copy) || std::ranges::any_of(context.findings, is_reported)) continue;
    context.findings.push_back(
        {"QDR172",
         Severity::error,
         context.graph.model().events.at(std::string(event.full_name())).location,
         std::string(event.name()) + "." + std::string(copy.name()) + " gets the personal data of " +
             std::string(source.name()) + " by name, but lacks its mark, so no tool hides or erases it",
         "add [(quadrille.v1.field).pii = DIRECT] to it, or rename it if it holds something else",
         {},
         {about},
         ""});
  }
}

void check_copies(const Context& context, const google::protobuf::DescriptorPool& types) {
  for (const auto& participant : context.graph.model().participants)
    for (const auto& step : participant.steps) {
      auto sources = step.triggers;
      if (step.start == contract::Start::command) sources.push_back(step.input);
      if (!step.copies.empty()) sources.push_back(step.copies);
      for (const auto& done : participant.steps)
        if (done.compensated_by == step.name) std::ranges::copy(done.emits(), std::back_inserter(sources));
      for (const auto& emitted : step.emits())
        for (const auto& name : sources) {
          const auto* source = types.FindMessageTypeByName(name);
          const auto* event = types.FindMessageTypeByName(emitted);
          if (source == nullptr || event == nullptr) continue;
          unmarked_copy(context, *source, *event);
          text_key_that_becomes_an_integer(context, context.graph.step_node(step), *source, *event);
        }
    }
}

}  // namespace

void check_keys(const Context& context, const google::protobuf::DescriptorPool& types) {
  check_copies(context, types);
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
