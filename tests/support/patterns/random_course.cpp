#include "support/patterns/random_course.hpp"

#include "contract/declared.hpp"
#include "contract/fingerprint.hpp"
#include "runtime/steps/part.hpp"

#include <algorithm>
#include <random>

namespace patterns {
namespace {

class CourseWriter {
 public:
  CourseWriter(RandomCourse& course, std::uint32_t seed) : course_(course), random_(seed) {}

  std::string write() {
    rpc("Desk", "Begin(Start)", "Started", "");
    rpc("Desk", "Finish(Paid)", "Done", "");
    rpc("Desk", "Cancel(Cause)", "Cancelled", "");
    loops();
    wait();
    second_saga();
    for (const auto* name : {"Start", "Started", "Done", "Cancelled"}) message(name);
    choice("Cause", failures_);
    for (const auto& [name, rpcs] : services_) text_ += "// A participant.\nservice " + name + " {\n" + rpcs + "}\n";
    return "syntax = 'proto3';\npackage course;\nimport 'quadrille/v1/options.proto';\n" + text_;
  }

 private:
  bool chance() { return random_() % 2 == 0; }
  void rpc(const std::string& service, const std::string& head, const std::string& output, const std::string& option) {
    services_[service] +=
        "  rpc " + head + " returns (" + output + ") { option (quadrille.v1.step) = { " + option + " }; }\n";
  }
  void message(const std::string& name, const std::string& more = "") {
    text_ += "message " + name + " { string id = 1; " + more + " }\n";
  }
  void failure(const std::string& name) { message(name, "option (quadrille.v1.event).failure = true;"); }
  void choice(const std::string& name, const std::vector<std::string>& members) {
    text_ += "message " + name + " { oneof one {";
    for (int number = 1; const auto& member : members) {
      text_ += " " + member + " f" + std::to_string(number) + " = " + std::to_string(number) + ";";
      ++number;
    }
    text_ += " } }\n";
  }

  void loops() {
    using Periods = RandomCourse::Periods;
    course_.max_tries = 2 + static_cast<int>(random_() % 2);
    course_.periods = static_cast<Periods>(random_() % 3);
    const std::string counter = chance() ? "Worker" : "Counter";
    const std::string renewer = chance() ? counter : "Renewer";
    const bool pauses = chance();
    const bool is_bounded = course_.periods == Periods::bounded;
    rpc("Worker", "Try(Due)", "Worked", "kind: QUERY or_fails: 'Missed'");
    rpc(counter, "Pause(Missed)", "PauseOutcome",
        "kind: QUERY bound { loop: 'tries' exit: 'f2' max: " + std::to_string(course_.max_tries) + " }");
    if (pauses)
      rpc(counter, "Resume(quadrille.v1.Timer)", "Resumed", "timeout { armed_by: 'Pause' after { seconds: 5 } }");
    rpc(renewer, "Renew(Worked)", "RenewOutcome",
        is_bounded ? "kind: QUERY bound { loop: 'periods' max: 3 exit: 'f2' }" : "kind: QUERY");
    if (course_.periods == Periods::perpetual) {
      rpc(renewer, "Rest(Renewed)", "Rested", "");
      rpc(renewer, "Tick(quadrille.v1.Timer)", "Ticked",
          "perpetual: true timeout { armed_by: 'Rest' after { seconds: 20 } }");
    }
    if (course_.periods == Periods::commanded) rpc(renewer, "Tick(More)", "Ticked", "continues: 'Renewed'");
    choice("Due", {"Started", pauses ? "Resumed" : "Paused", is_bounded ? "Renewed" : "Ticked"});
    choice("PauseOutcome", {"Paused", "Suspended"});
    choice("RenewOutcome", {"Renewed", "Served"});
    for (const auto* name : {"Worked", "Missed", "Paused", "Resumed", "Renewed", "Rested", "Ticked", "More", "Served"})
      message(name);
    failure(failures_.emplace_back("Suspended"));
  }

  void wait() {
    course_.accepts_updates = chance();
    course_.repeats_notices = chance();
    course_.may_decline = chance();
    rpc("Till", "Open(Served)", "Opened", "");
    rpc("Till", "Confirm(Notice)", "Paid",
        std::string("kind: PIVOT settles: 'Expire' continues: 'Opened'") +
            (course_.accepts_updates ? " continues: 'Updated'" : "") +
            (course_.repeats_notices ? " continues: 'Paid'" : "") +
            (course_.may_decline ? " or_fails: 'Declined'" : ""));
    rpc("Till", "Expire(quadrille.v1.Timer)", "Expired", "timeout { armed_by: 'Open' after { seconds: 1000 } }");
    if (course_.accepts_updates) rpc("Till", "Update(Change)", "Updated", "continues: ['Opened', 'Updated']");
    for (const auto* name : {"Opened", "Paid", "Change", "Updated", "Declined"}) message(name);
    message("Notice", "string text = 2;");
    failure(failures_.emplace_back("Expired"));
    if (course_.may_decline) failures_.emplace_back("Declined");
  }

