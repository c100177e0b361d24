#pragma once

#include "operations/erasure/ownership.hpp"
#include "operations/lifecycle/stored_sagas.hpp"

namespace quadrille::lifecycle {

/// A saga with DIRECT values that may or may not be the person's.
struct UnassignedSaga {
  std::string type;  ///< of its first event with such a value
  std::string key;   ///< of that event; empty if the saga is archived
  std::uint32_t hops = UINT32_MAX;
  std::set<std::string> fields{};  ///< those with such values

  /// Takes type and key from the event, unless it has those of an earlier one.
  void name_after(const Event& event);
};
using UnassignedSagas = std::map<std::string, UnassignedSaga>;  ///< by id

[[nodiscard]] std::set<std::string> undecided_fields(const erasure::PersonalEvent& event,
                                                     const std::vector<erasure::Verdict>& verdicts);

/// The unassigned sagas that began with a command which has this field and is no longer stored. They may be anybody's.
[[nodiscard]] UnassignedSagas sagas_of_expired_commands(const Deployment& deployment, const std::string& field);

}  // namespace quadrille::lifecycle
