#include "support/patterns/random_design.hpp"

#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <random>
#include <stdexcept>

namespace patterns {
namespace {

class OrchestrationBuilder {
 public:
  RandomDesign build(std::uint32_t seed, std::chrono::seconds timeout) {
    std::mt19937 random(seed);
    timeout_ = "timeout: { after: { seconds: " + std::to_string(timeout.count()) + " } }";
    const auto compensatable = 1 + random() % 3;
    const bool parallel = compensatable > 1 && random() % 2 == 0;
    for (std::size_t i = 0; i < compensatable; ++i) add_participant("COMPENSATABLE", parallel && i < 2);
    add_participant("PIVOT", false);
    if (random() % 2 == 0) add_participant("RETRIABLE", false);

    const std::string progress = "quadrille.v1.SagaMove move = 4; Context context = 5;";
    add_file("p0_events", {"quadrille/v1/orchestration"},
             "option (quadrille.v1.stream) = { context: 'p0' };\n"
             "message Context { string id = 1; }\n" +
                 event("Started", "role: { saga: 's' role: START }", progress) + event("Moved", "", progress) +
                 event("Done", "role: { saga: 's' role: END_DONE }", progress) +
                 event("Cancelled", "role: { saga: 's' role: END_UNDONE }", progress) + commands_);
    std::vector<std::string> imports{"p0_events"};
    for (const auto& [name, events, steps] : participants_) {
      add_file(name + "_events", {}, events);
      add_file(name, {"p0_events", name + "_events"}, steps);
      imports.insert(imports.end(), {name + "_events", name});
    }
    add_file("p0", imports,
             "option (quadrille.v1.participant) = { name: 'p0' owner: 'team' };\n"
             "option (quadrille.v1.saga) = { name: 's' deadline: { seconds: 86400 } };\n"
             "message BeginIn { " +
                 fields + " }\nmessage Says { Started f1 = 1; Moved f2 = 2; Done f3 = 3; Cancelled f4 = 4; " + says_ +
                 "}\nservice p0 { option (quadrille.v1.orchestration) = {};\n"
                 "rpc Begin(BeginIn) returns (Says); rpc TimeOut(quadrille.v1.Timer) returns (Says);\n"
                 "rpc Continue(Moved) returns (Says);\n" +
                 forward_ + backward_ + "}");
    design_.patterns.insert("orchestration");
    design_.outline = "\n" + forward_;
    return design_;
  }

 private:
  static inline const std::string fields =
      "string id = 1 [(quadrille.v1.field).key = true]; string group = 2; string path = 3;";

  static std::string event(const std::string& name, const std::string& option, const std::string& more = "") {
    return "message " + name + " { option (quadrille.v1.event) = { " + option + " }; " + fields + more + " }\n";
  }
  static std::string rpc(const std::string& name, const std::string& option) {
    return "rpc " + name + "(" + name + "In) returns (" + name + "Out) { option (quadrille.v1.step) = { " + option +
           " }; }\n";
  }
  void add_command(const std::string& step, const std::string& participant) {
    commands_ += event(step + "In", "command_to: '" + participant + "'",
                       "string command_key = 4 [(quadrille.v1.field).command_key = true];");
    const auto number = std::to_string(++last_field_);
    says_ += step + "In f" + number + " = " + number + "; ";
  }

  void add_participant(const std::string& kind, bool parallel) {
    const auto number = std::to_string(participants_.size() + 1);
    const auto name = "p" + number;
    auto events = "option (quadrille.v1.stream) = { context: '" + name + "' };\n" + event("Passed" + number, "");
    auto messages = "message Do" + number + "Out { Passed" + number + " f1 = 1; }\n";
    auto option = "kind: " + kind;
    std::string undo;
    add_command("Do" + number, name);
    if (kind != "RETRIABLE") {
      events += event("Failed" + number, "failure: true");
      messages = "message Do" + number + "Out { oneof result { Passed" + number + " f1 = 1; Failed" + number +
                 " f2 = 2; } }\n";
    }
    if (kind == "COMPENSATABLE") {
      option += " compensated_by: 'Undo" + number + "'";
      events += event("Undone" + number, "");
      messages += "message Undo" + number + "Out { Undone" + number + " f1 = 1; }\n";
      undo = rpc("Undo" + number, "kind: COMPENSATION null_safe: true");
      backward_ += rpc("Undo" + number, "kind: COMPENSATION " + timeout_);
      add_command("Undo" + number, name);
    }
    forward_ += rpc("Do" + number, option + " " + timeout_ + (parallel ? " group: 'both'" : ""));
    participants_.push_back({name, events,
                             "option (quadrille.v1.participant) = { name: '" + name + "' owner: 'team' };\n" +
                                 messages + "service " + name + " {\n" + rpc("Do" + number, option) + undo + "}"});
  }

  void add_file(const std::string& name, const std::vector<std::string>& imports, const std::string& body) {
    std::string text = "syntax = 'proto3'; package random; import 'quadrille/v1/options.proto';\n";
    for (const auto& imported : imports) text += "import '" + imported + ".proto';\n";
    text += body;
    google::protobuf::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
    google::protobuf::io::Tokenizer tokens(&input, nullptr);
    auto& file = design_.files.emplace_back();
    if (!google::protobuf::compiler::Parser().Parse(&tokens, &file)) throw std::logic_error(text);
    file.set_name(name + ".proto");
  }

  struct Commanded {
    std::string name;
    std::string events;
    std::string steps;
  };
  RandomDesign design_;
  std::vector<Commanded> participants_;
  std::string timeout_;
  std::string commands_;
  std::string says_;
  std::string forward_;
  std::string backward_;
  int last_field_ = 4;
};

}  // namespace

RandomDesign random_orchestration(std::uint32_t seed, const DesignOptions& options) {
  return OrchestrationBuilder().build(seed, options.timeout);
}

}  // namespace patterns
