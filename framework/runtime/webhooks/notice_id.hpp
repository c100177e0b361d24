#pragma once

#include "runtime/engine/jobs/job_rows.hpp"

namespace quadrille::runtime {

/// The provider's id of a notice. A duplicate has the same id and the same command, which its idempotency key shows.
/// This class finds the notices that share only the id. Those from before 0.9.0 are stored under their id alone.
class NoticeId {
 public:
  /// `queue` is that of the notice, which outlives this object.
  NoticeId(std::string queue, const WaitingMessage& notice);

  enum class History : std::uint8_t {
    none,
    other_command,  ///< a notice with other fields has been handled or discarded
    duplicate,      ///< of a notice from before 0.9.0; the fields of a handled one are not known
  };
  void request(RowRequest& rows) const;
  [[nodiscard]] History history(JobRows& rows) const;
  /// The entry that makes later notices find `other_command`. Empty if the notice has no id.
  [[nodiscard]] std::map<IdempotencyKeys::Name, IdempotencyKeys::Entry> mark() const;

 private:
  const WaitingMessage& notice_;
  std::optional<IdempotencyKeys::Name> name_;  ///< empty without an id, and for a notice from before 0.9.0
  PendingName older_row_;
};

}  // namespace quadrille::runtime
