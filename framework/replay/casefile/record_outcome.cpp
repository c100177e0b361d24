#include "replay/casefile/record_outcome.hpp"

namespace quadrille::casefile {

control::v1::StepRecord::Outcome outcome_of(const control::v1::StepRecord& record) {
  using control::v1::StepRecord;
  if (record.error() == redacted_error) return StepRecord::ERROR_REDACTED;  // the export may be by any release
  if (record.outcome() != StepRecord::OUTCOME_UNSPECIFIED) return record.outcome();
  if (!record.error().empty()) return StepRecord::FAILED;
  return record.step().empty() ? StepRecord::OUTCOME_UNSPECIFIED : StepRecord::RETURNED;
}

}  // namespace quadrille::casefile
