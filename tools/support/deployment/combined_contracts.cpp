// Combines the registered contracts, which may be of different versions, into one set of files.
#include "quadrille/error.hpp"
#include "quadrille/v1/options.pb.h"
#include "support/deployment/registry.hpp"

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <map>
#include <set>

namespace quadrille::deploy {
namespace {

using google::protobuf::DescriptorProto;
using google::protobuf::FileDescriptorProto;
using google::protobuf::FileDescriptorSet;
using Files = std::map<std::string, FileDescriptorProto>;

/// The participant whose steps or events the file declares; empty for a shared file.
const std::string& owner_of(const FileDescriptorProto& file) {
  const auto& participant = file.options().GetExtension(v1::participant).name();
  return participant.empty() ? file.options().GetExtension(v1::stream).context() : participant;
}

std::string type_name(const FileDescriptorProto& file, const std::string& name) {
  return (file.package().empty() ? "." : "." + file.package() + ".") + name;
}

std::vector<std::string> top_level_types(const FileDescriptorProto& file) {
  std::vector<std::string> names;
  for (const auto& type : file.message_type()) names.push_back(type_name(file, type.name()));
  for (const auto& type : file.enum_type()) names.push_back(type_name(file, type.name()));
  return names;
}

void add_used_types(const DescriptorProto& message, std::set<std::string>& names) {
  for (const auto& field : message.field()) names.insert(field.type_name());
  for (const auto& nested : message.nested_type()) add_used_types(nested, names);
}

/// The types that the files use, except those that they declare at their top level.
std::set<std::string> undeclared_types(const Files& files) {
  std::set<std::string> names;
  for (const auto& [name, file] : files) {
    for (const auto& message : file.message_type()) add_used_types(message, names);
    for (const auto& service : file.service())
      for (const auto& rpc : service.method()) names.insert({rpc.input_type(), rpc.output_type()});
  }
  for (const auto& [name, file] : files)
    for (const auto& type : top_level_types(file)) names.erase(type);
  return names;
}

/// A subscriber is deployed before the publisher of a new event, so only its copy of the publisher's file has that
/// event.
bool add_missing_types(const std::vector<v1::Registration>& registrations, Files& files) {
  auto missing = undeclared_types(files);
  const auto at_first = missing.size();
  for (const auto& registration : registrations)
    for (const auto& copy : registration.contract().file()) {
      auto& file = files.at(copy.name());
      if (file.package() != copy.package()) continue;
      const auto before = missing.size();
      for (const auto& type : copy.message_type())
        if (missing.erase(type_name(copy, type.name())) > 0) *file.add_message_type() = type;
      for (const auto& type : copy.enum_type())
        if (missing.erase(type_name(copy, type.name())) > 0) *file.add_enum_type() = type;
      for (const auto& import : copy.dependency())
        if (missing.size() < before && std::count(file.dependency().begin(), file.dependency().end(), import) == 0)
          file.add_dependency(import);
    }
  return missing.size() < at_first;
}

void move_with_imports(const std::string& name, Files& files, FileDescriptorSet& set) {
  const auto file = files.extract(name);
  if (file.empty()) return;
  for (const auto& import : file.mapped().dependency()) move_with_imports(import, files, set);
  *set.add_file() = std::move(file.mapped());
}

FileDescriptorSet combine(const std::vector<v1::Registration>& registrations) {
  std::map<std::string, const FileDescriptorProto*> chosen;
  std::map<std::string, std::string> owners;
  for (const auto& registration : registrations)
    for (const auto& file : registration.contract().file()) {
      const bool own = owner_of(file) == registration.participant();
      const auto owner = owners.find(file.name());
      if (own && owner != owners.end())
        throw Error(Disposition::stop,
                    owner->second + " and " + registration.participant() + " both declare that " + file.name() +
                        " is theirs; if one of them no longer runs, remove it with `quadrille retire`");
      if (own || owner == owners.end()) chosen[file.name()] = &file;
      if (own) owners.emplace(file.name(), registration.participant());
    }
  Files files;
  for (const auto& [name, file] : chosen) files[name] = *file;
  for (bool has_added = true; has_added;) has_added = add_missing_types(registrations, files);
  FileDescriptorSet set;
  for (const auto& [name, file] : chosen) move_with_imports(name, files, set);
  return set;
}

/// `deploy` may have read the files under another import root than the build of the programs.
void adopt_file_names(const FileDescriptorSet& known, FileDescriptorSet& contract) {
  std::map<std::string, std::string> homes;
  for (const auto& file : known.file())
    for (const auto& type : top_level_types(file)) homes[type] = file.name();
  std::map<std::string, std::string> new_names;
  for (auto& file : *contract.mutable_file()) {
    auto& name = new_names[file.name()] = file.name();
    for (const auto& type : top_level_types(file))
      if (homes.contains(type)) name = homes.at(type);
    file.set_name(name);
    for (auto& import : *file.mutable_dependency())
      if (new_names.contains(import)) import = new_names.at(import);
  }
}

std::optional<FileDescriptorSet> try_to_combine(const std::vector<v1::Registration>& registrations) try {
  auto set = combine(registrations);
  google::protobuf::DescriptorPool pool;
  for (const auto& file : set.file())
    if (pool.BuildFile(file) == nullptr) return std::nullopt;  // Protobuf logs the cause
  return set;
} catch (const Error&) {
  return std::nullopt;
}

}  // namespace

FileDescriptorSet newest_contracts(const std::vector<v1::Registration>& registrations) {
  std::vector<v1::Registration> used;
  std::vector<v1::Registration> external;
  for (std::set<std::string> seen; const auto& registration : registrations)
    if (seen.insert(registration.participant()).second)
      (is_external(registration) ? external : used).push_back(registration);
  auto set = combine(used);
  for (auto& registration : external) {
    adopt_file_names(set, *registration.mutable_contract());
    used.insert(used.begin(), std::move(registration));  // the last copy of a shared file counts
    if (auto larger = try_to_combine(used))
      set = std::move(*larger);
    else
      used.erase(used.begin());
  }
  return set;
}

}  // namespace quadrille::deploy
