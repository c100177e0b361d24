#include "support/patterns/random_participant.hpp"

#include "contract/fingerprint.hpp"
#include "quadrille/orchestrator.hpp"
#include "runtime/steps/part.hpp"
#include "runtime/steps/step_runner.hpp"

namespace patterns {
namespace {

using namespace quadrille;
namespace pb = google::protobuf;

template <class Base>
class OfContract : public Base {
 public:
  OfContract(const pb::ServiceDescriptor& service, pb::MessageFactory& factory)
      : service_(service), factory_(factory), fingerprint_(contract::fingerprint(service)) {}
  const pb::ServiceDescriptor& contract() const override { return service_; }
  std::string_view fingerprint() const override { return fingerprint_; }

 protected:
  runtime::MessagePtr create(const pb::Descriptor* type) const {
    return runtime::MessagePtr(factory_.GetPrototype(type)->New());
  }

 private:
  const pb::ServiceDescriptor& service_;
  pb::MessageFactory& factory_;
  const std::string fingerprint_;
};

class RandomOrchestrator final : public OfContract<Orchestrator> {
 public:
  using OfContract::OfContract;
  std::unique_ptr<Aggregate> new_aggregate() const override {
    return std::make_unique<SagaInstance>(create(contract().file()->pool()->FindMessageTypeByName("random.Context")));
  }

 private:
  runtime::MessagePtr new_says() const override { return create(contract().method(0)->output_type()); }
  void begin_with(const pb::Message& command, pb::Message& context) const override {
    context.GetReflection()->SetString(&context, context.GetDescriptor()->field(0),
                                       runtime::string_field(command, "id"));
  }
  runtime::MessagePtr command_of(int rpc, const pb::Message& context) const override {
    auto command = create(contract().method(rpc)->input_type());
    const auto id = runtime::string_field(context, "id");
    identify(*command, id, id);
    return command;
  }
  void fold_of(int, const pb::Message&, pb::Message&) const override {}
};

class RandomParticipant final : public OfContract<Participant> {
 public:
  RandomParticipant(const pb::ServiceDescriptor& service, const contract::Participant& declared,
                    pb::MessageFactory& factory, const Effects* effects)
      : OfContract(service, factory), declared_(declared), effects_(effects) {}

  std::unique_ptr<Aggregate> new_aggregate() const override { return std::make_unique<NoState>(); }

  runtime::MessagePtr handle(int index, const pb::Message& input, const Aggregate&, Step& step) override {
    const auto& rpc = declared_.steps.at(index);
    const auto& type = *contract().method(index)->output_type();
    auto outcome = create(&type);
    const auto& trigger = first_event(input);
    const bool is_timer = rpc.start == contract::Start::timer;
    const auto id = is_timer ? step.key() : runtime::string_field(trigger, "id");
    // StepRunner::run() asks the same before it calls a step.
    if (auto& admission = runtime::admission_of(step);
        admission.verdict() == runtime::StepAdmission::Verdict::forbidden || admission.is_out_of_turn()) {
      static_cast<void>(step.already_recorded());
      return outcome;
    }
    const auto path = (is_timer ? id : runtime::string_field(trigger, "path")) + "/" + rpc.full_name() +
                      std::to_string(step.round().number);
    const auto dice = std::hash<std::string>()(effects_ != nullptr ? path
                                               : index % 2 == 0    ? step.idempotency_key()
                                                                   : step.saga_id() + rpc.full_name());
    // The timers of several items have one path.
    const bool has_effects = effects_ != nullptr && rpc.name != "Watch";
    const bool writes_first = dice / 11 % 3 == 0;  // its transaction is then open during its calls
    if (has_effects && writes_first) effects_->write(step, path);
    if (!rpc.holds.empty() && !step.hold("stock", 1)) throw std::logic_error("out of stock");
    if (!rpc.releases.empty()) rpc.kind == v1::COMPENSATION ? step.release("stock") : step.settle("stock");
    const bool may_fail = type.oneof_decl_count() > 0;
    bool fails = may_fail && (rpc.bound ? step.round().last : dice % (rpc.name == "Try" ? 2 : 5) == 0);
    if (has_effects) {
      reverse_calls(rpc, step);
      if (!fails && (rpc.kind == v1::COMPENSATABLE || rpc.kind == v1::PIVOT))
        fails = !charge(step, (may_fail ? "charge or decline " : "charge ") + path);
      if (rpc.kind == v1::OBSERVER || (rpc.kind != v1::COMPENSATION && dice / 7 % 2 == 0)) mail(step, "mail " + path);
      if (!writes_first) effects_->write(step, path);
    }
    identify(*outcome->GetReflection()->MutableMessage(outcome.get(), type.field(fails ? 1 : 0)), id, path);
    for (auto items = rpc.fan_out().empty() ? 0 : dice % 4; items > 0; --items)
      identify(*outcome->GetReflection()->AddMessage(outcome.get(), type.field(1)), id,
               path + "#" + std::to_string(items));
    return outcome;
  }

 private:
  struct NoState final : Aggregate {
    void apply(const pb::Message&) override {}
  };

  static const pb::Message& first_event(const pb::Message& input) {
    std::vector<const pb::FieldDescriptor*> fields;
    input.GetReflection()->ListFields(input, &fields);
    const bool is_bundle = !fields.empty() && fields.front()->message_type() != nullptr;
    return is_bundle ? input.GetReflection()->GetMessage(input, fields.front()) : input;
  }

  // The plain recipe, with no regard for rounds, items, races or repetitions.
  bool charge(Step& step, const std::string& request) const {
    return step.outside(request,
                        [&](const std::string& key) { return effects_->provider.charge(at_account(key), request, 1); });
  }
  void mail(Step& step, const std::string& request) const {
    static_cast<void>(step.outside(request, [&](const std::string& key) {
      effects_->provider.send(at_account(key), request);
      return true;
    }));
  }
  void reverse_calls(const contract::Step& rpc, Step& step) const {
    for (const auto& undone : declared_.steps) {
      if (undone.compensated_by != rpc.name) continue;
      for (const auto& call : step.calls(undone.name))
        if (call.request.starts_with("charge"))
          static_cast<void>(step.outside("reverse " + call.key, [&](const std::string& key) {
            effects_->provider.reverse(at_account(key), at_account(call.key));
            return true;
          }));
    }
  }
  /// Participants have steps of the same name, so each has its own account at the provider.
  std::string at_account(const std::string& key) const { return key + "@" + declared_.name; }

  const contract::Participant& declared_;
  const Effects* effects_;
};

}  // namespace

void identify(pb::Message& message, const std::string& id, const std::string& path) {
  const auto& type = *message.GetDescriptor();
  if (type.field_count() == 0) return;
  message.GetReflection()->SetString(&message, type.field(0), id);
  message.GetReflection()->SetString(&message, type.field(1), "all");
  message.GetReflection()->SetString(&message, type.field(2), path);
}

std::unique_ptr<Participant> random_participant(const pb::DescriptorPool& pool, const contract::Participant& declared,
                                                pb::MessageFactory& factory, const Effects* effects) {
  const auto& service = *pool.FindServiceByName(declared.service);
  if (declared.orchestration) return std::make_unique<RandomOrchestrator>(service, factory);
  return std::make_unique<RandomParticipant>(service, declared, factory, effects);
}

}  // namespace patterns
