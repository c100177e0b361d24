#include "contract/completion.hpp"
#include "contract/cpp_names.hpp"
#include "contract/declared.hpp"
#include "contract/durations.hpp"
#include "contract/file_editor.hpp"
#include "contract/identity.hpp"
#include "contract/read_step.hpp"
#include "contract/short_form.hpp"

#include <set>

namespace quadrille::contract {
namespace {

using google::protobuf::FileDescriptor;

/// The steps that an event leads to before the saga ends, or before `last` has run.
std::set<const Step*> steps_after(const Model& model, const std::string& saga, const std::string& first,
                                  const Step* last = nullptr) {
  std::set<std::string> events{first};
  std::set<const Step*> steps;
  for (auto known = steps.size() + 1; known != steps.size();) {
    known = steps.size();
    for (const auto& participant : model.participants)
      for (const auto& step : participant.steps) {
        const auto* arming = step.timeout ? participant.find_step(step.timeout->armed_by) : nullptr;
        auto causes = arming != nullptr ? arming->emits() : step.triggers;
        causes.insert(causes.end(), step.continues.begin(), step.continues.end());
        if (std::ranges::find_first_of(causes, events) == causes.end() ||
            (!step.sagas.empty() && std::ranges::count(step.sagas, saga) == 0))
          continue;
        steps.insert(&step);
        for (const auto& name : step.emits())
          if (&step != last && !model.events.at(name).is_end()) events.insert(name);
      }
  }
  return steps;
}

/// What the timeout of one saga stands for.
class SagaTimeout {
 public:
  SagaTimeout(const FileDescriptor& file, const Model& model, int index)
      : file_(file), model_(model), index_(index), saga_(file.options().GetExtension(v1::saga, index)) {
    fault_ = find_steps();
    if (!fault_) fault_ = find_refusal();
    if (!fault_) fault_ = check_aggregates();
    if (!fault_) fault_ = check_subject();
  }
  [[nodiscard]] const std::optional<Fault>& fault() const { return fault_; }

  void write(google::protobuf::FileDescriptorProto& copy) const {
    FileEditor at_start(rpc_of(*starter_), copy);
    FileEditor at_pivot(rpc_of(*pivot_), copy);
    const auto refusal = FileEditor::type_of(message(refusal_->name));
    const bool is_direct = starter_->service == pivot_->service && start_->key_field == refusal_->key_field;
    auto& timer = at_start.add_rpc(free_name(copy, *starter_, "Expire"), FileEditor::type_of(*v1::Timer::descriptor()),
                                   is_direct ? refusal : add_expiry(at_start));
    auto& timeout = *option_of(timer).mutable_timeout();
    timeout.set_armed_by(starter_->name);
    *timeout.mutable_after() = saga_.timeout();
    auto& rival =
        is_direct ? timer : at_pivot.add_rpc(free_name(copy, *pivot_, "Abandon"), timer.output_type(), refusal);
    if (start_->key_field != refusal_->key_field) option_of(rival).set_key(refusal_->key_field);
    if (has_reason(*refusal_)) option_of(rival).set_reason("timed out");
    option_of(at_pivot.rpc()).add_settles(rival.name());
    for (const auto& name : pivot_->emits())
      if (const auto& event = model_.events.at(name);
          (event.failure ? !cancels(event) : only_repeats(event)) && !pivot_->leaves_open(event))
        option_of(at_pivot.rpc()).add_leaves_open(event.short_name);
    for (const auto* step : steps_after(model_, saga_.name(), refusal_->name))
      if (step->kind == v1::COMPENSATION) option_of(FileEditor(rpc_of(*step), copy).rpc()).set_null_safe(true);
    copy.mutable_options()->MutableExtension(v1::saga, index_)->clear_timeout();
  }

 private:
  [[nodiscard]] Fault refuse(const std::string& what, const std::string& repair) const {
    return {locate_option(file_, v1::saga.number(), index_), "saga " + saga_.name() + " has a timeout, but " + what,
            repair};
  }
  [[nodiscard]] bool plays(const std::string& event, v1::SagaRole::Role role) const {
    return std::ranges::any_of(model_.events.at(event).roles,
                               [&](const auto& one) { return one.saga() == saga_.name() && one.role() == role; });
  }
  [[nodiscard]] const google::protobuf::Descriptor& message(const std::string& name) const {
    return *file_.pool()->FindMessageTypeByName(name);
  }
  [[nodiscard]] const google::protobuf::MethodDescriptor& rpc_of(const Step& step) const {
    return *file_.pool()->FindServiceByName(step.service)->FindMethodByName(step.rpc);
  }
  static v1::Step& option_of(google::protobuf::MethodDescriptorProto& rpc) {
    return *rpc.mutable_options()->MutableExtension(v1::step);
  }
  static bool has_reason(const EventType& event) {
    const auto* field = event.find_field("reason");
    return field != nullptr && field->type == "string";
  }

