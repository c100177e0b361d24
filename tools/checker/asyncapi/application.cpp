#include "checker/asyncapi/application.hpp"

#include <algorithm>
#include <set>

namespace quadrille::asyncapi {
namespace {

using Messages = std::vector<ChannelMessage>;

std::string first_text(std::initializer_list<std::string> texts) {
  const auto* found = std::ranges::find_if(texts, [](const auto& text) { return !text.empty(); });
  return found == texts.end() ? "" : *found;
}

std::string schema_type(const Value& schema) {
  if (const auto reference = schema["$ref"].text(); !reference.empty())
    return reference.substr(reference.rfind('/') + 1);
  if (schema["items"].exists()) return "array of " + schema_type(schema["items"]);
  auto type = schema["type"].text();
  if (schema["type"].json->is_array())
    for (const auto& option : schema["type"].children())
      type += (type.empty() ? "" : " or ") + first_text({option.text(), "null"});
  return first_text({type, "any"}) + (schema["format"].exists() ? " (" + schema["format"].text() + ")" : "");
}

/// The flow does not depend on payloads, so a schema in a registry or in another language is skipped.
bool is_readable_schema(const Value& schema) {
  const auto reference = schema["$ref"].text();
  const auto extension = std::filesystem::path(reference.substr(0, reference.find('#'))).extension();
  return schema.exists() && reference.find("://") == std::string::npos && extension != ".proto" && extension != ".xsd";
}

class ApplicationReader {
 public:
  explicit ApplicationReader(Documents& documents) : documents_(documents) {}

  /// Version 2 takes the client's view: others `publish` what the application receives.
  std::vector<Operation> version_2(const Value& root) {
    std::vector<Operation> operations;
    for (const auto& channel : documents_.resolve(root["channels"]).children())
      for (const bool receives : {true, false}) {
        const auto operation = documents_.resolve(documents_.resolve(channel)[receives ? "publish" : "subscribe"]);
        if (!operation.exists()) continue;
        auto& added = operations.emplace_back();
        added.name = first_text({operation["operationId"].text(), (receives ? "receive " : "send ") + channel.key});
        auto choices = documents_.resolve(operation["message"])["oneOf"].children();
        if (choices.empty()) choices.push_back(operation["message"]);
        for (const auto& choice : choices)
          (receives ? added.receives : added.sends).push_back(message(choice, channel.key, choice["$ref"].exists()));
      }
    return operations;
  }

  std::vector<Operation> version_3(const Value& root) {
    std::vector<Operation> operations;
    for (const auto& entry : documents_.resolve(root["operations"]).children()) {
      const auto operation = documents_.resolve(entry);
      const auto action = operation["action"].text();
      if (action != "send" && action != "receive") operation["action"].fail("expected send or receive");
      if (!operation["channel"].exists()) operation.fail("the operation has no channel; add a $ref to one");
      const auto reply = documents_.resolve(operation["reply"]);
      const auto own = messages(operation, operation["channel"]);
      const auto replies = reply["channel"].exists() ? messages(reply, reply["channel"]) : Messages();
      operations.push_back(action == "send" ? Operation{entry.key, {}, own} : Operation{entry.key, own, replies});
      if (action == "send" && !replies.empty()) operations.push_back({entry.key + " reply", replies, {}});
    }
    return operations;
  }

 private:
  Messages messages(const Value& operation, const Value& channel_reference) {
    const auto channel = documents_.resolve(channel_reference);
    const auto address = first_text({channel["address"].text(), channel.key});
    Messages all;
    for (const auto& entry :
         documents_.resolve((operation["messages"].exists() ? operation : channel)["messages"]).children())
      all.push_back(message(entry, address, true));
    if (all.empty()) all.push_back({.address = address});
    return all;
  }