  void second_saga() {
    const bool is_first = chance();
    const bool is_marked = chance();
    course_.has_ambiguous_key = !is_first && !is_marked;
    const std::string option = "option (quadrille.v1.saga) = { owner: 'team' deadline { seconds: 86400 } ";
    const auto plan =
        option + "name: 'plan' key: 'id' started_by: 'Started' completed_by: 'Done' cancelled_by: 'Cancelled' };\n";
    const auto other = option + "name: 'return' key: 'return_id' started_by: 'Returned' completed_by: 'Repaid' };\n";
    text_ += is_first ? other + plan : plan + other;
    rpc("Returns", "Take(GiveBack)", "Returned", "");
    rpc("Cashbox", "Repay(Returned)", "Repaid", "");
    for (const auto* name : {"GiveBack", "Returned", "Repaid"})
      message(name, is_marked ? "string return_id = 2 [(quadrille.v1.field).key = true];" : "string return_id = 2;");
  }

  RandomCourse& course_;
  std::mt19937 random_;
  std::map<std::string, std::string> services_;
  std::vector<std::string> failures_;
  std::string text_;
};

class CourseParticipant final : public quadrille::Participant {
  using Message = google::protobuf::Message;

 public:
  CourseParticipant(const google::protobuf::ServiceDescriptor& service, google::protobuf::MessageFactory& factory,
                    const Misses& misses)
      : service_(service),
        factory_(factory),
        misses_(misses),
        fingerprint_(quadrille::contract::fingerprint(service)) {}

  const google::protobuf::ServiceDescriptor& contract() const override { return service_; }
  std::string_view fingerprint() const override { return fingerprint_; }
  std::unique_ptr<quadrille::Aggregate> new_aggregate() const override { return std::make_unique<Recorded>(); }

  std::unique_ptr<Message> handle(int index, const Message& trigger, const quadrille::Aggregate& aggregate,
                                  quadrille::Step& step) override {
    const auto& rpc = *service_.method(index);
    const auto* prototype = factory_.GetPrototype(rpc.output_type());
    quadrille::detail::StepCode code;
    if (!quadrille::contract::step_option(rpc).passes_on())
      code.call = [&](auto&&...) {
        std::unique_ptr<Message> outcome(prototype->New());
        const bool second =
            takes_second(std::string(rpc.name()), trigger, static_cast<const Recorded&>(aggregate), step);
        if (rpc.output_type()->oneof_decl_count() > 0)
          outcome->GetReflection()->MutableMessage(outcome.get(), rpc.output_type()->field(second ? 1 : 0));
        return outcome;
      };
    return runtime_of(step).step_runner().run({.outcome = prototype}, trigger, step, code);
  }

 private:
  struct Recorded final : quadrille::Aggregate {
    void apply(const Message& event) override {
      const std::string name(event.GetDescriptor()->name());
      ++counts[name];
      if (name == "Worked") counts["Missed"] = 0;
    }
    [[nodiscard]] int count(const std::string& name) const { return counts.contains(name) ? counts.at(name) : 0; }

    std::map<std::string, int> counts;
  };

  /// Whether the step returns the second of its two events.
  bool takes_second(const std::string& rpc, const Message& trigger, const Recorded& state,
                    quadrille::Step& step) const {
    if (rpc == "Try") return state.count("Missed") < misses_.at(step.key()).at(state.count("Worked"));
    if (rpc == "Pause") return step.round().last;
    if (rpc == "Renew") return state.count("Renewed") + 1 == RandomCourse::period_count;
    return quadrille::runtime::string_field(trigger, "text") == "declined";
  }

  const google::protobuf::ServiceDescriptor& service_;
  google::protobuf::MessageFactory& factory_;
  const Misses& misses_;
  const std::string fingerprint_;
};

}  // namespace

RandomCourse::RandomCourse(std::uint32_t seed) { contract = CourseWriter(*this, seed).write(); }

std::unique_ptr<quadrille::Participant> course_participant(const google::protobuf::ServiceDescriptor& service,
                                                           google::protobuf::MessageFactory& factory,
                                                           const Misses& misses) {
  return std::make_unique<CourseParticipant>(service, factory, misses);
}

}  // namespace patterns
