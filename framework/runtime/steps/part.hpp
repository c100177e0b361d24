#pragma once

#include "contract/model.hpp"
#include "core/event.hpp"
#include "core/stream_name.hpp"
#include "history/rules.hpp"
#include "quadrille/participant.hpp"
#include "runtime/common/outages.hpp"
#include "runtime/steps/parameter_types.hpp"
#include "telemetry/log.hpp"

#include <google/protobuf/message.h>

#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace quadrille::runtime {

using MessagePtr = std::unique_ptr<google::protobuf::Message>;

/// The value of a string field that the message has, or the text of an integer key.
[[nodiscard]] std::string string_field(const google::protobuf::Message& message, const std::string& name);

/// A timer step and the time after which it runs.
struct PlannedTimer {
  std::string step;
  std::chrono::milliseconds after{0};
};

/// One step with everything looked up that a run of it needs.
struct PlannedStep {
  const contract::Step* declared = nullptr;
  int index = 0;                      ///< in the contract
  std::vector<PlannedTimer> timers;   ///< armed when this step records something
  bool arms_what_it_chooses = false;  ///< only timers that it sets a time for; of an orchestrated saga
  bool begins_anew = false;           ///< hops are counted from it on
  std::map<std::string, const google::protobuf::FieldDescriptor*> trigger_field;  ///< by event; empty unless a join
  std::multimap<std::string, std::string> ends_waits;  ///< by event: the timers that it cancels
  std::string fan_out;                                 ///< contract::Step::fan_out()
  std::string correlation;                             ///< contract::correlation_field()
  std::set<std::string> inner_loops;                   ///< contract::inner_loops()
  std::set<std::string> earlier_loops;                 ///< contract::earlier_loops()
  std::set<std::string> cancelled_by;                  ///< contract::cancelling_events()
  bool is_or_triggers_pivot = false;                   ///< known only if something cancels it
  bool outside_sagas = false;

  [[nodiscard]] bool is_compensation() const { return declared->kind == v1::COMPENSATION; }
};

/// A participant's part in its sagas: the contract its program is linked with, verified, and made quick to use.
/// Immutable after construction; thread-safe.
class Part {
 public:
  /// `timeouts` replaces the times of timer steps, by step name. Throws Error(stop) when the contract has a fault, the
  /// generated code is older or newer than the linked contract, or a name in `timeouts` is no timer step.
  explicit Part(Participant& participant, const std::map<std::string, std::chrono::milliseconds>& timeouts = {},
                const telemetry::Log* step_log = nullptr);

  [[nodiscard]] Participant& participant() const { return participant_; }
  [[nodiscard]] const contract::Participant& declared() const { return model_.participants.front(); }
  [[nodiscard]] const contract::Model& model() const { return model_; }
  [[nodiscard]] const history::Rules& rules() const { return *rules_; }
  [[nodiscard]] const std::string& name() const { return declared().name; }
  [[nodiscard]] const std::string& fingerprint() const { return fingerprint_; }
  /// What a snapshot of its aggregate depends on; empty where its state cannot be stored.
  [[nodiscard]] const std::string& snapshot_shape() const { return snapshot_shape_; }
  [[nodiscard]] StreamName stream_of(const std::string& key) const { return {declared().aggregate, key}; }
  /// Its aggregate with this key; and where it commands others, the streams of its commands, one for each of them.
  [[nodiscard]] std::vector<StreamName> streams_of(const std::string& key) const;
  /// Receives the lines of Step::log(). Null in a test or a replay.
  [[nodiscard]] const telemetry::Log* step_log() const { return step_log_; }
  /// What this instance has learnt about its providers.
  [[nodiscard]] Outages& outages() const { return *outages_; }
  [[nodiscard]] ParameterTypes& parameter_types() const { return *parameter_types_; }
  /// The key that a client means by this text. As in a command, 007 is 7 if the key is an integer.
  [[nodiscard]] std::string key_named(const std::string& text) const;
  [[nodiscard]] bool orchestrates() const { return declared().orchestration.has_value(); }

