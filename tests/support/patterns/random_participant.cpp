#include "support/patterns/random_participant.hpp"

#include "contract/fingerprint.hpp"
#include "quadrille/orchestrator.hpp"
#include "runtime/steps/part.hpp"
#include "support/patterns/ledger.hpp"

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
  const pb::Message* prototype(const pb::Descriptor* type) const { return factory_.GetPrototype(type); }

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
    using detail::Signature;
    const auto* undone_type = event_undone_by(declared_.steps.at(index));
    auto& runner = runtime_of(step).step_runner();
    bool is_first = true;  // a compensation is called for each event that it undoes, and writes one row for all
    const auto code = [&](Signature signature, const pb::Message* undone) -> runtime::MessagePtr {
      if (signature != (undone_type == nullptr ? Signature::trigger : Signature::undone_and_trigger)) {
        runner.note_no_code();
        return nullptr;
      }
      return run(index, input, undone, std::exchange(is_first, false), step);
    };
    return runner.run({prototype(contract().method(index)->output_type()), undone_type}, input, step, {code});
  }

 private:
  struct NoState final : Aggregate {
    void apply(const pb::Message&) override {}
  };

  /// The success of the step that this one compensates, or null.
  const pb::Message* event_undone_by(const contract::Step& compensation) const {
    const auto undone = std::ranges::find(declared_.steps, compensation.name, &contract::Step::compensated_by);
    if (undone == declared_.steps.end() || undone->emits().empty()) return nullptr;
    return prototype(contract().FindMethodByName(undone->name)->output_type()->field(0)->message_type());
  }

  runtime::MessagePtr run(int index, const pb::Message& input, const pb::Message* undone, bool writes,
                          Step& step) const {
    const auto& rpc = declared_.steps.at(index);
    const auto& type = *contract().method(index)->output_type();
    auto outcome = create(&type);
    const auto& trigger = first_event(input);
    const bool is_timer = rpc.start == contract::Start::timer;
    const auto id = is_timer ? step.key() : runtime::string_field(trigger, "id");
    const auto path = (is_timer ? id : runtime::string_field(trigger, "path")) + "/" + rpc.full_name() +
                      std::to_string(step.round().number);
    const auto dice = std::hash<std::string>()(effects_ != nullptr ? path
                                               : index % 2 == 0    ? step.saga_id() + path
                                                                   : step.saga_id() + rpc.full_name());
    // The timers of several items have one path.
    const bool has_effects = effects_ != nullptr && rpc.name != "Watch";
    const bool writes_first = dice / 11 % 3 == 0;  // its transaction is then open during its calls
    if (has_effects && writes && writes_first) effects_->write(step, path);
    if (!rpc.holds.empty() && !step.hold("stock", 1)) throw std::logic_error("out of stock");
    if (!rpc.releases.empty()) rpc.kind == v1::COMPENSATION ? step.release("stock") : step.settle("stock");
    const bool may_fail = type.oneof_decl_count() > 0;
    bool fails = may_fail && (rpc.bound ? step.round().last : dice % (rpc.name == "Try" ? 2 : 5) == 0);
    if (has_effects) {
      if (undone != nullptr) reverse(step, runtime::string_field(*undone, "path"));
      if (!fails && (rpc.kind == v1::COMPENSATABLE || rpc.kind == v1::PIVOT))
        fails = !charge(step, (may_fail ? "charge or decline " : "charge ") + path);
      if (rpc.kind == v1::OBSERVER || (rpc.kind != v1::COMPENSATION && dice / 7 % 2 == 0)) mail(step, "mail " + path);
      if (fails) step.needs_no_reversal();  // of the mail
      if (writes && !writes_first) effects_->write(step, path);
    }
    identify(*outcome->GetReflection()->MutableMessage(outcome.get(), type.field(fails ? 1 : 0)), id, path);
    for (auto items = rpc.fan_out().empty() ? 0 : dice % 4; items > 0; --items)
      identify(*outcome->GetReflection()->AddMessage(outcome.get(), type.field(1)), id,
               path + "#" + std::to_string(items));
    return outcome;
  }

  static const pb::Message& first_event(const pb::Message& input) {
    std::vector<const pb::FieldDescriptor*> fields;
    input.GetReflection()->ListFields(input, &fields);
    const bool is_bundle = !fields.empty() && fields.front()->message_type() != nullptr;
    return is_bundle ? input.GetReflection()->GetMessage(input, fields.front()) : input;
  }

  // The plain recipe, with no regard for rounds, items, races or repetitions.
  bool charge(Step& step, const std::string& request) const {
    return step.call(request, [&](const std::string& key) { return effects_->provider.charge(key, request, 1); },
                     {.keeps_keys = std::chrono::hours(6)});
  }
  void mail(Step& step, const std::string& request) const {
    step.call(request, [&](const std::string& key) { effects_->provider.send(key, request); },
              {.keeps_keys = std::chrono::hours(6)});
  }
  void reverse(Step& step, const std::string& path) const {
    step.call("reverse " + path,
              [&](const std::string& key) {
                const bool may_have_failed = entry_of(effects_->provider, "charge or decline " + path).has_value();
                reverse_charge(effects_->provider, key, (may_have_failed ? "charge or decline " : "charge ") + path);
              },
              {.keeps_keys = std::chrono::hours(6)});
  }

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
