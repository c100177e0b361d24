#include "quadrille/orchestrator.hpp"

#include "contract/cancel_route.hpp"
#include "contract/orchestration.hpp"
#include "core/needs_other_version.hpp"
#include "orchestration/engine.hpp"
#include "quadrille/copy_by_name.hpp"
#include "quadrille/error.hpp"

#include <algorithm>
#include <chrono>
#include <mutex>

namespace quadrille {
namespace {

using google::protobuf::FieldDescriptor;

google::protobuf::Message& field_for(google::protobuf::Message& message, const std::string& type) {
  return *message.GetReflection()->MutableMessage(&message, contract::field_of_type(*message.GetDescriptor(), type));
}

/// A reply says no where what it says is declared a failure.
bool says_no(const google::protobuf::Message& reply) {
  const auto failure = [](const google::protobuf::Descriptor& type) {
    return type.options().GetExtension(v1::event).failure();
  };
  if (contract::is_event(*reply.GetDescriptor())) return failure(*reply.GetDescriptor());
  std::vector<const FieldDescriptor*> set;
  reply.GetReflection()->ListFields(reply, &set);
  return std::ranges::any_of(
      set, [&](const auto* field) { return field->message_type() != nullptr && failure(*field->message_type()); });
}

/// What an event of a saga says of it; nullptr where the message is none.
const v1::SagaMove* move_of(const google::protobuf::Message& event) {
  const auto* field =
      contract::field_of_type(*event.GetDescriptor(), std::string(v1::SagaMove::descriptor()->full_name()));
  if (field == nullptr) return nullptr;
  return &static_cast<const v1::SagaMove&>(event.GetReflection()->GetMessage(event, field));
}

void set_command_key(google::protobuf::Message& command, const std::string& key) {
  const auto& type = *command.GetDescriptor();
  for (int i = 0; i < type.field_count(); ++i)
    if (contract::field_option(*type.field(i)).command_key())
      command.GetReflection()->SetString(&command, type.field(i), key);
}

bool is_set(const google::protobuf::Message& message, const FieldDescriptor& field) {
  const auto& reflection = *message.GetReflection();
  return field.is_repeated() ? reflection.FieldSize(message, &field) > 0 : reflection.HasField(message, &field);
}

}  // namespace

void SagaInstance::apply(const google::protobuf::Message& event) {
  const auto* move = move_of(event);
  const auto* remembered = contract::field_of_type(*event.GetDescriptor(), std::string(context_->GetTypeName()));
  if (move == nullptr || remembered == nullptr)
    throw Error(
        Disposition::park,
        "the stream of a saga contains " + std::string(event.GetTypeName()) +
            ", which has neither the saga's state nor its context: was this program built with an older contract?",
        ReasonClass::contract);
  progress_ = move->progress();
  if (move->cause() == v1::SagaMove::OK || move->cause() == v1::SagaMove::NO) replied_.insert(move->step());
  context_->CopyFrom(event.GetReflection()->GetMessage(event, remembered));
}

struct Orchestrator::Conduct {
  std::once_flag read;
  contract::Orchestration saga;
  orchestrator::Plan plan;

