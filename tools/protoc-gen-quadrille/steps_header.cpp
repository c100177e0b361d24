#include "steps_header.hpp"

#include "checker/unsound.hpp"
#include "contract/cpp_names.hpp"
#include "contract/declared.hpp"
#include "contract/fingerprint.hpp"
#include "contract/identity.hpp"
#include "contract/later_results.hpp"
#include "contract/short_form.hpp"
#include "cpp_text.hpp"
#include "field_lists.hpp"
#include "orchestrator_class.hpp"
#include "step_types.hpp"

#include <algorithm>
#include <cctype>
#include <set>

namespace quadrille {
namespace {

class ClassWriter {
 public:
  ClassWriter(google::protobuf::io::Printer& out, const google::protobuf::ServiceDescriptor& service,
              const google::protobuf::FileDescriptor& source, const contract::Model& model,
              const contract::Participant& participant)
      : out_(out), service_(service), source_(source), model_(model), participant_(participant) {
    for (const auto& step : participant.steps) {
      steps_.push_back({step, {service, model, participant, step}});
      if (!has_short_code()) steps_.back().types.result.clear();
      hidden_.insert(step.rpc + "Result");
      if (step.may_have_reader()) hidden_.insert({"Meaning", "NoReader", "Reader", "ReadersOf"});
    }
    for (int i = 0; i < service.file()->service_count(); ++i)
      for (const auto* ending : {"", "With"}) hidden_.insert(plain_class_name(*service.file()->service(i)) + ending);
  }

  void write(const std::vector<checker::Finding>& unsound) {
    const auto name = plain_class_name(service_);
    const auto events = type_list(recorded_events(participant_, *service_.file()));
    line("template <class OwnState>");
    line("struct " + name + "With : ::quadrille::detail::StepsBase {");
    for (const auto& finding : unsound)
      if (finding.about.front().starts_with(participant_.name + "."))
        line("  static_assert(sizeof(OwnState) == 0,\t" +
             fault_literal({finding.location, finding.message, finding.hint}) + ");");
    line("  using State = OwnState;");
    line("  using Folded = ::quadrille::AggregateOf<State" + (events.empty() ? "" : ", " + events) + ">;");
    for (const auto& step : steps_) {
      const auto& types = step.types.result;
      line("  using " + step.declared.rpc +
           "Result = " + (types.empty() ? output(step) : "::quadrille::Result<" + type_list(types) + ">") + ";");
    }
    if (has_readers()) {
      line("  using Meaning = ::quadrille::Meaning;");
      line("  using Reader = ::quadrille::Reader;");
    }
    line(" private:");
    for (const auto& step : steps_) {
      if (step.declared.may_have_reader()) declare_reader(step);
      if (!step.declared.passes_on) declare(step);
    }
    line("");
    line(
        "  // The rest is not for your code. It explains mistakes to the compiler, and gives the runtime a table of "
        "the steps.");
    for (const auto& step : steps_) reject_mistakes(step);
    line(" public:");
    line("  using Generated = " + name + "With;");
    write_checks();
    if (has_readers()) write_readers();
    write_table();
    write_contract();
    line("};");
    line("using " + name + " = " + name + "With<::quadrille::EventHistory<" + events + ">>;");
    line("");
  }

 private:
  struct Step {
    const contract::Step& declared;
    StepTypes types;
  };

  /// Otherwise a step returns its outcome message, and a command has no default route.
  [[nodiscard]] bool has_short_code() const { return contract::participant_option(service_).short_code(); }

  /// A long line is broken at the last place that fits. A tab marks a preferred place, and stands for a space.
  void line(std::string text) {
    constexpr std::size_t columns = 120;
    const auto indent = text.substr(0, text.find_first_not_of(' ')) + "    ";
    while (text.size() > columns && !text.starts_with("  //")) {
      auto end = text.rfind('\t', columns);
      if (end == std::string::npos && text.find('"') > columns && (end = text.rfind(", ", columns - 1)) != text.npos)
        ++end;
      if (end == std::string::npos || end <= indent.size()) break;
      line(text.substr(0, end));
      text.replace(0, end + 1, indent);
    }
    std::ranges::replace(text, '\t', ' ');
    out_.PrintRaw(text + "\n");
  }

  /// Without its namespace, where nothing hides the name. The classes of other files could.
  [[nodiscard]] std::string type(const google::protobuf::Descriptor& message) const {
    const auto qualified = cpp_type(message);
    const auto name = qualified.substr(qualified.rfind(':') + 1);
    const bool is_visible = message.file() == service_.file() && contract::is_short_form(source_) &&
                            !hidden_.contains(name) && std::isupper(static_cast<unsigned char>(name.front())) != 0;
    return is_visible ? name : qualified;
  }

