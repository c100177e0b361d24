#include "replay/rerun/recording.hpp"

#include "contract/exact_json.hpp"
#include "contract/orchestration.hpp"
#include "quadrille/v1/supervision_events.pb.h"
#include "replay/casefile/record_outcome.hpp"
#include "replay/rerun/compare.hpp"

#include <google/protobuf/util/json_util.h>

#include <algorithm>

namespace quadrille::rerun {
namespace {

using control::v1::StepRecord;

void find_stuck_errors(const std::string& participant, Recording& recording) {
  for (const auto& event : recording.completed.event()) {
    if (v1::StepStuck stuck; event.type() == stuck.GetTypeName() && stuck.ParseFromString(event.payload())) {
      if (stuck.participant() == participant)
        recording.stuck_errors[{stuck.message_id(), stuck.step()}] = stuck.last_error();
    }
    if (v1::StepResumed resumed; event.type() == resumed.GetTypeName() && resumed.ParseFromString(event.payload())) {
      if (resumed.participant() == participant && resumed.how() == v1::StepResumed::HANDLED)
        recording.stuck_errors.erase({resumed.message_id(), resumed.step()});
    }
  }
}

void take_same_fields(const google::protobuf::Message& from, RebuiltCommand& rebuilt) {
  auto& to = *rebuilt.command;
  std::erase_if(rebuilt.unknown_fields, [&](const auto& name) { return from.GetDescriptor()->FindFieldByName(name); });
  const auto json = contract::exact_json(from, contract::DefaultValues::left_out);
  google::protobuf::util::JsonParseOptions same_names;
  same_names.ignore_unknown_fields = true;
  const runtime::MessagePtr read(to.New());
  if (!contract::read_exact_json(json, *read, same_names)) to.MergeFrom(*read);
}

}  // namespace

Recording read_recording(const runtime::Part& part, const casefile::v1::Case& one, casefile::Past past) {
  std::erase_if(past, [&](const auto& entry) {
    const auto& [stream, earlier] = entry;
    if (!earlier.events.empty()) return !is_own(part, *earlier.events.front());
    return !std::ranges::contains(part.streams_of(stream.key), stream);
  });
  Recording recording{.completed = one, .stuck_errors = {}, .past = std::move(past)};
  for (auto& record : *recording.completed.mutable_header()->mutable_step_record())
    record.set_outcome(casefile::outcome_of(record));
  find_stuck_errors(part.name(), recording);
  return recording;
}

std::string missing_in(const StepRecord& record) {
  for (const auto& effect : record.effect()) {
    if (effect.function() == "calls" || effect.function() == "idempotency_key")
      return "a recording without `" + effect.function() + "`, which a step can no longer use";
    const bool has_request =
        !effect.redacted_argument().empty() || (!effect.argument().empty() && !effect.argument(0).empty());
    if (effect.function() == "outside" && !has_request) return "the request of its outside call";
  }
  return {};
}

RebuiltCommand rebuild_command(const runtime::Part& part, const contract::Step& step, const Event& recorded) {
  const auto event = std::move(part.read(recorded.type, recorded.payload).at(0));
  RebuiltCommand rebuilt{part.parse(step.input, ""), {}};
  const auto* input = rebuilt.command->GetDescriptor();
  for (int i = 0; i < input->field_count(); ++i) rebuilt.unknown_fields.emplace(input->field(i)->name());
  if (const auto& orchestration = part.declared().orchestration)
    if (const auto* context = contract::field_of_type(*event->GetDescriptor(), orchestration->context))
      take_same_fields(event->GetReflection()->GetMessage(*event, context), rebuilt);
  take_same_fields(*event, rebuilt);
  if (part.key_of(*rebuilt.command).empty()) part.set_key(*rebuilt.command, recorded.stream.key);
  return rebuilt;
}

}  // namespace quadrille::rerun