  std::optional<Fault> find_steps() {
    const std::string by_hand = "declare a timer step, and a step that the pivot names in settles";
    if (!is_short_form(file_)) return refuse("no key", "give it a key to use the short form, or " + by_hand);
    if (to_milliseconds(saga_.timeout()).count() <= 0) return refuse("no time", "write timeout: { seconds: 900 }");
    int starts = 0;
    std::set<std::string> cancelling;
    for (const auto& participant : model_.participants)
      for (const auto& step : participant.steps)
        for (const auto& name : step.emits()) {
          if (plays(name, v1::SagaRole::END_UNDONE)) cancelling.insert(participant.name);
          if (!plays(name, v1::SagaRole::START)) continue;
          if (participant.orchestration) return refuse("it is orchestrated", "set a timeout on each of its steps");
          starts += participant.external || name != step.emits().front() ? 2 : 1;
          starter_ = &step;
          start_ = &model_.events.at(name);
        }
    if (starts != 1)
      return refuse("it does not start with the first event of exactly one step",
                    "name that event in started_by, or " + by_hand);
    for (const auto& name : starter_->emits())
      if (const auto& event = model_.events.at(name); event.failure && !event.is_end())
        return refuse("its first step can fail with " + event.short_name, "name that event in cancelled_by");
    if (cancelling.size() > 1)
      return refuse(
          "both " + *cancelling.begin() + " and " + *cancelling.rbegin() + " can cancel it, so it could end twice",
          "let one participant emit all events of cancelled_by");
    std::set<const Step*> pivots;
    for (const auto& name : starter_->emits()) pivots.merge(steps_after(model_, saga_.name(), name));
    std::erase_if(pivots, [](const Step* step) { return step->kind != v1::PIVOT; });
    const auto is_external = [&](const Step* step) { return model_.find_participant(step->participant)->external; };
    if (!std::ranges::all_of(pivots, is_external)) std::erase_if(pivots, is_external);
    if (pivots.size() != 1)
      return refuse(
          "its start leads to " + std::to_string(pivots.size()) + " pivots in this file",
          "give kind: PIVOT to the one step that cannot be undone, and declare its service in this file, or " +
              by_hand);
    pivot_ = *pivots.begin();
    return std::nullopt;
  }

  /// The failure leads to the saga's cancellation, and not back to the pivot.
  [[nodiscard]] bool cancels(const EventType& failure) const {
    const auto ends = [this](const std::string& event) { return plays(event, v1::SagaRole::END_UNDONE); };
    const auto steps = steps_after(model_, saga_.name(), failure.name);
    return ends(failure.name) ||
           (!steps.contains(pivot_) && !pivot_->leaves_open(failure) &&
            std::ranges::any_of(steps, [&](const Step* step) { return std::ranges::any_of(step->emits(), ends); }));
  }

  /// The event leads back to the pivot, and only the pivot can then complete the saga.
  [[nodiscard]] bool only_repeats(const EventType& event) const {
    const auto completes = [this](const std::string& name) { return plays(name, v1::SagaRole::END_DONE); };
    auto steps = steps_after(model_, saga_.name(), event.name, pivot_);
    return !event.is_end() && steps.erase(pivot_) > 0 &&
           std::ranges::none_of(steps, [&](const Step* step) { return std::ranges::any_of(step->emits(), completes); });
  }

  /// The timeout races the pivot, and lets a compensation overtake its step. Only one aggregate can order each pair.
  [[nodiscard]] std::optional<Fault> check_aggregates() const {
    for (const auto& trigger : pivot_->triggers)
      if (const auto key = pivot_->key_in(model_.events.at(trigger)); key != refusal_->key_field)
        return refuse(pivot_->name + " names its aggregate by " + key + " and " + refusal_->short_name + " by " +
                          refusal_->key_field + ", so both the pivot and the timeout could win",
                      "name the key field of " + refusal_->short_name + " " + key);
    for (const auto* undo : steps_after(model_, saga_.name(), refusal_->name))
      for (const auto& step : model_.find_participant(undo->participant)->steps)
        if (step.compensated_by == undo->name && &step != starter_ && !have_same_key(model_, step, *undo))
          return refuse(undo->name + " names its aggregate by another field than " + step.name +
                            ", which it undoes, so it could miss that step",
                        "give both steps the same option `key`, and add that field to their triggers");
    return std::nullopt;
  }

  /// The last failure of the pivot that cancels, and whose fields the START event can fill.
  std::optional<Fault> find_refusal() {
    std::string what = "its pivot " + pivot_->name + " has no failure that cancels it";
    std::string repair;
    for (const auto& name : pivot_->emits()) {
      const auto& event = model_.events.at(name);
      if (!event.failure || !cancels(event)) continue;
      const auto lacking = std::ranges::find_if(event.fields, [&](const Field& field) {
        const auto* source = start_->find_field(field.name);
        return (source == nullptr || source->type != field.type) && (field.name != "reason" || !has_reason(event));
      });
      if (lacking == event.fields.end()) {
        refusal_ = &event;
        continue;
      }
      what = start_->short_name + " cannot fill the field " + lacking->name + " of " + event.short_name +
             ", which the timeout emits";
      repair = "add the field to " + start_->short_name + ", remove it from " + event.short_name + ", or ";
    }
    if (refusal_ != nullptr) return std::nullopt;
    return refuse(what, repair + "name a failure for the timeout in the or_fails of " + pivot_->name +
                            ", and let it trigger the compensations");
  }