  [[nodiscard]] orchestrator::Heard heard(const std::string& rpc, const google::protobuf::Message& trigger) const {
    if (rpc == saga.start) return {v1::SagaMove::STARTED, rpc};
    if (rpc == saga.cancel) return {v1::SagaMove::PERSON, ""};
    if (rpc == contract::time_out_step) return {v1::SagaMove::TIME, rpc};
    if (rpc == contract::continue_step) {  // by the event that said what is stuck, or by the clock: cancel
      const auto* stuck = move_of(trigger);
      return {v1::SagaMove::PERSON, stuck == nullptr ? std::string() : stuck->stuck()};
    }
    if (saga.find_step(rpc)->kind == v1::COMPENSATION) return {v1::SagaMove::UNDONE, rpc};
    return {says_no(trigger) ? v1::SagaMove::NO : v1::SagaMove::OK, rpc};
  }
  /// What the saga records of itself.
  [[nodiscard]] const std::string& event_for(const v1::SagaMove& move) const {
    if (move.cause() == v1::SagaMove::STARTED) return saga.started;
    if (move.progress().state() == v1::SagaProgress::COMPLETED) return saga.completed;
    if (move.progress().state() == v1::SagaProgress::CANCELLED) return saga.cancelled;
    return saga.moved;
  }
  /// A saga in flight may have begun what a newer contract has no more: nobody knows then how it goes on or back.
  void check_known(const v1::SagaProgress& progress) const {
    for (const auto& begun : progress.step())
      if (plan.find(begun.name()) == nullptr && begun.status() != v1::SagaProgress::Step::UNDONE &&
          begun.status() != v1::SagaProgress::Step::REFUSED)
        throw NeedsOtherVersion(
            "saga " + progress.saga_id() + " has started step " + begun.name() +
            ", which the contract of this program does not have: keep the step until the last saga that "
            "has started it has ended (`quadrille diff` names such steps)");
  }
  /// A pivot that was commanded twice must not refuse the one command and obey the other.
  void check_consistent(const v1::SagaProgress& progress, const orchestrator::Heard& reply) const {
    if (reply.cause != v1::SagaMove::OK || saga.find_step(reply.rpc)->kind != v1::PIVOT) return;
    for (const auto& begun : progress.step())
      if (begun.name() == reply.rpc && begun.status() == v1::SagaProgress::Step::REFUSED)
        throw Error(Disposition::park,
                    "pivot " + reply.rpc + " of saga " + progress.saga_id() +
                        " has succeeded after it had refused, and the saga is compensated: reverse its effect by hand, "
                        "and discard this message",
                    ReasonClass::contract);
  }
  void check_size(const google::protobuf::Message& context, const v1::SagaMove& move) const {
    const auto bytes = context.ByteSizeLong();
    if (bytes <= saga.context_limit) return;
    throw Error(Disposition::park,
                "saga " + move.progress().saga_id() + " would have a context of " + std::to_string(bytes) + " bytes" +
                    (move.step().empty() ? " at its start" : " after step " + move.step()) + ", and " +
                    std::to_string(saga.context_limit) + " is the limit: let " + std::string(context.GetTypeName()) +
                    " hold only ids and amounts; leave larger data with the participant that owns it and look it up by "
                    "id (orchestration.context_limit in the contract sets the limit)",
                ReasonClass::contract);
  }
};

Orchestrator::Orchestrator() : conduct_(std::make_unique<Conduct>()) {}
Orchestrator::~Orchestrator() = default;

const Orchestrator::Conduct& Orchestrator::conduct() const {
  std::call_once(conduct_->read, [this] {
    conduct_->saga = *contract::read_participant(contract()).model.participants.front().orchestration;
    conduct_->plan = orchestrator::plan_of(conduct_->saga);
  });
  return *conduct_;
}

void Orchestrator::copy_reply(const google::protobuf::Message& reply, google::protobuf::Message& context) const {
  detail::copy_with_member(reply, context, [&](const FieldDescriptor& field, const FieldDescriptor&) {
    const auto& source = field.containing_type() == reply.GetDescriptor() ? reply : detail::unwrapped(reply);
    return !is_set(source, field);
  });
}

std::unique_ptr<google::protobuf::Message> Orchestrator::handle(int step_index,
                                                                const google::protobuf::Message& trigger,
                                                                const Aggregate& aggregate, Step& step) {
  const auto& saga = static_cast<const SagaInstance&>(aggregate);
  const auto& own = conduct();
  auto says = new_says();
  const std::string rpc(contract().method(step_index)->name());
  const auto heard = own.heard(rpc, trigger);
  auto progress = saga.progress();
  const bool begins = heard.cause == v1::SagaMove::STARTED;
  if (begins && progress.saga_id().empty()) progress.set_saga_id(step.saga_id());
  const auto now = std::chrono::time_point_cast<TimePoint::duration>(step.now());
  own.check_known(progress);
  if (progress.saga_id() == step.saga_id()) own.check_consistent(progress, heard);
  auto next =
      progress.saga_id() == step.saga_id() ? orchestrator::advance(own.plan, progress, heard, now) : std::nullopt;
  if (!next) {
    static_cast<void>(step.already_recorded());
    return says;
  }
  if (heard.cause == v1::SagaMove::PERSON && heard.rpc.empty())
    next->move.mutable_progress()->set_reason(runtime_of(step).step_runner().cancel_reason(trigger, rpc == own.saga.cancel ? contract::default_cancel_reason : ""));
  const std::unique_ptr<google::protobuf::Message> context(saga.remembered().New());
  context->CopyFrom(saga.remembered());
  if (begins) begin_with(trigger, *context);
  // The runtime replies for a compensation that has nothing to undo, with values that no step has set.
  const bool may_be_empty = heard.cause == v1::SagaMove::UNDONE && !saga.has_replied(next->move.step());
  if (own.saga.find_step(rpc) != nullptr && !may_be_empty) fold_of(step_index, trigger, *context);
  own.check_size(*context, next->move);
  for (const auto& command : next->commands) {
    auto message = command_of(contract().FindMethodByName(command.rpc)->index(), *context);
    set_command_key(*message, orchestrator::command_key(step.saga_id(), command));
    field_for(*says, std::string(message->GetTypeName())).CopyFrom(*message);
  }
  auto& event = field_for(*says, own.event_for(next->move));
  field_for(event, std::string(v1::SagaMove::descriptor()->full_name())).CopyFrom(next->move);
  field_for(event, own.saga.context).CopyFrom(*context);
  detail::copy_by_name(next->move.progress(), event, [](const FieldDescriptor& source, const FieldDescriptor& target) {
    return source.name() != "reason" || !detail::same_type(source, target);
  });
  if (next->look_at)
    step.deadline(contract::time_out_step, std::max(std::chrono::ceil<std::chrono::milliseconds>(*next->look_at - now),
                                                    std::chrono::milliseconds(0)));
  return says;
}

}  // namespace quadrille
