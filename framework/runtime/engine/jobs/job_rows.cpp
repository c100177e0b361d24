#include "runtime/engine/jobs/job_rows.hpp"

namespace quadrille::runtime {

const std::optional<WaitingMessage>& JobRows::find_pending(const PendingName& name) {
  if (!pending.contains(name)) pending[name] = transaction.pending().find_waiting(name.first, name.second);
  return pending.at(name);
}

void JobRows::remove_pending(const PendingName& name) {
  transaction.pending().remove_waiting(name.first, std::span(&name.second, 1));
  pending[name].reset();
}

}  // namespace quadrille::runtime
