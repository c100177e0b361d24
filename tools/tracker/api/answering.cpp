#include "tracker/api/answering.hpp"

#include "core/contained.hpp"
#include "core/timestamp.hpp"
#include "core/utf8.hpp"
#include "quadrille/error.hpp"
#include "runtime/control/control_messages.hpp"

#include <algorithm>
#include <condition_variable>
#include <mutex>

namespace quadrille::tracker {
namespace {

using control::v1::Answer;
using control::v1::Ask;
using Why = control::v1::Failure;

constexpr std::chrono::seconds between_tries{1};

const char* state_text(bool answers) { return answers ? "ok" : "does not respond"; }

control::v1::SagaPart part_of(const Standing& standing) {
  control::v1::SagaPart part;
  part.set_saga(standing.saga);
  part.set_state(std::string(name_of(standing.state)));
  for (const auto& waited : standing.waiting) {
    auto& owed = *part.add_owed();
    owed.set_step(waited.step);
    *owed.mutable_since() = to_timestamp(waited.since);
  }
  for (const auto& step : standing.owed())
    if (std::ranges::find(standing.waiting, step, &WaitedStep::step) == standing.waiting.end())
      part.add_owed()->set_step(step);
  for (const auto& step : standing.remaining) part.add_remaining(step);
  return part;
}

}  // namespace

Answering::Answering(const Engine& engine, View& view, ControlClient& control, const Clock& clock)
    : engine_(engine), view_(view), control_(control), clock_(clock), started_at_(clock.now()) {
  beginning_ = contained_thread([this](const std::stop_token& stopping) { begin(stopping); });
}

void Answering::begin(const std::stop_token& stopping) {
  std::mutex mutex;
  std::condition_variable_any bell;
  while (!stopping.stop_requested()) {
    try {
      serving_ = control_.serve([this](const std::string& question) { return reply(question); });
      return;                 // from here on the connection looks after itself
    } catch (const Error&) {  // the engine says that the broker is away
      std::unique_lock lock(mutex);
      bell.wait_for(lock, stopping, between_tries, [] { return false; });
    }
  }
}

std::string Answering::reply(const std::string& question) {
  Answer answer;
  answer.set_participant("tracker");
  answer.set_instance("tracker");
  runtime::or_failure(answer, [&] {
    Ask ask;
    if (!ask.ParseFromString(question)) throw runtime::Refusal(Why::REFUSED, "the request is not a valid Ask message");
    if (ask.has_status())
      *answer.mutable_status() = status();
    else if (ask.has_history())
      *answer.mutable_history() = view_.history(ask.history());
    else if (ask.has_show_saga())
      *answer.mutable_saga() = saga(ask.show_saga().saga_id());
    else
      throw runtime::Refusal(Why::REFUSED, "the tracker answers Status, ShowSaga and HistoryQuery only");
  });
  return answer.SerializeAsString();
}

control::v1::StatusReport Answering::status() const {
  const auto progress = engine_.progress();
  control::v1::StatusReport report;
  report.set_framework(QUADRILLE_VERSION);
  *report.mutable_started_at() = to_timestamp(started_at_);
  *report.mutable_at() = to_timestamp(clock_.now());
  report.set_live(true);
  report.set_ready(progress.broker && progress.database);
  if (!progress.failure.empty())
    (*report.mutable_state())["projection"] = progress.failure;
  else if (progress.database)  // without it nobody looks whether the broker is there
    (*report.mutable_state())["broker"] = state_text(progress.broker);
  (*report.mutable_state())["database"] = state_text(progress.database);
  auto& stream = *report.add_consumer();
  stream.set_name("EVT");
  stream.set_pending(progress.stream_last > progress.sequence ? progress.stream_last - progress.sequence : 0);
  stream.set_delivered(progress.sequence);
  stream.set_ack_floor(progress.sequence);
  return report;
}

control::v1::SagaShown Answering::saga(const std::string& id) {
  if (!is_text(id)) throw runtime::Refusal(Why::REFUSED, "saga_id is not text");
  control::v1::SagaShown shown;
  for (const auto& standing : view_.standings(id)) *shown.add_part() = part_of(standing);
  if (shown.part().empty()) throw runtime::Refusal(Why::NOT_FOUND, "no event of saga " + id + " is known");
  return shown;
}

}  // namespace quadrille::tracker
