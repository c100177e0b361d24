#include "quadrille/error.hpp"
#include "replay/casefile/case_events.hpp"
#include "replay/description.hpp"
#include "replay/personal.hpp"
#include "replay/states.hpp"
#include "replay/summary.hpp"
#include "tracker/api/inquiries.hpp"

#include <future>
#include <map>
#include <set>

namespace quadrille::tracker {
namespace {

using control::v1::HistoryPage;
using control::v1::HistoryQuery;

/// The events and step records that one participant has of a saga.
HistoryPage recorded_by(const std::string& participant, const std::string& saga_id, const replay::AskParticipant& ask) {
  constexpr std::size_t max_bytes = 64U << 20U;
  HistoryQuery events;
  events.set_events_of_saga(saga_id);
  HistoryQuery records;
  records.mutable_step_records()->add_saga_id(saga_id);
  HistoryPage all;
  std::size_t bytes = 0;
  for (auto query : {events, records})
    for (bool more = true; more;) {
      const auto page = ask(participant, query);
      bytes += page.ByteSizeLong();
      if (bytes > max_bytes) throw Error(Disposition::park, "they exceed 64 MiB");
      all.MergeFrom(page);
      more = page.next() > query.after();
      query.set_after(page.next());
    }
  return all;
}

/// Those that recorded an event of the saga, or have a step that one of its events starts.
std::set<std::string> involved_participants(const std::vector<Recorded>& events, const contract::Model& model) {
  std::set<std::string> types;
  std::set<std::string> sources;
  for (const auto& recorded : events) {
    types.insert(recorded.event.type);
    sources.insert(recorded.event.source);
  }
  const auto is_triggered = [&](const contract::Step& step) {
    return std::ranges::any_of(step.triggers, [&](const auto& type) { return types.contains(type); });
  };
  std::set<std::string> names;
  for (const auto& participant : model.participants)
    if (!participant.external &&
        (sources.contains(participant.name) || std::ranges::any_of(participant.steps, is_triggered)))
      names.insert(participant.name);
  return names;
}

}  // namespace

std::string Inquiries::summary(const std::string& saga_id) {
  const auto recording = view_.recording(saga_id);
  if (!recording.spoken) return "";
  const auto masked_payload = [&](Event event) {
    event.payload =
        view_.payload(*std::ranges::find(recording.events, event.id, [](const auto& one) { return one.event.id; }));
    auto payload = replay::content_of(event, recording.spoken->contracts.pool(), false);
    view_.mask(event.type, payload);  // newer contracts may mark more fields
    return payload;
  };
  replay::SummaryInput saga{recording.spoken->model(), {}, masked_payload, SystemClock().now()};
  for (const auto& recorded : recording.events) saga.events.push_back(recorded.event);
  control::v1::Ask question;
  question.mutable_locate()->set_saga_id(saga_id);
  const auto involved = involved_participants(recording.events, saga.model);
  for (auto& [name, answer] : control_.ask_each({involved.begin(), involved.end()}, question))
    saga.located.push_back(std::move(answer));
  return replay::summarize(saga);
}

std::optional<View::Json> Inquiries::steps(const std::string& saga_id, bool personal) {
  auto recording = view_.recording(saga_id);
  if (recording.events.empty()) return std::nullopt;
  const contract::Model no_model;
  const google::protobuf::DescriptorPool no_types;
  const auto& model = recording.spoken ? recording.spoken->model() : no_model;
  const replay::AskParticipant ask = [this](const std::string& participant, const HistoryQuery& query) {
    control::v1::Ask question;
    *question.mutable_history() = query;
    const auto answer = control_.ask(participant, question);
    if (!answer) throw Error(Disposition::retry, participant + " does not respond");
    if (!answer->has_history()) throw Error(Disposition::retry, answer->failure().text());
    return answer->history();
  };
  std::map<std::string, std::future<HistoryPage>> answers;
  for (const auto& name : involved_participants(recording.events, model))
    answers[name] =
        std::async(std::launch::async | std::launch::deferred, [&, name] { return recorded_by(name, saga_id, ask); });

  replay::DescriptionOptions options{.personal = personal, .trace_url = trace_url_};
  if (recording.newest) options.today = &recording.newest->contracts.pool();
  casefile::v1::Case one;
  one.mutable_header()->set_saga_id(saga_id);
  std::map<std::string, std::string> payloads;
  for (auto& [name, answer] : answers) {
    try {
      const auto page = answer.get();
      one.mutable_header()->mutable_step_record()->MergeFrom(page.step_record());
      for (const auto& event : page.event())
        if (const auto id = event.headers().find("ce-id"); id != event.headers().end())
          payloads[id->second] = event.payload();
    } catch (const Error& error) {
      options.notes.push_back("The step records of " + name + " are missing: " + error.what() + ".");
    }
  }
  // A broker that is away takes seconds for each payload.
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  for (auto& recorded : recording.events) {
    auto& event = recorded.event;
    event.saga_id = saga_id;  // a trail stores it only once
    if (event.payload.empty()) event.payload = std::move(payloads[event.id]);
    if (event.payload.empty() && std::chrono::steady_clock::now() < deadline) event.payload = view_.payload(recorded);
    *one.add_event() = casefile::to_recorded(event);
  }
  if (personal) replay::add_states(one, model, ask);
  return replay::describe_saga(one, recording.spoken ? recording.spoken->contracts.pool() : no_types, model, options);
}

}  // namespace quadrille::tracker