  [[nodiscard]] std::string type_list(const MessageTypes& types) const {
    std::vector<std::string> names;
    for (const auto* message : types) names.push_back(type(*message));
    return join(names, ", ");
  }

  [[nodiscard]] std::string trigger(const Step& step) const { return type(*step.types.method.input_type()); }
  [[nodiscard]] std::string output(const Step& step) const { return type(*step.types.method.output_type()); }
  /// The trigger, and the undone event if the step can take one.
  [[nodiscard]] std::string inputs(const Step& step) const {
    return trigger(step) + (step.types.undone == nullptr ? "" : ", " + type(*step.types.undone));
  }
  [[nodiscard]] std::string result(const Step& step) const {
    if (step.declared.emits().empty()) return "void";
    return step.types.result.empty() ? output(step) : step.declared.rpc + "Result";
  }

  /// Of a step that finishes another one: the event for which it waits, and the function that withdraws it.
  [[nodiscard]] std::string pending(const Step& step) const {
    return type(*service_.file()->pool()->FindMessageTypeByName(step.declared.continues.front()));
  }
  [[nodiscard]] static std::string withdraw_function(const Step& step) {
    return "withdraw_" + contract::snake_case(step.declared.finishes);
  }
  [[nodiscard]] static bool can_withdraw(const Step& step) { return !step.declared.finishes.empty(); }
  [[nodiscard]] bool needs_no_code(const Step& step) const {
    const auto* finisher = contract::late_step_of(participant_, step.declared);
    return finisher != nullptr && finisher->late_success != v1::OrWaits::UNDONE;
  }
  [[nodiscard]] bool has_readers() const {
    return std::ranges::any_of(participant_.steps, &contract::Step::may_have_reader);
  }
  [[nodiscard]] std::string has_reader(const Step& step) const {
    return "QUADRILLE_HAS_READER(" + contract::reader_function(step.declared) + ", " + trigger(step) + ")";
  }

  void declare_reader(const Step& step) {
    line("  // Says what a " + trigger(step) + " means, before " + step.declared.rpc + " runs:");
    line("  virtual Meaning " + contract::reader_function(step.declared) + "(const " + trigger(step) +
         "&, Reader& r)\t{ return NoReader(r); }");
  }

  void write_readers() {
    line("  template <class Service>");
    line("  static std::vector<std::string> ReadersOf() {");
    line("    std::vector<std::string> steps;");
    for (const auto& step : steps_)
      if (step.declared.may_have_reader())
        line("    if (" + has_reader(step) + ")\tsteps.emplace_back(\"" + step.declared.name + "\");");
    line("    return steps;");
    line("  }");
  }

  void declare(const Step& step) {
    const auto undoes = step.types.undone == nullptr ? "" : ", and undoes " + type(*step.types.undone);
    line("  // " + step.declared.rpc + " handles " + trigger(step) + undoes +
         (needs_no_code(step) ? ". Without code, it calls the compensation:" : ". Override one of these:"));
    const auto function = [&](const std::string& first, const std::string& last) {
      line("  virtual " + result(step) + " " + step.types.function + "(const " + first + "&, Step& s" +
           (last.empty() ? "" : ", const " + last + "&") + ")\t{ " + (result(step) == "void" ? "" : "return ") +
           "NoCode(s); }");
    };
    if (step.types.undone != nullptr) {
      function(type(*step.types.undone), "");
      function(type(*step.types.undone), trigger(step));
    }
    function(trigger(step), "");
    function(trigger(step), "State");
    if (!can_withdraw(step)) return;
    line("  // Called when a compensation, a timeout or a cancellation ends the wait of " + step.declared.finishes +
         ":");
    line("  virtual void " + withdraw_function(step) + "(const " + pending(step) + "&, Step& s) { NoCode(s); }");
  }

  /// Other steps have decided how the saga ends, so this one cannot refuse, and nothing undoes it.
  [[nodiscard]] bool only_records_the_end(const contract::Step& step) const {
    const auto* event = model_.find_event(step.output);
    if (event == nullptr || step.triggers.empty()) return false;
    return event->is_end() && !event->failure;
  }

  /// How a step without code gets some: the type in quadrille::repair, and the same in words.
  [[nodiscard]] std::pair<std::string, std::string> repair(const Step& step) const {
    const auto* written = source_.FindServiceByName(service_.name());
    if (written == nullptr || written->FindMethodByName(step.declared.rpc) == nullptr)
      return {"Replace_the_saga_timeout_by_what_quadrille_expand_prints",
              "replace the saga's timeout by what `quadrille expand` prints"};
    if (step.types.method.options().GetExtension(v1::step).passes_on())
      return {"Remove_passes_on_from_this_step_in_the_contract", "remove passes_on"};
    if (only_records_the_end(step.declared))
      return {"Add_kind_RETRIABLE_to_this_step_in_the_contract", "declare its kind as RETRIABLE"};
    return {"Declare_the_kind_of_this_step_in_the_contract", "declare its kind"};
  }

