#pragma once

#include "operations/erasure/decisions.hpp"
#include "operations/lifecycle/stored_sagas.hpp"
#include "replay/archive/archive.hpp"

namespace quadrille::lifecycle {

/// The archives that an erasure covers. Their events are judged together with those of the databases.
class ArchiveFiles {
 public:
  /// Opens the deployment's archives; a folder stands for all `.qarc` files below it. Throws if one is damaged.
  explicit ArchiveFiles(const Deployment& deployment);

  /// Passes every event.
  void read(const std::function<void(const Event&)>& take) const;
  /// The saga's events that are not among `stored`, each once.
  [[nodiscard]] std::vector<StoredEvent> rest_of(const std::string& saga_id,
                                                 const std::vector<StoredEvent>& stored) const;
  [[nodiscard]] std::set<std::string> sagas_on(const std::set<StreamName>& streams) const;
  /// Replaces each file that has a value to erase with a verified copy without it. A dry run only counts.
  void erase(const erasure::Decisions& decisions) const;

 private:
  const Deployment& deployment_;
  std::map<std::filesystem::path, archive::Archive> files_;
};

}  // namespace quadrille::lifecycle
