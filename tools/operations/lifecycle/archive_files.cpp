#include "operations/lifecycle/archive_files.hpp"

#include "operations/lifecycle/verified_archive.hpp"
#include "operations/recover/saga_rows.hpp"

namespace quadrille::lifecycle {

ArchiveFiles::ArchiveFiles(const Deployment& deployment) : deployment_(deployment) {
  namespace fs = std::filesystem;
  for (const auto& name : deployment.options.archives)
    for (const auto& file : archive::files_at(name)) files_.try_emplace(fs::canonical(file), file);
}

void ArchiveFiles::read(const std::function<void(const Event&)>& take) const {
  for (const auto& [path, file] : files_) file.read({}, take);
}

std::vector<StoredEvent> ArchiveFiles::rest_of(const std::string& saga_id,
                                               const std::vector<StoredEvent>& stored) const {
  std::set<std::string> seen;
  for (const auto& one : stored) seen.insert(one.event.id);
  const auto& databases = deployment_.databases;
  std::vector<StoredEvent> rest;
  for (const auto& [path, file] : files_)
    for (auto& event : file.saga(saga_id)) {
      if (!seen.insert(event.id).second) continue;
      // No database has the aggregates of a retired participant, so any can stand in.
      const auto recorder = databases.find(recover::recorder_of(deployment_.model, event));
      rest.push_back({&(recorder == databases.end() ? databases.begin() : recorder)->second, std::move(event)});
    }
  return rest;
}

std::set<std::string> ArchiveFiles::sagas_on(const std::set<StreamName>& streams) const {
  std::set<std::string> ids;
  for (const auto& [path, file] : files_)
    for (const auto& stream : streams)
      for (const auto& event : file.stream(stream)) ids.insert(event.saga_id);
  return ids;
}

void ArchiveFiles::erase(const erasure::Decisions& decisions) const {
  for (const auto& [path, file] : files_) {
    std::size_t changed = 0;
    for (const auto& entry : decisions.all())
      for (const auto& event : file.saga(entry.first)) changed += decisions.erased(event) ? 1 : 0;
    if (changed == 0) continue;
    if (deployment_.options.apply)
      replace_verified(path, file, [&](Event event) {
        if (auto payload = decisions.erased(event)) event.payload = std::move(*payload);
        return event;
      });
    deployment_.print(path.string() + ": events: " + std::to_string(changed));
  }
}

}  // namespace quadrille::lifecycle
