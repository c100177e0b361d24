#include "runtime/engine/jobs/failed_attempt.hpp"

#include "ports/reason.hpp"
#include "runtime/records/step_recorder.hpp"

namespace quadrille::runtime {
namespace {

std::shared_ptr<RecordedRun> unobserved_run(const Part& part, const Job& job, const std::string& step) {
  auto run = std::make_shared<RecordedRun>();
  run->effects_known = false;
  run->step = part.declared().find_step(step);
  run->cause = job.cause();
  run->began = run->ended = std::chrono::system_clock::now();
  run->record.set_participant(part.name());
  run->record.set_saga_id(job.saga_id());
  run->record.set_step(step);
  run->record.set_cause_id(run->cause.id);
  return run;
}

}  // namespace

std::shared_ptr<RecordedRun> failed_attempt(const Part& part, const Job& job, const Failure& failure) {
  auto run =
      failure.run ? failure.run : unobserved_run(part, job, failure.step.empty() ? job.step_name() : failure.step);
  run->record.set_outcome(failure.is_not_yet ? control::v1::StepRecord::NOT_YET : control::v1::StepRecord::FAILED);
  run->error_class = name_of(failure.reason_class);
  run->public_error =
      failure.reason.empty() ? "an exception without a message" : shown_error(job.shown(failure.reason));
  return run;
}

}  // namespace quadrille::runtime
