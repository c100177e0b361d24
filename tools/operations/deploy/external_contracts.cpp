#include "operations/deploy/external_contracts.hpp"

#include "contract/expand.hpp"
#include "jetstream/config.hpp"
#include "jetstream/server_api.hpp"
#include "quadrille/error.hpp"
#include "support/deployment/registry.hpp"

#include <nlohmann/json.hpp>

#include <set>

namespace quadrille::deploy {
namespace {

using nlohmann::json;

void add_with_imports(const google::protobuf::FileDescriptor& file, std::set<std::string>& added,
                      google::protobuf::FileDescriptorSet& set) {
  if (!added.emplace(file.name()).second) return;
  for (int i = 0; i < file.dependency_count(); ++i) add_with_imports(*file.dependency(i), added, set);
  file.CopyTo(set.add_file());
}

json call(const jetstream::ServerApi& api, const Message& request) {
  const auto text = api.answer(request);
  auto reply = json::parse(text, nullptr, false);
  if (!reply.is_object() || reply.contains("error")) throw Error(Disposition::stop, request.subject + ": " + text);
  return reply;
}

/// The bucket gets the replicas and the size limit of the contract registry.
void ensure_bucket(const jetstream::ServerApi& api) {
  auto config = jetstream::bucket_config({.registry = external_registry, .registry_age = {}});
  const auto name = config.value("name", "");
  if (json::parse(api.answer({"$JS.API.STREAM.INFO." + name, {}, ""}), nullptr, false).contains("config")) return;
  auto registry = call(api, {"$JS.API.STREAM.INFO.KV_" + Topology{}.registry, {}, ""});
  for (const auto* field : {"num_replicas", "max_bytes"}) config[field] = registry["config"][field];
  call(api, {"$JS.API.STREAM.CREATE." + name, {}, config.dump()});
}

/// A running tracker follows only the contract registry, so that gets a copy.
void write_entry(const jetstream::ServerApi& api, const std::string& participant, Message entry) {
  for (const auto& bucket : {std::string(external_registry), Topology{}.registry}) {
    entry.subject = bucket_subject(bucket, participant + "." + external_version);
    call(api, entry);
  }
}

}  // namespace

std::vector<v1::Registration> external_contracts(const checker::Contracts& contracts) {
  std::vector<v1::Registration> registrations;
  for (const auto& participant : contracts.reading().model.participants) {
    if (!participant.external) continue;
    auto& registration = registrations.emplace_back();
    registration.set_participant(participant.name);
    registration.set_fingerprint(external_version);
    const auto& service = *contracts.pool().FindServiceByName(participant.service);
    std::set<std::string> added;
    try {
      add_with_imports(contract::Expansion({service.file()}).steps_file(service), added,
                       *registration.mutable_contract());
    } catch (const std::runtime_error&) {  // the other participants then register the short form too
      add_with_imports(*service.file(), added, *registration.mutable_contract());
    }
  }
  return registrations;
}

void register_external(const jetstream::JetStreamSettings& settings, const checker::Contracts& contracts,
                       const std::string& only) {
  const auto is_selected = [&](const v1::Registration& one) { return only.empty() || one.participant() == only; };
  for (const auto& old : read_external_registry(settings))
    if (const auto* now = contracts.reading().model.find_participant(old.participant());
        now != nullptr && !now->external && is_selected(old))
      unregister_external(settings, old.participant());
  for (const auto& registration : external_contracts(contracts)) {
    if (!is_selected(registration)) continue;
    const jetstream::ServerApi api(settings);
    ensure_bucket(api);
    write_entry(api, registration.participant(), {"", {}, registration.SerializeAsString()});
  }
}

void unregister_external(const jetstream::JetStreamSettings& settings, const std::string& participant) {
  for (const auto& registration : read_external_registry(settings))
    if (registration.participant() == participant)
      write_entry(jetstream::ServerApi(settings), participant, {"", {{"KV-Operation", "DEL"}}, ""});
}

}  // namespace quadrille::deploy