  /// The steps an event starts; none where the participant only lets it pass.
  [[nodiscard]] const std::vector<const PlannedStep*>& started_by(const std::string& event_type) const;
  /// Whether it is among the PlannedStep::cancelled_by of a step.
  [[nodiscard]] bool is_cancelling(const std::string& event_type) const;
  /// The types of events that start steps.
  [[nodiscard]] std::vector<std::string> heard_types() const;
  /// Whether the type is one of the contexts' that this program was built with, or one that it upcasts.
  [[nodiscard]] bool knows(const std::string& event_type) const;
  [[nodiscard]] bool upcasts(const std::string& event_type) const { return upcasters_.knows(event_type); }
  /// Whether a step of this version can record the type.
  [[nodiscard]] bool emits(const std::string& event_type) const { return emitted_.contains(event_type); }
  [[nodiscard]] bool is_deprecated(const std::string& event_type) const;
  /// Throws Error(park) where the event came by a subject that is another's: contract::wrong_origin().
  void check_origin(const Event& event) const;
  /// By rpc name; throws Error(stop) when there is none.
  [[nodiscard]] const PlannedStep& step(std::string_view name) const;

  /// Bytes -> message. Throws Error(park) for bytes that do not parse or a type that is not linked.
  [[nodiscard]] MessagePtr parse(const std::string& type, const std::string& payload) const;
  /// What a recorded event says today: itself, or what the participant's upcasters make of it. Throws as parse() does.
  [[nodiscard]] std::vector<MessagePtr> read(const std::string& type, const std::string& payload) const;
  /// The input a step wants for an event: the event itself, or a trigger message with that event in its field.
  [[nodiscard]] MessagePtr trigger_for(const PlannedStep& step, MessagePtr event) const;
  /// What is in the key field; empty where it is unset.
  [[nodiscard]] std::string key_of(const google::protobuf::Message& message) const;
  /// The key of the aggregate on which the step handles this event. A correlated external event was stored under that
  /// key.
  [[nodiscard]] std::string key_for(const PlannedStep& step, const google::protobuf::Message& event,
                                    const std::string& stream_key) const;
  /// The fields of an own event by which commands or external events find its aggregate.
  [[nodiscard]] std::set<std::string> correlation_fields(const std::string& event_type) const;
  void set_key(google::protobuf::Message& message, const std::string& key) const;
  /// The events of an outcome in declaration order. Throws Error(park) when a group of it is unset, but for what an
  /// orchestrated saga says: that is whatever is set.
  [[nodiscard]] std::vector<google::protobuf::Message*> events_of(const PlannedStep& step,
                                                                  google::protobuf::Message& outcome) const;
  [[nodiscard]] const contract::EventType& event_type(const std::string& name) const;

 private:
  void upcast(const std::string& type, const std::string& payload, int depth, std::vector<MessagePtr>& today) const;
  void plan(const std::map<std::string, std::chrono::milliseconds>& timeouts);

  [[nodiscard]] const google::protobuf::Descriptor* linked(const std::string& type) const;

  Participant& participant_;
  const telemetry::Log* step_log_;
  std::shared_ptr<google::protobuf::MessageFactory> dynamic_;  ///< for a contract that was loaded at run time
  contract::Model model_;
  std::unique_ptr<const history::Rules> rules_;
  std::string fingerprint_;
  std::string snapshot_shape_;
  std::vector<std::unique_ptr<PlannedStep>> steps_;
  std::map<std::string, std::vector<const PlannedStep*>> started_by_;
  std::set<std::string> emitted_;
  std::unique_ptr<Outages> outages_ = std::make_unique<Outages>();
  std::unique_ptr<ParameterTypes> parameter_types_ = std::make_unique<ParameterTypes>();
  Upcasters upcasters_;
  std::vector<std::string> command_categories_;
};

}  // namespace quadrille::runtime