  ChannelMessage message(const Value& reference, const std::string& address, bool has_key) {
    count(reference);
    const auto source = documents_.resolve(reference);
    const auto declared = first_text({source["name"].text(), source["messageId"].text()});
    ChannelMessage result{.address = address,
                          .name = first_text({declared, has_key ? source.key : "", source["title"].text()}),
                          .declared_name = !declared.empty(),
                          .description = first_text({source["description"].text(), source["summary"].text()})};
    std::set<const nlohmann::json*> seen;
    for (std::vector<Value> schemas{source["payload"]}; !schemas.empty();) {
      const auto next = schemas.back();
      schemas.pop_back();
      if (!is_readable_schema(next)) continue;
      const auto schema = documents_.resolve(next);
      if (!seen.insert(schema.json).second) continue;
      schemas.push_back(schema["schema"]);
      for (const auto& part : schema["allOf"].children()) schemas.push_back(part);
      for (const auto& field : schema["properties"].children()) add_field(field.key, field, result);
      for (const auto& field : schema["fields"].children()) add_field(field["name"].text(), field, result);  // Avro
    }
    return result;
  }

  void add_field(const std::string& name, const Value& schema, ChannelMessage& to) {
    count(schema);
    if (to.field_descriptions.emplace(name, first_text({schema["description"].text(), schema["doc"].text()})).second)
      to.fields.push_back({name, schema_type(schema)});
  }

  void count(const Value& at) {
    constexpr std::size_t max_items = 200'000;
    if (++items_ > max_items) at.fail("the operations use more than 200,000 messages and fields; split the document");
  }

  Documents& documents_;
  std::size_t items_ = 0;
};

/// The messages that `names` lists, from one side of the operations. Adds their names to `used`.
Messages select_messages(const Value& names, const std::vector<Operation>& operations, Messages Operation::*side,
                         std::set<std::string>& used) {
  Messages selected;
  for (const auto& name : names.children()) {
    const auto before = selected.size();
    for (const auto& operation : operations)
      std::ranges::copy_if(operation.*side, std::back_inserter(selected),
                           [&](const auto& one) { return one.name == name.text(); });
    if (selected.size() == before) name.fail("no operation " + names.key + " a message named '" + name.text() + "'");
    used.insert(name.text());
  }
  return selected;
}

/// x-quadrille-steps states which received message leads to which sent ones.
std::vector<Operation> group_into_steps(const Value& declared, std::vector<Operation> operations) {
  std::vector<Operation> steps;
  std::set<std::string> received;
  std::set<std::string> sent;
  for (const auto& step : declared.children()) {
    if (step["name"].text().empty()) step.fail("the step needs a name");
    steps.push_back({step["name"].text(), select_messages(step["receives"], operations, &Operation::receives, received),
                     select_messages(step["sends"], operations, &Operation::sends, sent)});
  }
  for (auto& operation : operations) {
    std::erase_if(operation.receives, [&](const auto& one) { return received.contains(one.name); });
    std::erase_if(operation.sends, [&](const auto& one) { return sent.contains(one.name); });
    if (!operation.receives.empty() || !operation.sends.empty()) steps.push_back(std::move(operation));
  }
  return steps;
}

}  // namespace

Application read_application(Documents& documents, const Value& root) {
  const auto version = root["asyncapi"].text();
  if (!version.starts_with("2.") && !version.starts_with("3."))
    root["asyncapi"].fail("expected an AsyncAPI version 2.x or 3.x, such as \"3.0.0\"");
  const auto info = documents.resolve(root["info"]);
  Application application;
  auto& participant = application.participant;
  participant.name = participant.service = info["title"].text();
  if (participant.name.empty()) info["title"].fail("missing; the title names the service");
  participant.owner = first_text({info["x-quadrille-owner"].text(), info["contact"]["name"].text()});
  participant.description = info["description"].text();
  const auto tags = (version.starts_with("2.") ? root : info)["tags"];
  if (tags.json->is_array() && !tags.json->empty())
    application.domain = documents.resolve(tags.children().front())["name"].text();
  participant.external = true;
  participant.location.file = root.file.string();
  ApplicationReader reader(documents);
  application.operations = group_into_steps(
      root["x-quadrille-steps"], version.starts_with("2.") ? reader.version_2(root) : reader.version_3(root));
  return application;
}

}  // namespace quadrille::asyncapi