  /// An external service that reads a copy of the pivot's trigger gets the timer's event beside it.
  [[nodiscard]] std::string expiry_subject() const {
    const auto& owner = *model_.find_participant(pivot_->participant);
    for (const auto& name : pivot_->triggers)
      if (const auto& trigger = model_.events.at(name);
          owner.external && !trigger.publish_to.empty() && std::ranges::count(owner.hears, trigger.context) == 0)
        return trigger.publish_to + (trigger.publish_to.find("{Event}") == std::string::npos ? ".{Event}" : "");
    return {};
  }

  [[nodiscard]] std::optional<Fault> check_subject() const {
    const auto subject = expiry_subject();
    if (subject.empty() && !refusal_->subject.empty())
      return refuse(
          "no subject leads to the external service " + pivot_->participant,
          "let an event with publish_to trigger " + pivot_->name + ", and declare the consumer that reads it");
    for (const auto& trigger : pivot_->triggers)
      for (const auto& field : model_.events.at(trigger).fields)
        if (subject.find("{" + field.name + "}") != std::string::npos && start_->find_field(field.name) == nullptr)
          return refuse(start_->short_name + " cannot fill the subject " + subject + ", on which " +
                            pivot_->participant + " gets the timeout",
                        "add the field " + field.name + " to " + start_->short_name);
    return std::nullopt;
  }

  /// The timer's event carries what the refusal needs from the START event, under the same field numbers.
  [[nodiscard]] std::string add_expiry(FileEditor& editor) const {
    const bool is_first_saga = index_ == 0;
    auto& expiry =
        editor.add_message(camel_case(starter_->participant) + (is_first_saga ? "" : starter_->name) + "Expired");
    const auto subject = expiry_subject();
    if (!subject.empty()) expiry.mutable_options()->MutableExtension(v1::event)->set_publish_to(subject);
    const auto& start = message(start_->name);
    for (int i = 0; i < start.field_count(); ++i) {
      const std::string name(start.field(i)->name());
      if (name != start_->key_field && subject.find("{" + name + "}") == std::string::npos &&
          (refusal_->find_field(name) == nullptr || (name == "reason" && has_reason(*refusal_))))
        continue;
      auto& field = *expiry.add_field();
      start.field(i)->CopyTo(&field);
      field.clear_oneof_index();
      field.clear_proto3_optional();
    }
    return editor.own_type(expiry.name());
  }

  [[nodiscard]] std::string free_name(const google::protobuf::FileDescriptorProto& copy, const Step& beside,
                                      std::string name) const {
    const auto& rpcs = copy.service(rpc_of(beside).service()->index()).method();
    while (std::any_of(rpcs.begin(), rpcs.end(), [&](const auto& rpc) { return rpc.name() == name; }))
      name += beside.name;
    return name;
  }

  const FileDescriptor& file_;
  const Model& model_;
  const int index_;
  const v1::Saga& saga_;
  std::optional<Fault> fault_;
  const Step* starter_ = nullptr;
  const Step* pivot_ = nullptr;
  const EventType* start_ = nullptr;
  const EventType* refusal_ = nullptr;
};

std::vector<int> sagas_with_timeout(const FileDescriptor& file) {
  std::vector<int> sagas;
  for (int i = 0; i < file.options().ExtensionSize(v1::saga); ++i)
    if (file.options().GetExtension(v1::saga, i).has_timeout()) sagas.push_back(i);
  return sagas;
}

}  // namespace

bool add_timeouts(const FileDescriptor& file, google::protobuf::FileDescriptorProto* copy) {
  const auto sagas = sagas_with_timeout(file);
  if (sagas.empty() || copy == nullptr) return !sagas.empty();
  const auto reading = read_declarations(std::vector{&file});
  if (!reading.faults.empty()) return true;
  for (const int index : sagas)
    if (const SagaTimeout timeout(file, reading.model, index); !timeout.fault()) timeout.write(*copy);
  return true;
}

std::vector<Fault> timeout_faults(const FileDescriptor& file) {
  std::vector<Fault> faults;
  for (const int index : sagas_with_timeout(file)) {
    const auto reading = read_declarations(std::vector{&file});
    if (!reading.faults.empty()) break;  // they are the cause
    faults.push_back(
        SagaTimeout(file, reading.model, index)
            .fault()
            .value_or(Fault{locate_option(file, v1::saga.number(), index),
                            "the steps of the saga's timeout were not generated",
                            "build the file with quadrille_contract(), or see `protoc-gen-quadrille --help`"}));
  }
  return faults;
}

}  // namespace quadrille::contract
