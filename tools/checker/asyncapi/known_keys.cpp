#include "checker/asyncapi/known_keys.hpp"

#include "core/nearest_names.hpp"

#include <algorithm>
#include <array>

namespace quadrille::asyncapi {
namespace {

struct KnownKeys {
  const char* object;
  std::vector<std::string> version_2;
  std::vector<std::string> version_3;
};

const KnownKeys& known_keys(ObjectKind kind) {
  static const std::array<KnownKeys, 4> all{
      {{"a document",
        {"asyncapi", "channels", "components", "defaultContentType", "externalDocs", "id", "info", "servers", "tags"},
        // Version 3 has moved externalDocs and tags into info. They hold no connection in either place.
        {"asyncapi", "channels", "components", "defaultContentType", "externalDocs", "id", "info", "operations",
         "servers", "tags"}},
       {"a channel",
        {"bindings", "deprecated", "description", "parameters", "publish", "servers", "subscribe"},
        {"address", "bindings", "description", "externalDocs", "messages", "parameters", "servers", "summary", "tags",
         "title"}},
       {"an operation",
        {"bindings", "description", "externalDocs", "message", "operationId", "security", "summary", "tags", "traits"},
        {"action", "bindings", "channel", "description", "externalDocs", "messages", "reply", "security", "summary",
         "tags", "title", "traits"}},
       {"a reply", {}, {"address", "channel", "messages"}}}};
  return all.at(static_cast<std::size_t>(kind));
}

std::string hint_for_key(const std::string& key, const std::vector<std::string>& valid) {
  if (const auto nearest = nearest_names(key, valid, 1); !nearest.empty())
    return "did you mean `" + nearest.front() + "`?";
  std::string names;
  for (const auto& name : valid) names += (names.empty() ? "" : ", ") + name;
  return "start the key with x- if it is an extension, or use one of " + names;
}

}  // namespace

void report_unknown_keys(Documents& documents, const Value& object, ObjectKind kind, bool version_2,
                         const std::string& service) {
  if (!object.is(Node::Kind::mapping)) return;
  const auto& known = known_keys(kind);
  const auto& valid = version_2 ? known.version_2 : known.version_3;
  const auto prefix = service + ".";
  for (const auto& entry : object.children()) {
    const std::string key(entry.key);
    // Editors use $schema to find the schema of a file.
    if (key.starts_with("x-") || key == "$schema" || std::ranges::find(valid, key) != valid.end()) continue;
    documents.report(skipped_part, checker::Severity::warning, entry.location(), prefix + key,
                     "`" + key + "` is not a key of " + known.object + " in AsyncAPI " + (version_2 ? "2" : "3") +
                         " and is ignored, so connections may be missing or wrong",
                     hint_for_key(key, valid));
  }
}

}  // namespace quadrille::asyncapi
