#include "runtime/work/join.hpp"

#include "core/scope.hpp"
#include "core/sha256.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

/// Item slots sort by number, so a step receives the results in the order of its fan-out.
std::string slot_of(const contract::Step& step, const google::protobuf::Message& trigger,
                    const std::optional<Scope::Item>& item) {
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  trigger.GetReflection()->ListFields(trigger, &fields);
  const auto& field = *fields.at(0);
  const auto number = item ? item->number : 0;
  // The items of a fan-out count from 1 and fill the repeated field. An event beside them has the number 0.
  const bool fits_its_field = item && field.is_repeated() == (number > 0);
  if (!step.gathers.empty() && !fits_its_field)
    throw Error(Disposition::park,
                "step " + step.name + " gathers " + std::string(field.message_type()->name()) +
                    ", but this event does not come from " +
                    (field.is_repeated() ? "an item of a fan-out" : "an event that accompanies a fan-out") +
                    "; run `quadrille check`, and make every service in between forward the tracestate header",
                ReasonClass::contract);
  constexpr std::uint64_t same_width = 10'000'000'000;
  return field.is_repeated() ? "item " + std::to_string(same_width + number)
                             : "field " + std::to_string(field.number());
}

/// Results under different keys would never meet, so the first event of a gather binds the fan-out to its aggregate.
void bind_gather(const contract::Step& step, SagaRecords& sagas, const Cause& cause, const std::string& fan_out) {
  const auto name = "gather " + step.name;
  const auto value = sha256(cause.saga_id + "\n" + fan_out);
  const auto bound =
      sagas.correlate(name, value, cause.key) ? cause.key : sagas.correlated_key(name, value).value_or("");
  if (bound != cause.key)
    throw Error(Disposition::park,
                "step " + step.name + " gathers this fan-out under the key '" + bound + "', but this event has '" +
                    cause.key + "'; give all results the same value in " +
                    (step.key.empty() ? "their key field" : "the field " + step.key),
                ReasonClass::contract);
}

}  // namespace

const google::protobuf::Message* Join::arrive(const google::protobuf::Message& trigger, Cause& cause,
                                              Scope& cause_scope) {
  const auto& step = *step_.declared;
  // An orchestrator's state machine does its own joining.
  if (step.start != contract::Start::all_of || cause.joined || step_.arms_what_it_chooses) return &trigger;

  // A gather joins all items of a fan-out, and so leaves their scope. Any other join takes place within one item.
  const bool gathers = !step.gathers.empty();
  auto scope = cause_scope;
  const auto item = scope.item();
  const auto single_events = step.triggers.size() - step.gathers.size();
  const Place place{.expected = single_events + (gathers && item ? item->count : 0),
                    .scope = gathers ? scope.leave_item() : scope.item_text()};
  id_ = step.name + "/" + sha256(cause.saga_id + "\n" + cause.key + "\n" + place.scope);
  const Arrival arrival{slot_of(step, trigger, item), cause.saga_id, scope.into(cause.traceparent),
                        trigger.SerializeAsString()};

  auto arrivals = others_if_complete(place, arrival);
  write_at_commit(place, arrival, cause, arrivals);
  if (!arrivals) return nullptr;
  arrivals->insert(std::ranges::lower_bound(*arrivals, arrival.slot, {}, &Arrival::slot), arrival);
  whole_.reset(trigger.New());
  for (const auto& one : *arrivals) {
    if (!whole_->MergeFromString(one.trigger))
      throw Error(Disposition::park,
                  "a stored event of join " + step.name + " no longer fits " + step.input +
                      "; restore the field numbers of that message",
                  ReasonClass::contract);
    scope.merge_rounds(Scope::of(one.trace_context));
  }
  cause.traceparent = scope.into(cause.traceparent);
  cause_scope = std::move(scope);
  return whole_.get();
}

Join::Arrivals Join::others_if_complete(const Place& place, const Arrival& arrival) const {
  Arrivals stored;
  database_.read([&](Transaction& transaction) {
    auto& sagas = transaction.sagas();
    const bool is_complete = sagas.count_others(id_, arrival.slot) + 1 >= place.expected;
    stored = is_complete ? Arrivals(sagas.arrivals(id_)) : std::nullopt;
  });
  return stored;
}

void Join::write_at_commit(const Place& place, const Arrival& arrival, const Cause& cause, const Arrivals& seen) const {
  database_.write([&step = *step_.declared, id = id_, place, arrival, cause, seen](Transaction& transaction) {
    auto& sagas = transaction.sagas();
    const auto others = sagas.count_others(id, arrival.slot);
    const bool is_complete = others + 1 >= place.expected;
    const auto content = [](const Arrival& one) { return std::tie(one.trace_context, one.trigger); };
    const bool is_as_seen =
        seen ? is_complete && std::ranges::equal(*seen, sagas.arrivals(id), {}, content, content) : !is_complete;
    if (!is_as_seen) throw Contention("another event has arrived at join " + step.name);
    if (is_complete) return sagas.remove_arrivals(id);
    if (others == 0 && !step.gathers.empty()) bind_gather(step, sagas, cause, place.scope);
    sagas.add_arrival(id, arrival);
  });
}

}  // namespace quadrille::runtime
