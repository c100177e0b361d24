#include "orchestrator_class.hpp"

#include "contract/cpp_names.hpp"
#include "contract/declared.hpp"
#include "contract/fingerprint.hpp"
#include "contract/saga_data.hpp"
#include "contract/short_form.hpp"
#include "cpp_text.hpp"

namespace quadrille {
namespace {

/// The function that rejects a class which derives from `name` and leaves a data hazard in place.
std::string data_checks(const google::protobuf::ServiceDescriptor& service, const contract::Orchestration& saga,
                        const std::string& name) {
  std::string text = "\n  template <class Service>\n  static constexpr void RequireStepsOf() {\n";
  for (const auto& hazard : contract::data_hazards(service, saga)) {
    text += "    static_assert(!requires {\n      typename Service::Context;\n";
    for (const auto& function : hazard.functions)
      text += "      requires std::is_same_v<decltype(&Service::" + function + "), decltype(&" + name +
              "::" + function + ")>;\n";
    text += "    }, " + fault_literal(hazard.fault) + ");\n";
  }
  return text + "  }\n";
}

}  // namespace

void write_orchestrator(google::protobuf::io::Printer& out, const google::protobuf::ServiceDescriptor& service,
                        const contract::Participant& participant, const contract::Orchestration& saga,
                        const std::string& name) {
  const auto& pool = *service.file()->pool();
  const auto type = [&](const std::string& message) { return cpp_type(*pool.FindMessageTypeByName(message)); };
  const auto context = type(saga.context);
  const auto& start = *service.FindMethodByName(saga.start);
  const bool short_code = contract::participant_option(service).short_code();
  const auto& context_type = *pool.FindMessageTypeByName(saga.context);
  out.Print(
      "/// The saga that participant \"$participant$\" orchestrates. Implement pure functions that build each command "
      "and\n"
      "/// fold each reply into the context. The framework handles ordering, retries and compensation.\n"
      "class $name$ : public ::quadrille::Orchestrator$routes$ {\n"
      " public:\n"
      "  using Context = $context$;\n"
      "  using Folded = ::quadrille::SagaOf<Context>;\n\n"
      "  virtual Context begin(const $start$& command) const $begin$\n",
      "routes", short_code ? ", public ::quadrille::Routes" : "", "begin",
      short_code ? "{ return ::quadrille::from<Context>(command); }" : "= 0;", "participant", participant.name, "name",
      name, "context", context, "start", cpp_type(*start.input_type()));
  for (const auto& step : saga.steps) {
    const bool can_copy = contract::uncopied_field(context_type, *pool.FindMessageTypeByName(step.command)) == nullptr;
    out.Print(
        "\n  virtual $command$ command_$name$(const Context& context) const $build$\n"
        "  virtual void fold_$name$(const $reply$& reply, Context& context) const $body$\n",
        "command", type(step.command), "name", contract::snake_case(step.name), "reply", type(step.reply), "body",
        short_code ? "{ copy_reply(reply, context); }" : "{ static_cast<void>(reply), static_cast<void>(context); }",
        "build", can_copy ? "{ return ::quadrille::from<" + type(step.command) + ">(context); }" : "= 0;");
  }
  out.PrintRaw(data_checks(service, saga, name));
  if (short_code) write_program_members(out, service, participant);
  out.Print(
      "\n  const ::google::protobuf::ServiceDescriptor& contract() const final {\n"
      "    return *$says$::descriptor()->file()->FindServiceByName(\"$name$\");\n"
      "  }\n"
      "  std::string_view fingerprint() const final { return \"$fingerprint$\"; }\n"
      "  std::unique_ptr<::quadrille::Aggregate> new_aggregate() const final { return std::make_unique<Folded>(); }\n\n"
      " protected:\n"
      "  std::unique_ptr<::google::protobuf::Message> new_says() const final { return std::make_unique<$says$>(); }\n"
      "  void begin_with(const ::google::protobuf::Message& command, ::google::protobuf::Message& context) const final "
      "{\n"
      "    static_cast<Context&>(context) = begin(static_cast<const $start$&>(command));\n"
      "  }\n"
      "  std::unique_ptr<::google::protobuf::Message> command_of(int rpc, const ::google::protobuf::Message& context) "
      "const final {\n"
      "    const auto& known = static_cast<const Context&>(context);\n"
      "    switch (rpc) {\n",
      "says", type(saga.says), "name", service.name(), "fingerprint", contract::fingerprint(service), "start",
      cpp_type(*start.input_type()));
  for (const auto& step : saga.steps)
    out.Print("      case $index$:\n        return ::quadrille::boxed(command_$name$(known));\n", "index",
              std::to_string(service.FindMethodByName(step.name)->index()), "name", contract::snake_case(step.name));
  out.Print(
      "      default:\n"
      "        throw ::quadrille::Error(::quadrille::Disposition::stop, \"no command of that index\");\n"
      "    }\n"
      "  }\n"
      "  void fold_of(int rpc, const ::google::protobuf::Message& reply, ::google::protobuf::Message& context) const "
      "final {\n"
      "    auto& known = static_cast<Context&>(context);\n"
      "    switch (rpc) {\n");
  for (const auto& step : saga.steps)
    out.Print("      case $index$:\n        return fold_$name$(static_cast<const $reply$&>(reply), known);\n", "index",
              std::to_string(service.FindMethodByName(step.name)->index()), "name", contract::snake_case(step.name),
              "reply", type(step.reply));
  out.Print(
      "      default:\n"
      "        throw ::quadrille::Error(::quadrille::Disposition::stop, \"no reply of that index\");\n"
      "    }\n"
      "  }\n"
      "};\n\n");
}

}  // namespace quadrille
