#pragma once

#include "checker/load.hpp"
#include "contract/fingerprint.hpp"
#include "quadrille/orchestrator.hpp"
#include "runtime/runner/step_runner.hpp"

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>

#include <functional>

/// Programs without generated code, so that a test can run a contract that it has written as a text.
namespace patterns {

/// The types of a contract of one file. The framework's own messages among them are the linked ones, as in a program.
class PlainTypes {
 public:
  explicit PlainTypes(const quadrille::checker::Contracts& contracts) {
    const auto& first = contracts.reading().model.participants.at(0);
    google::protobuf::FileDescriptorProto file;
    contracts.pool().FindServiceByName(first.service)->file()->CopyTo(&file);
    pool_.BuildFile(file);
    factory_.SetDelegateToGeneratedFactory(true);
  }

  [[nodiscard]] const google::protobuf::ServiceDescriptor& service(const std::string& name) const {
    return *pool_.FindServiceByName(name);
  }

  /// Null if the contract has no such message.
  [[nodiscard]] std::unique_ptr<google::protobuf::Message> new_message(const std::string& name) {
    const auto* type = pool_.FindMessageTypeByName(name);
    if (type == nullptr) return nullptr;
    return std::unique_ptr<google::protobuf::Message>(factory_.GetPrototype(type)->New());
  }

  /// The same with "1" in each text, which is then both the key and any reference.
  [[nodiscard]] std::unique_ptr<google::protobuf::Message> filled_message(const std::string& name) {
    auto message = new_message(name);
    if (message) fill(*message);
    return message;
  }

  static void fill(google::protobuf::Message& message) {
    const auto& type = *message.GetDescriptor();
    for (int i = 0; i < type.field_count(); ++i)
      if (type.field(i)->type() == google::protobuf::FieldDescriptor::TYPE_STRING && !type.field(i)->is_repeated())
        message.GetReflection()->SetString(&message, type.field(i), "1");
  }

 private:
  google::protobuf::DescriptorPool pool_{google::protobuf::DescriptorPool::generated_pool()};
  google::protobuf::DynamicMessageFactory factory_;
};

/// Stands for a class of steps::Name.
class PlainSteps final : public quadrille::Participant {
  using Message = google::protobuf::Message;

 public:
  /// Returns the field of the group that the step sets. A repeated field gets one item.
  using Chooser = std::function<std::string(const quadrille::contract::Step&, const quadrille::contract::OutcomeGroup&,
                                            quadrille::Step&)>;

  PlainSteps(PlainTypes& types, const quadrille::contract::Participant& declared, Chooser choose)
      : types_(types),
        declared_(declared),
        service_(types.service(declared.service)),
        choose_(std::move(choose)),
        fingerprint_(quadrille::contract::fingerprint(service_)) {}

  [[nodiscard]] const google::protobuf::ServiceDescriptor& contract() const override { return service_; }
  [[nodiscard]] std::string_view fingerprint() const override { return fingerprint_; }
  [[nodiscard]] std::unique_ptr<quadrille::Aggregate> new_aggregate() const override {
    return std::make_unique<Stateless>();
  }

  [[nodiscard]] std::unique_ptr<Message> handle(int index, const Message& trigger,
                                                const quadrille::Aggregate& /*aggregate*/,
                                                quadrille::Step& step) override {
    const auto& declared = declared_.steps.at(static_cast<std::size_t>(index));
    const auto prototype = types_.new_message(declared.output);
    quadrille::detail::StepCode code;
    if (!declared.passes_on) code.call = [&](auto&&...) { return outcome_of(declared, step); };
    return runtime_of(step).step_runner().run({.outcome = prototype.get()}, trigger, step, code);
  }

 private:
  struct Stateless final : quadrille::Aggregate {
    void apply(const Message& /*event*/) override {}
  };

  [[nodiscard]] std::unique_ptr<Message> outcome_of(const quadrille::contract::Step& declared,
                                                    quadrille::Step& step) const {
    auto outcome = types_.filled_message(declared.output);
    const auto& reflection = *outcome->GetReflection();
    for (const auto& group : declared.outcomes) {
      const auto* field = outcome->GetDescriptor()->FindFieldByName(choose_(declared, group, step));
      if (field == nullptr) continue;
      PlainTypes::fill(field->is_repeated() ? *reflection.AddMessage(outcome.get(), field)
                                            : *reflection.MutableMessage(outcome.get(), field));
    }
    return outcome;
  }

  PlainTypes& types_;
  const quadrille::contract::Participant& declared_;
  const google::protobuf::ServiceDescriptor& service_;
  const Chooser choose_;
  const std::string fingerprint_;
};

/// The same for an orchestrator, whose commands have only their keys.
class PlainOrchestrator final : public quadrille::Orchestrator {
  using Message = google::protobuf::Message;

 public:
  PlainOrchestrator(PlainTypes& types, const std::string& service, quadrille::contract::Orchestration saga)
      : types_(types),
        saga_(std::move(saga)),
        service_(types.service(service)),
        fingerprint_(quadrille::contract::fingerprint(service_)) {}

  [[nodiscard]] const google::protobuf::ServiceDescriptor& contract() const override { return service_; }
  [[nodiscard]] std::string_view fingerprint() const override { return fingerprint_; }
  [[nodiscard]] std::unique_ptr<quadrille::Aggregate> new_aggregate() const override {
    return std::make_unique<quadrille::SagaInstance>(types_.new_message(saga_.context));
  }

 private:
  [[nodiscard]] std::unique_ptr<Message> new_says() const override { return types_.new_message(saga_.says); }
  void begin_with(const Message& /*command*/, Message& /*context*/) const override {}
  [[nodiscard]] std::unique_ptr<Message> command_of(int rpc, const Message& /*context*/) const override {
    return types_.new_message(std::string(service_.method(rpc)->input_type()->full_name()));
  }
  void fold_of(int /*rpc*/, const Message& /*reply*/, Message& /*context*/) const override {}

  PlainTypes& types_;
  const quadrille::contract::Orchestration saga_;
  const google::protobuf::ServiceDescriptor& service_;
  const std::string fingerprint_;
};

}  // namespace patterns
