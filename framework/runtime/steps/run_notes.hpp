#pragma once

#include <cstddef>
#include <string>

namespace quadrille::runtime {

/// What the code of a step has done so far in one run. StepRunner and its parts share it.
struct RunNotes {
  bool has_code = true;             ///< the participant's class overrides the signature that was called last
  bool has_nothing_new = false;     ///< the step has returned `already_recorded`
  bool has_database_error = false;  ///< in its last effect
  std::size_t begun_calls = 0;
  std::size_t closing_changes = 0;  ///< the writes and uses of resources of withdrawals, or for a late failure
};

}  // namespace quadrille::runtime
