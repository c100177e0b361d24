#include "support/deployment/registry.hpp"

#include "core/envelope.hpp"
#include "core/timestamp.hpp"
#include "quadrille/error.hpp"
#include "quadrille/v1/options.pb.h"

#include <algorithm>
#include <map>
#include <set>

namespace quadrille::deploy {
namespace {

using google::protobuf::FileDescriptorProto;
using google::protobuf::FileDescriptorSet;

/// Whose steps or events the file has, as it says itself; empty where it is nobody's.
const std::string& owner_of(const FileDescriptorProto& file) {
  const auto& participant = file.options().GetExtension(v1::participant).name();
  return participant.empty() ? file.options().GetExtension(v1::stream).context() : participant;
}

void add_with_imports(const std::string& name, const std::map<std::string, const FileDescriptorProto*>& files,
                      std::set<std::string>& added, FileDescriptorSet& set) {
  const auto file = files.find(name);
  if (file == files.end() || !added.insert(name).second) return;
  for (const auto& import : file->second->dependency()) add_with_imports(import, files, added, set);
  *set.add_file() = *file->second;
}

}  // namespace

std::optional<v1::Registration> registration_in(const Delivery& delivery) {
  const auto& message = delivery.message;
  v1::Registration registration;
  if (message.subject.size() > longest_header || !registration.ParseFromString(message.payload)) return std::nullopt;
  const auto key = registration.participant() + "." + registration.fingerprint();
  if (message.subject != bucket_subject(Topology{}.registry, key)) return std::nullopt;
  *registration.mutable_renewed_at() = to_timestamp(delivery.published_at);
  return registration;
}

std::vector<v1::Registration> read_registry(const jetstream::JetStreamSettings& settings) {
  std::map<std::string, v1::Registration> by_key;
  const auto bucket = Topology{}.registry;
  jetstream::read_stream(settings, "KV_" + bucket, bucket_subject(bucket, ">"), [&](const Delivery& delivery) {
    if (auto registration = registration_in(delivery)) by_key[delivery.message.subject] = std::move(*registration);
  });
  std::vector<v1::Registration> all;
  for (auto& [key, registration] : by_key) all.push_back(std::move(registration));
  std::ranges::stable_sort(all, [](const v1::Registration& one, const v1::Registration& other) {
    if (one.participant() != other.participant()) return one.participant() < other.participant();
    return to_time(one.renewed_at()) > to_time(other.renewed_at());
  });
  return all;
}

FileDescriptorSet newest_contracts(const std::vector<v1::Registration>& registrations) {
  std::map<std::string, const FileDescriptorProto*> files;
  std::set<std::string> seen;
  std::map<std::string, std::string> owned;  ///< by whom
  for (const auto& registration : registrations) {
    if (!seen.insert(registration.participant()).second) continue;  // an older version
    for (const auto& file : registration.contract().file()) {
      const bool own = owner_of(file) == registration.participant();
      const auto owner = owned.find(file.name());
      if (own && owner != owned.end())
        throw Error(Disposition::stop,
                    owner->second + " and " + registration.participant() + " both declare that " + file.name() +
                        " is theirs; if one of them no longer runs, remove it with `quadrille retire`");
      if (own || owner == owned.end()) files[file.name()] = &file;
      if (own) owned.emplace(file.name(), registration.participant());
    }
  }
  FileDescriptorSet set;
  std::set<std::string> added;
  for (const auto& [name, file] : files) add_with_imports(name, files, added, set);
  return set;
}

}  // namespace quadrille::deploy