  void reject_mistakes(const Step& step) {
    for (const auto* event : {step.types.method.input_type(), step.types.undone}) {
      if (event == nullptr) continue;
      const auto arguments = "(" + step.types.function + ", " + type(*event);
      if (step.declared.passes_on)
        line("  QUADRILLE_REJECT_CODE" + arguments + ",\t" + repair(step).first + ")");
      else
        line((event == step.types.undone ? "  QUADRILLE_REJECT_UNDONE_WITH_STATE" : "  QUADRILLE_REJECT_STATE_FIRST") +
             arguments + ")");
    }
  }

  void write_checks() {
    line("  template <class Service>");
    line("  static constexpr void RequireStepsOf() {");
    for (const auto& step : steps_) {
      if (needs_no_code(step)) continue;
      const auto& [declared, types] = step;
      const auto first = types.undone == nullptr ? trigger(step) : type(*types.undone);
      const auto hint = declared.passes_on
                            ? repair(step).second
                            : "add " + result(step) + " " + types.function + "(const " + first + "&, Step&) override";
      line(std::string("    static_assert(QUADRILLE_HAS_") + (declared.passes_on ? "NO_CODE(" : "CODE(") +
           types.function + ", " + inputs(step) + "),\t" +
           contract::cpp_literal(declared.rpc + " in " + types.place + ": " + hint) + ");");
      if (declared.finishes.empty()) continue;
      line("    static_assert(" + has_reader(step) + ",\t" +
           contract::cpp_literal(declared.finishes + " waits for a notice: add Meaning " +
                                 contract::reader_function(declared) + "(const " + trigger(step) +
                                 "&, Reader& reader) override, and return reader.succeeded(ID), reader.failed(ID) or "
                                 "reader.still_open()") +
           ");");
    }
    line("  }");
  }

  void write_table() {
    line("  const ::quadrille::detail::StepTable& step_table() const final {");
    line("    using Rows = ::quadrille::detail::Rows<Generated>;");
    line("    static const ::quadrille::detail::StepTable table{");
    for (const auto& step : steps_) {
      std::vector<std::string> arguments;
      if (!step.declared.passes_on)
        arguments.push_back("[](auto& self, auto&... in) { return self." + step.types.function + "(in...); }");
      if (step.types.left_empty != "{}" || !step.types.reason.empty()) arguments.push_back(step.types.left_empty);
      if (!step.types.reason.empty()) arguments.push_back(step.types.reason);
      const auto row =
          step.declared.passes_on ? "without_code<" + output(step) : "with_code<" + output(step) + ", " + inputs(step);
      std::string ends = ")";
      if (step.declared.may_have_reader()) {
        line("        Rows::template reading<" + trigger(step) + ">(\t[](auto& self, auto&... in) { return self." +
             contract::reader_function(step.declared) + "(in...); },");
        ends += ")";
      }
      if (can_withdraw(step))
        line("        Rows::template withdrawing<" + pending(step) + ">(\t[](auto& self, auto&... in) { self." +
             withdraw_function(step) + "(in...); },");
      const auto start = "        Rows::template " + row + ">(";
      const auto rest = join(arguments, ", ") + ends + (can_withdraw(step) ? ")," : ",");
      line(start + (start.size() + rest.size() > 120 ? "\t" : "") + rest);
    }
    line("    };");
    line("    return table;");
    line("  }");
  }

  void write_contract() {
    const auto& file = *service_.file();
    const auto lookup = file.message_type_count() == 0 ? service_lookup(service_)
                                                       : "return ServiceOf<" + type(*file.message_type(0)) + ">(\"" +
                                                             std::string(service_.name()) + "\");";
    line("  static const auto& service_descriptor()\t{ " + lookup + " }");
    line("  const ::google::protobuf::ServiceDescriptor& contract() const final { return service_descriptor(); }");
    line("  std::string_view fingerprint() const final\t{ return \"" + contract::fingerprint(service_) + "\"; }");
    line("  std::unique_ptr<::quadrille::Aggregate> new_aggregate() const final { return NewAggregate<Folded>(); }");
    std::string routes;
    // A step that finishes a payment gets no default route, on which anyone could report money.
    for (const auto& step : steps_)
      if (step.declared.start == contract::Start::command && step.declared.finishes.empty() && has_short_code())
        routes += "\tdefault_route<" + trigger(step) + ">(edge, \"/" + contract::snake_case(step.declared.rpc) +
                  "\", \"" + step.declared.rpc + "\");";
    if (!routes.empty()) line("  void default_routes(::quadrille::Edge& edge) const final {" + routes + " }");
  }

