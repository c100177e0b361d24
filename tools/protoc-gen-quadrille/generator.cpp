#include "generator.hpp"

#include "contract/completion.hpp"
#include "contract/cpp_names.hpp"
#include "contract/declared.hpp"
#include "contract/fingerprint.hpp"
#include "contract/model.hpp"
#include "contract/short_form.hpp"
#include "cpp_name_check.hpp"
#include "cpp_text.hpp"
#include "step_function.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/printer.h>

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <sstream>

namespace quadrille {
namespace {

using google::protobuf::FileDescriptor;
using google::protobuf::ServiceDescriptor;
using google::protobuf::io::Printer;

/// The C++ types of the events a participant records, each once, and then of those it no longer says: they are stored.
std::vector<std::string> recorded_events(const contract::Participant& participant, const FileDescriptor& file) {
  std::vector<std::string> types;
  std::set<std::string> seen;
  const auto add = [&](const std::string& event) {
    if (seen.insert(event).second) types.push_back(cpp_type(*file.pool()->FindMessageTypeByName(event)));
  };
  for (const auto& step : participant.steps)
    for (const auto& event : step.emits()) add(event);
  std::vector<const FileDescriptor*> files{&file};
  for (int i = 0; i < file.dependency_count(); ++i) files.push_back(file.dependency(i));
  for (const auto& [name, event] : contract::read(files).model.events)
    if (event.deprecated && event.context == participant.name && event.aggregate == participant.aggregate) add(name);
  return types;
}

/// What the checker understands and the runtime does not do yet: refused, so that nobody relies on it.
std::string beyond_the_runtime(const contract::Model& model) {
  for (const auto& participant : model.participants) {
    if (participant.external) continue;
    for (const auto& step : participant.steps) {
      for (const auto& emitted : step.emits())
        if (const auto* event = model.find_event(emitted); !event->subject.empty())
          return event->location.file + ":" + std::to_string(event->location.line) + ": event " + event->short_name +
                 " has a subject of its own, on which the runtime does not publish\n  repair: use publish_to; subject "
                 "is for participants with external: true";
    }
  }
  return {};
}

void write_dispatch(Printer& out, const ServiceDescriptor& service) {
  out.Print(
      "\n  std::unique_ptr<::google::protobuf::Message> handle(int step_index, const ::google::protobuf::Message& "
      "trigger,\n"
      "                                                      const ::quadrille::Aggregate& aggregate, "
      "::quadrille::Step& step) final {\n"
      "    const State& state = static_cast<const Folded&>(aggregate).state();\n"
      "    switch (step_index) {\n");
  for (int i = 0; i < service.method_count(); ++i)
    out.Print(
        "      case $index$:\n"
        "        return ::quadrille::boxed(this->$name$(static_cast<const $trigger$&>(trigger), state, "
        "step)$outcome$);\n",
        "outcome", returns_result(*service.method(i)) ? ".outcome()" : "", "index", std::to_string(i), "name",
        contract::step_function(std::string(service.method(i)->name())), "trigger",
        cpp_type(*service.method(i)->input_type()));
  out.Print(
      "      default:\n"
      "        throw ::quadrille::Error(::quadrille::Disposition::stop, \"no step of that index\");\n"
      "    }\n"
      "  }\n");
}

void write_class(Printer& out, const ServiceDescriptor& service, const contract::Model& model,
                 const contract::Participant& participant) {
  const auto events = join(recorded_events(participant, *service.file()), ", ");
  const bool short_code = contract::participant_option(service).short_code();
  out.Print(
      "/// The steps of participant \"$participant$\". State is folded from the events it records: it needs one\n"
      "/// `void apply(const Event&)` for each of them. A step returns its outcome, and the framework records its "
      "events.\n"
      "template <class $state$>\n"
      "class $name$ : public ::quadrille::Participant$routes$ {\n"
      " public:\n$aliases$"
      "  using Folded = ::quadrille::AggregateOf<State$events$>;\n",
      "participant", participant.name, "name", contract::long_name(service), "events",
      events.empty() ? "" : ", " + events, "state",
      short_code ? "StateType = ::quadrille::EventHistory<" + events + ">" : "State", "routes",
      short_code ? ", public ::quadrille::Routes" : "", "aliases",
      short_code ? "  using State = StateType;\n  using Step = ::quadrille::Step;\n" : "");
  for (int i = 0; i < service.method_count(); ++i) write_step(out, *service.method(i), model, participant);
  out.Print("\n  class WithRules;\n");
  if (short_code) write_program_members(out, service, participant);
  out.Print(
      "\n  const ::google::protobuf::ServiceDescriptor& contract() const final {\n"
      "    $lookup$\n"
      "  }\n"
      "  std::string_view fingerprint() const final { return \"$fingerprint$\"; }\n"
      "  std::unique_ptr<::quadrille::Aggregate> new_aggregate() const final { return std::make_unique<Folded>(); }\n",
      "lookup", service_lookup(service), "fingerprint", contract::fingerprint(service));
  write_dispatch(out, service);
  out.Print("};\n\n");
  write_class_with_rules(out, service, model, participant);
}

/// A conductor's class: of each step the command, and what is remembered of its reply.
void write_saga(Printer& out, const ServiceDescriptor& service, const contract::Participant& participant) {
  const auto& saga = *participant.orchestration;
  const auto& pool = *service.file()->pool();
  const auto type = [&](const std::string& name) { return cpp_type(*pool.FindMessageTypeByName(name)); };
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
      contract::long_name(service), "context", context, "start", cpp_type(*start.input_type()));
  for (const auto& step : saga.steps) {
    const bool can_copy = contract::uncopied_field(context_type, *pool.FindMessageTypeByName(step.command)) == nullptr;
    out.Print(
        "\n  virtual $command$ command_$name$(const Context& context) const $build$\n"
        "  virtual void fold_$name$(const $reply$& reply, Context& context) const $body$\n",
        "command", type(step.command), "name", contract::snake_case(step.name), "reply", type(step.reply), "body",
        short_code ? "{ ::quadrille::copy_fields(reply, context); }"
                   : "{ static_cast<void>(reply), static_cast<void>(context); }",
        "build", can_copy ? "{ return ::quadrille::from<" + type(step.command) + ">(context); }" : "= 0;");
  }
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

}  // namespace

std::string fault_text(const std::vector<contract::Fault>& faults) {
  std::ostringstream text;
  for (const auto& fault : faults) {
    text << "\n" << fault.location.file;
    if (fault.location.line > 0) text << ":" << fault.location.line << ":" << fault.location.column;
    text << ": " << fault.what << "\n  repair: " << fault.repair;
  }
  return text.str();
}

bool StepsGenerator::Generate(const FileDescriptor* source, const std::string& parameter,
                              google::protobuf::compiler::GeneratorContext* context, std::string* error) const {
  const contract::Completion complete({source});
  const auto* file = complete.files().front();
  const std::string base = std::string(file->name()).substr(0, file->name().rfind(".proto"));
  if (parameter == "complete") {
    const std::unique_ptr<google::protobuf::io::ZeroCopyOutputStream> output(
        context->Open(base + ".complete/" + std::string(file->name())));
    Printer(output.get(), '$').PrintRaw(contract::completed_text(*source));
    return true;
  }
  const auto reading = contract::read(complete.files());
  if (!reading.faults.empty()) {
    *error = fault_text(reading.faults);
    return false;
  }
  // An events file needs only the classes that protoc generates.
  if (reading.model.participants.empty() && !contract::is_short_form(*file)) return true;
  if (const auto complaint = beyond_the_runtime(reading.model); !complaint.empty()) {
    *error = complaint;
    return false;
  }
  if (const auto faults = invalid_cpp_names(*file); !faults.empty()) {
    *error = fault_text(faults);
    return false;
  }
  if (!contract::can_be_included(file->name())) {
    *error = contract::cpp_literal(file->name()) + ": C++ cannot include a file of that name; rename it";
    return false;
  }
  const std::unique_ptr<google::protobuf::io::ZeroCopyOutputStream> output(context->Open(base + ".quadrille.hpp"));
  Printer out(output.get(), '$');
  const bool conducts = std::ranges::any_of(
      reading.model.participants, [](const auto& participant) { return participant.orchestration.has_value(); });
  out.Print(
      "// Generated by protoc-gen-quadrille from $file$; do not edit.\n#pragma once\n\n"
      "#include <memory>\n#include <string_view>\n\n#include \"$base$.pb.h\"\n#include "
      "\"quadrille/generated.hpp\"\n#include \"quadrille/participant.hpp\"\n",
      "file", file->name(), "base", base);
  if (conducts) out.Print("#include \"quadrille/from.hpp\"\n#include \"quadrille/orchestrator.hpp\"\n");
  if (file->service_count() > 0 && contract::participant_option(*file->service(0)).short_code())
    for (const char* header : {"from", "history", "result", "routes", "run"})
      out.Print("#include \"quadrille/$header$.hpp\"\n", "header", header);
  out.Print("\n");
  const auto scope = contract::cpp_scope(std::string(file->package()));
  if (!scope.empty()) out.Print("namespace $namespace$ {\n\n", "namespace", scope);
  for (int i = 0; i < file->service_count(); ++i)
    for (const auto& participant : reading.model.participants) {
      if (participant.service != file->service(i)->full_name()) continue;
      if (participant.orchestration)
        write_saga(out, *file->service(i), participant);
      else
        write_class(out, *file->service(i), reading.model, participant);
    }
  if (!scope.empty()) out.Print("}  // namespace $namespace$\n", "namespace", scope);
  return true;
}

}  // namespace quadrille
