#include "contract/topology.hpp"
#include "jetstream/limits.hpp"
#include "operations/inspect/inspect.hpp"

#include <nlohmann/json.hpp>

namespace quadrille::inspect {
namespace {

using nlohmann::json;

json call(const jetstream::ServerApi& api, const std::string& subject, const json& body) {
  return json::parse(api.answer({subject, {}, body.dump()}));
}

/// Every page of a list, as name -> configuration.
std::map<std::string, std::string> list(const jetstream::ServerApi& api, const std::string& subject,
                                        const char* field) {
  std::map<std::string, std::string> all;
  for (std::size_t offset = 0;;) {
    const auto answer = call(api, subject, {{"offset", offset}});
    if (!answer.contains(field) || answer[field].is_null() || answer[field].empty()) return all;
    for (const auto& entry : answer[field]) {
      if (!entry.is_object()) continue;  // it is just being deleted
      const auto name = entry.contains("name") ? entry["name"] : entry["config"]["name"];
      all[name.get<std::string>()] = entry["config"].dump();
    }
    offset += answer[field].size();
    if (offset >= answer.value("total", std::size_t{0})) return all;
  }
}

}  // namespace

std::string filter_of(const BrokerFacts& facts, const std::string& consumer) {
  const auto stream = facts.consumers.find(Topology{}.stream);
  if (stream == facts.consumers.end() || !stream->second.contains(consumer)) return "";
  return json::parse(stream->second.at(consumer)).value("filter_subject", "");
}

BrokerFacts read_broker(const jetstream::ServerApi& api, const contract::Model& model, std::uint32_t replicas) {
  BrokerFacts facts;
  facts.streams = list(api, "$JS.API.STREAM.LIST", "streams");
  for (const auto& [name, config] : facts.streams)
    facts.consumers[name] = list(api, "$JS.API.CONSUMER.LIST." + name, "consumers");
  Topology all;
  const auto root = json::parse(facts.streams.contains(all.stream) ? facts.streams.at(all.stream) : "{}");
  all.replicas = facts.replicas = replicas > 0 ? replicas : root.value("num_replicas", 1U);
  all.layout = Layout::from_text(root.value("description", ""));
  for (const auto& participant : model.participants)
    for (const auto& consumer :
         contract::topology_of(participant, all.layout, std::bind_front(filter_of, std::cref(facts))).consumers)
      all.consumers.push_back(consumer);
  facts.exceeded_limit = jetstream::exceeded_limit(api, all);
  return facts;
}

}  // namespace quadrille::inspect