  google::protobuf::io::Printer& out_;
  const google::protobuf::ServiceDescriptor& service_;
  const google::protobuf::FileDescriptor& source_;
  const contract::Model& model_;
  const contract::Participant& participant_;
  std::vector<Step> steps_;
  /// Names that mean something else inside the class.
  std::set<std::string> hidden_{"Folded",         "Generated", "NoCode",    "OwnState", "Participant",
                                "RequireStepsOf", "Routes",    "Rows",      "Service",  "ServiceOf",
                                "State",          "Step",      "StepsBase", "Takes",    "Class"};
};

/// A conflict is an error only for a program that includes the header. Others may use the messages alone.
std::string name_conflict(const google::protobuf::FileDescriptor& file) {
  const auto package = file.package().empty() ? "" : std::string(file.package()) + ".";
  if (file.pool()->FindMessageTypeByName(package + "steps") != nullptr)
    return "the message `steps` has the name of the generated namespace; rename it";
  std::set<std::string> names;
  for (int i = 0; i < file.service_count(); ++i)
    for (const auto* ending : {"", "With"})
      if (const auto name = plain_class_name(*file.service(i)) + ending; !names.insert(name).second)
        return "two services need the C++ name steps::" + name + "; rename one of them";
  return {};
}

/// quadrille_steps() defines the file's macro as `extern`, except in the one source file that compiles these classes.
void write_instances(google::protobuf::io::Printer& out, const google::protobuf::FileDescriptor& file,
                     const std::vector<std::string>& classes) {
  if (classes.empty()) return;
  auto stem = std::string(file.name()).substr(0, file.name().rfind(".proto"));
  std::ranges::replace_if(stem, [](unsigned char letter) { return std::isalnum(letter) == 0; }, '_');
  out.Print("#ifdef QUADRILLE_EXTERN_$stem$\n", "stem", stem);
  for (const auto& name : classes)
    out.Print("QUADRILLE_EXTERN_$stem$ template struct $name$With<$name$::State>;\n", "stem", stem, "name", name);
  out.Print("#endif\n");
}

}  // namespace

std::string plain_class_name(const google::protobuf::ServiceDescriptor& service) {
  const auto name = contract::long_name(service);
  const auto plain = name.ends_with("Steps") ? name.substr(0, name.size() - 5) : name;
  return plain.empty() || contract::is_keyword(plain) || plain == "Context" || plain == "Folded" ? name : plain;
}

void write_steps_header(google::protobuf::io::Printer& out, const google::protobuf::FileDescriptor& file,
                        const google::protobuf::FileDescriptor& source, const contract::Model& model) {
  if (const auto conflict = name_conflict(file); !conflict.empty())
    return out.Print("#error $text$\n", "text", contract::cpp_literal(conflict));
  out.Print("#include \"quadrille/detail/step_table.hpp\"\n");
  if (std::ranges::any_of(model.participants, [](const auto& one) { return one.orchestration.has_value(); }))
    out.Print("#include \"quadrille/orchestrator.hpp\"\n");
  const auto scope = file.package().empty() ? "steps" : contract::cpp_scope(std::string(file.package())) + "::steps";
  out.Print(
      "\n// Derive from steps::Name, or from steps::NameWith<YourState>, and override one function of each step with "
      "code.\n"
      "#pragma GCC diagnostic push\n#pragma GCC diagnostic ignored \"-Woverloaded-virtual\"\n"
      "namespace $scope$ {\n\n",
      "scope", scope);
  const auto unsound = checker::unsound_designs(model);
  std::vector<std::string> instances;
  for (int i = 0; i < file.service_count(); ++i)
    for (const auto& participant : model.participants) {
      const auto& service = *file.service(i);
      if (participant.service != service.full_name()) continue;
      if (participant.orchestration)
        write_orchestrator(out, service, participant, *participant.orchestration, plain_class_name(service));
      else
        ClassWriter(out, service, source, model, participant).write(unsound);
      // The class of an unsound design does not compile, which must not stop a program that does not use it.
      if (!participant.orchestration && !participant.external && unsound.empty())
        instances.push_back(plain_class_name(service));
    }
  write_instances(out, file, instances);
  out.Print("}  // namespace $scope$\n#pragma GCC diagnostic pop\n", "scope", scope);
  write_field_lists(out, file, model);
}

}  // namespace quadrille
