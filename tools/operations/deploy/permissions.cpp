#include "operations/deploy/permissions.hpp"

#include "checker/subject_pattern.hpp"
#include "contract/external.hpp"
#include "contract/topology.hpp"
#include "core/subject.hpp"
#include "support/deployment/registry.hpp"

#include <algorithm>
#include <cctype>
#include <regex>
#include <set>
#include <vector>

namespace quadrille::deploy {
namespace {

using Lines = std::vector<std::string>;

/// Whose account has the streams. Nobody else is in it.
constexpr const char* owner = "deployer";

/// A user and the account that it has for itself. The server checks what a user publishes and never where it wants the
/// answer, which JetStream then sends with rights of its own: in an account with the streams
/// `$JS.API.STREAM.DELETE.EVT` would be an address as good as any. In one without, an answer gets no further than what
/// the account imports.
struct User {
  std::string name;
  Lines publish = {};
  Lines subscribe = {};
  Lines imports = {};
  Lines exports = {};
};

std::string inbox(const std::string& user) { return "_INBOX_" + user + ".>"; }

std::string service(const std::string& account, const std::string& subject) {
  return "{ service: { account: \"" + account + "\", subject: \"" + subject + "\" } }";
}

std::string stream(const std::string& account, const std::string& subject) {
  return "{ stream: { account: \"" + account + "\", subject: \"" + subject + "\" } }";
}

void let_use_streams(User& user, const Lines& subjects) {
  // An account without streams has the whole API all the same, answering to each request that there are none: this
  // stands in its place.
  user.imports.push_back("{ service: { account: \"" + std::string(owner) +
                         "\", subject: \"quadrille.nothing.>\" }, to: \"$JS.API.>\" }");
  for (std::set<std::string> seen; const auto& subject : subjects) {
    if (!seen.insert(subject).second) continue;
    user.publish.push_back(subject);
    user.imports.push_back(service(owner, subject));
  }
}

void let_answer(User& user, const std::string& asker, const Lines& subjects) {
  user.publish.push_back(inbox(asker));
  user.imports.push_back(service(asker, inbox(asker)));
  for (const auto& subject : subjects) user.imports.push_back(stream(asker, subject));
}

/// False for a pattern that could match the subjects of NATS or of the framework, or break the configuration.
bool is_service_subject(const std::string& pattern) {
  const auto first = pattern.substr(0, pattern.find('.'));
  return !first.empty() && first != "evt" && first != "quadrille" && first.front() != '_' &&
         first.find_first_of("*>$") == std::string::npos && pattern.find_first_of(" \t\r\n\"\\") == std::string::npos;
}

/// The subjects of `publish_to`, and an external participant's own.
std::set<std::string> exported_subjects(const contract::Model& model, const contract::Participant& participant) {
  static const std::regex token_with_field("[^.]*[*][^.]*");
  std::set<std::string> subjects;
  for (const auto& step : participant.steps)
    for (const auto& name : step.emits()) {
      auto event = model.events.at(name);
      if (participant.external && is_service_subject(event.subject_pattern()))
        subjects.insert(std::regex_replace(event.subject_pattern(), token_with_field, "*"));
      event.subject = event.publish_to;
      if (!event.subject.empty()) subjects.insert(event.subject_pattern());
    }
  return subjects;
}

/// `durable` is `STREAM.NAME`. The second form of an acknowledgement has a domain and an account.
Lines reading(const std::string& durable) {
  return {"$JS.API.CONSUMER.INFO." + durable, "$JS.API.CONSUMER.MSG.NEXT." + durable, "$JS.ACK." + durable + ".>",
          "$JS.ACK.*.*." + durable + ".>"};
}

/// For the participant's own consumers on the declared streams of external services.
Lines importing(const contract::Model& model, const contract::Participant& participant) {
  std::set<std::string> subjects;
  for (const auto& consumer : contract::external_consumers(model, participant))
    for (const auto& stream : model.streams) {
      if (std::ranges::none_of(stream.subjects,
                               [&](const auto& subject) { return checker::overlap(subject, consumer.filter); }))
        continue;
      subjects.insert({"$JS.API.STREAM.NAMES", "$JS.API.STREAM.INFO." + stream.name});
      for (const auto& subject : reading(stream.name + "." + consumer.name)) subjects.insert(subject);
    }
  return {subjects.begin(), subjects.end()};
}

/// What the participant may say, and what reading its durables takes.
Lines says(const contract::Model& model, const contract::Participant& participant, const Layout& layout) {
  std::set<std::string> contexts;
  for (const auto& step : participant.steps)
    for (const auto& event : step.emits())
      if (model.events.at(event).subject.empty()) contexts.insert(model.events.at(event).context);
  for (const auto& [name, event] : model.events)
    if (const auto context = event.import_context(participant.name);
        !event.subject.empty() && std::ranges::count(participant.hears, context) > 0)
      contexts.insert(context);
  auto subjects = importing(model, participant);
  std::ranges::copy(exported_subjects(model, participant), std::back_inserter(subjects));
  for (const auto& context : contexts) subjects.push_back("evt.*." + context + ".>");
  for (const auto& consumer : participant.consumers)
    if (participant.external && can_be_granted(consumer.stream, consumer.name))
      std::ranges::copy(reading(consumer.stream + "." + consumer.name), std::back_inserter(subjects));
  if (participant.external && contexts.empty() && participant.hears.empty()) return subjects;
  subjects.push_back("evt.*.supervision." + participant.name + ".>");  // that a step of its own is stuck
  // Reading back its own last events lets a participant notice a restored database or a shortened stream.
  for (const auto& own : participant.external ? Lines() : subjects) subjects.push_back("$JS.API.DIRECT.GET.*." + own);
  // A single partition can be divided into 16 without new permissions.
  const auto topology = contract::topology_of(participant, {std::max(layout.partitions, lane_count), layout.streams});
  subjects.push_back("$JS.API.STREAM.INFO." + topology.stream);
  if (!participant.external) {
    subjects.push_back("$JS.API.STREAM.INFO.KV_" + topology.registry);
    subjects.push_back(bucket_subject(topology.registry, participant.name + ".*"));
  }
  // With several streams the rights name none, so they hold before, during and after a change of the layout.
  const bool sharded = layout.streams > 1;
  for (std::uint32_t i = 0; sharded && i < layout.streams; ++i)
    subjects.push_back("$JS.API.STREAM.INFO." + layout.stream_of(i));
  for (const auto& consumer : topology.consumers)
    std::ranges::copy(reading((sharded ? "*" : topology.stream) + "." + consumer.name), std::back_inserter(subjects));
  return subjects;
}

/// What reading everything takes. It is meant for consumers without a name, which vanish by themselves; but nats-server
/// lets whoever may make those change a durable by naming it there (threat-model.md).
Lines reads(const contract::Model& model, const Layout& layout) {
  const Topology topology;
  Lines subjects{"$JS.FC.>"};  // flow control of a push consumer
  for (const auto& stream : {topology.stream, "KV_" + topology.registry, std::string("KV_") + external_registry}) {
    for (const auto* call :
         {"STREAM.INFO.", "STREAM.MSG.GET.", "DIRECT.GET.", "CONSUMER.CREATE.", "CONSUMER.NAMES.", "CONSUMER.LIST."})
      subjects.push_back(std::string("$JS.API.") + call + stream);
    subjects.push_back("$JS.API.DIRECT.GET." + stream + ".>");
    subjects.push_back("$JS.API.CONSUMER.INFO." + stream + ".*");
  }
  for (std::uint32_t i = 0; layout.streams > 1 && i < layout.streams; ++i) {
    subjects.push_back("$JS.API.CONSUMER.NAMES." + layout.stream_of(i));
    subjects.push_back("$JS.API.CONSUMER.INFO." + layout.stream_of(i) + ".*");
  }
  for (const auto& participant : model.participants)
    for (const auto& consumer : participant.consumers)
      if (const auto info = "$JS.API.CONSUMER.INFO." + consumer.stream + ".";
          can_be_granted(consumer.stream, consumer.name) && std::ranges::count(subjects, info + "*") == 0)
        subjects.push_back(info + consumer.name);
  return subjects;
}

/// Who reads everything and asks everybody, at the subjects given.
User asker(const std::string& name, const Lines& asks, const Lines& stream_requests) {
  User user{.name = name, .publish = asks, .subscribe = {inbox(name)}};
  let_use_streams(user, stream_requests);
  user.imports.push_back(stream(owner, inbox(name)));  // where its consumers deliver
  user.exports.push_back("{ service: \"" + inbox(name) + "\" }");
  for (const auto& subject : asks) user.exports.push_back("{ stream: \"" + subject + "\" }");
  return user;
}

User participant_user(const contract::Model& model, const contract::Participant& participant, const Layout& layout) {
  const auto& name = participant.name;
  User user{.name = name, .subscribe = {inbox(name), control_subject(name), act_subject(name), instances_subject}};
  let_use_streams(user, says(model, participant, layout));
  if (participant.external) {
    user.subscribe = {inbox(name), "_INBOX.>"};  // the default of NATS clients; no other user shares the account
    if (user.publish.empty()) user.publish = {inbox(name)};  // an empty list would allow everything
    return user;
  }
  let_answer(user, "operator", {control_subject(name), instances_subject, act_subject(name)});
  let_answer(user, "tracker", {control_subject(name), instances_subject});
  return user;
}

std::string list(const std::string& indent, const Lines& lines) {
  std::string text = "[";
  for (const auto& line : lines) text += "\n" + indent + "  " + line;
  return text + "\n" + indent + "]";
}

std::string quoted(const std::string& indent, Lines subjects) {
  for (auto& subject : subjects) subject = "\"" + subject + "\"";
  return list(indent, subjects);
}

std::string account(const User& user) {
  const std::string indent(8, ' ');
  return "  " + user.name + ": {\n    users: [ {\n      user: \"" + user.name + "\", password: $" +
         password_variable(user.name) +
         ",\n      permissions: {\n        publish: { allow: " + quoted(indent, user.publish) +
         " }\n        subscribe: { allow: " + quoted(indent, user.subscribe) +
         " }\n      }\n    } ]\n    imports: " + list("    ", user.imports) +
         (user.exports.empty() ? "" : "\n    exports: " + list("    ", user.exports)) + "\n  }\n";
}

std::string owners_account(const contract::Model& model) {
  std::set<std::string> external;
  for (const auto& participant : model.participants) {
    external.merge(exported_subjects(model, participant));
    if (!importing(model, participant).empty()) external.insert("$JS.API.STREAM.NAMES");
  }
  Lines exports;
  for (const auto& subject : external) exports.push_back("{ service: \"" + subject + "\" }");
  for (const auto* subject : {"quadrille.nothing.>", "evt.>", "$KV.>", "$JS.ACK.>", "$JS.FC.>", "$JS.API.STREAM.INFO.*",
                              "$JS.API.STREAM.MSG.GET.*", "$JS.API.DIRECT.GET.>", "$JS.API.CONSUMER.CREATE.*",
                              "$JS.API.CONSUMER.NAMES.*", "$JS.API.CONSUMER.LIST.*", "$JS.API.CONSUMER.INFO.*.*"})
    exports.push_back(std::string("{ service: \"") + subject + "\" }");
  // Many answers to a request, which ends within seconds; what the server keeps for them goes after a minute.
  exports.emplace_back("{ service: \"$JS.API.CONSUMER.MSG.NEXT.*.*\", response: stream, threshold: \"1m\" }");
  for (const auto* reader : {"operator", "tracker"}) exports.push_back("{ stream: \"" + inbox(reader) + "\" }");
  return std::string("  ") + owner + ": {\n    jetstream: enabled\n    users: [ { user: \"" + owner +
         "\", password: $" + password_variable(owner) + " } ]\n    exports: " + list("    ", exports) + "\n  }\n";
}

}  // namespace

bool can_be_granted(const std::string& stream, const std::string& consumer) {
  return !stream.empty() && !consumer.empty() && (stream + consumer).find_first_of(" \t\r\n.*>\"\\") == std::string::npos;
}

std::string password_variable(const std::string& user) {
  std::string name = user + "_PASSWORD";
  std::ranges::transform(name, name.begin(), [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
  return name;
}

std::string nats_permissions(const contract::Model& model, const Layout& layout) {
  auto tracker = asker("tracker", {"quadrille.control.>"}, reads(model, layout));
  tracker.subscribe.push_back(control_subject("tracker"));
  tracker.publish.push_back(inbox("tracker"));  // who asks it as the same user
  let_answer(tracker, "operator", {control_subject("tracker")});
  std::string text = "# Derived from the contracts by `quadrille export`; do not edit.\naccounts {\n" +
                     owners_account(model) +
                     account(asker("operator", {"quadrille.control.>", "quadrille.act.>"}, reads(model, layout))) +
                     account(tracker);
  for (const auto& participant : model.participants) text += account(participant_user(model, participant, layout));
  return text + "}\n";
}

}  // namespace quadrille::deploy
