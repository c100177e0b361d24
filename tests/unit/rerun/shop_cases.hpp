#pragma once

#include "install/walkthrough/recorded_shop.hpp"
#include "replay/casefile/case_events.hpp"

#include <vector>

namespace shop {

/// One case for each saga. Only Book has a step record, because a rerun needs the carrier's answer.
inline std::vector<quadrille::casefile::v1::Case> cases_of(const RecordedShop& shop) {
  std::vector<quadrille::casefile::v1::Case> all;
  for (const auto& saga : shop.sagas) {
    auto& one = all.emplace_back();
    one.mutable_header()->set_saga_id(saga);
    one.mutable_header()->set_ended(true);
    for (const auto& event : shop.events) {
      if (event.saga_id != saga) continue;
      *one.add_event() = quadrille::casefile::to_recorded(event);
      if (event.source != "shipping") continue;
      auto& record = *one.mutable_header()->add_step_record();
      record.set_participant(event.source);
      record.set_saga_id(saga);
      record.set_step("Book");
      record.set_key(event.stream.key);
      record.set_cause_id(event.causation_id);
      record.add_event_id(event.id);
      record.set_time_us(event.recorded_at.time_since_epoch().count());
      auto& call = *record.add_effect();
      call.set_function("outside");
      call.add_argument("book a parcel");
      call.set_answer("Q-" + saga);
    }
  }
  return all;
}

}  // namespace shop
