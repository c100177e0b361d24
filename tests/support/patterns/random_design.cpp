#include "support/patterns/random_design.hpp"

#include "support/patterns/make.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <random>

namespace patterns {
namespace {

namespace pb = google::protobuf;
namespace v1 = quadrille::v1;

class DesignBuilder {
 public:
  DesignBuilder(std::uint32_t seed, const DesignOptions& options)
      : random_(seed), options_(options), for_calls_(options.for_calls) {}

  RandomDesign build() {
    last_ = event("Started", "role { saga: 's' role: START }");
    step("Begin", {}, {last_}, "kind: COMPENSATABLE compensated_by: 'Cancel'");
    undo_ = &step("Cancel", {}, {event("Cancelled", "role { saga: 's' role: END_UNDONE }")},
                  "kind: COMPENSATION key: 'id'");
    if (options_.for_changes) {
      next_participant();
      external();
    }
    const std::map<std::string, void (DesignBuilder::*)()> stages{
        {"shared", &DesignBuilder::shared},    {"command", &DesignBuilder::command},
        {"delay", &DesignBuilder::delay},      {"loop", &DesignBuilder::loop},
        {"join", &DesignBuilder::join},        {"fan-out", &DesignBuilder::fan_out},
        {"external", &DesignBuilder::external}};
    for (auto count = 1 + random_() % 3; count > 0; --count) {
      const auto& [name, add] = *std::next(stages.begin(), static_cast<int>(random_() % stages.size()));
      design_.patterns.insert(name);
      next_participant();
      (this->*add)();
    }
    next_participant();
    advance("Decide", "kind: PIVOT", {failure()});
    for (const auto& holder : holders_) {
      owner_ = holder;
      advance("Settle", "kind: RETRIABLE releases: '" + owner_ + "'");
    }
    owner_ = "p0";
    auto& finish =
        step("Finish", {last_}, {event("Done", "role { saga: 's' role: END_DONE }")}, "kind: RETRIABLE key: 'id'");
    if (for_calls_) {
      step("Notify", {steps_.front().outcomes.front(), last_}, {}, "kind: OBSERVER");
      step("Poke", {}, {}, "kind: OBSERVER");
    }
    if (options_.next_version)
      step("Announce", {}, {event("Announced", "audience: PUBLIC publish_to: 'ext.news'")}, "kind: QUERY");
    if (options_.for_changes) import_news();
    change(finish);
    if (!for_calls_ && random_() % 3 != 0)
      while (design_.mistake.empty()) make_mistake(steps_[random_() % steps_.size()]);
    write_files();
    return design_;
  }

 private:
  /// A name that begins with `*` is a repeated field.
  using Names = std::vector<std::string>;
  struct Rpc {
    std::string owner;
    std::string name;
    Names triggers;
    Names outcomes;
    v1::Step option;
    bool all = false;
  };

  void next_participant() { owner_ = "p" + std::to_string(events_.size()); }
  std::string key() const { return shared_.contains(owner_) ? "group" : "id"; }

  static void add_fields(pb::DescriptorProto& message, const std::string& key_name) {
    for (const std::string name : {"id", "group", "path"}) {
      auto& field = *message.add_field() = make<pb::FieldDescriptorProto>("type: TYPE_STRING name: '" + name + "'");
      field.set_number(message.field_size());
      field.mutable_options()->MutableExtension(v1::field)->set_key(name == key_name);
    }
  }

  std::string event(const std::string& name, const std::string& option = "") {
    auto& message = *events_[owner_].add_message_type();
    message.set_name(name + std::to_string(++counter_));
    *message.mutable_options()->MutableExtension(v1::event) = make<v1::Event>(option);
    add_fields(message, key());
    return message.name();
  }
  std::string failure() { return undo_->triggers.emplace_back(event("Failed", "failure: true")); }

  Rpc& step(const std::string& name, Names triggers, Names outcomes, const std::string& option) {
    auto& added =
        steps_.emplace_back(Rpc{owner_, name, std::move(triggers), std::move(outcomes), make<v1::Step>(option)});
    if (!added.triggers.empty()) added.option.set_key(key());
    return added;
  }
  Rpc& advance(const std::string& name, const std::string& option, Names alternatives = {}) {
    const auto trigger = std::exchange(last_, event("Passed"));
    alternatives.insert(alternatives.begin(), last_);
    return step(name, {trigger}, alternatives, option);
  }
  void timer(const std::string& name, const std::string& armed_by, Names outcomes) {
    const std::string kind = outcomes.empty() ? "OBSERVER" : "QUERY";
    step(name, {}, std::move(outcomes),
         "kind: " + kind + " timeout { armed_by: '" + armed_by +
             "' after { seconds: " + std::to_string(options_.timeout.count()) + " } }");
  }
  void hold(Names alternatives) {
    advance("Hold", "kind: COMPENSATABLE compensated_by: 'Undo' write: DELTA holds: '" + owner_ + "'",
            std::move(alternatives));
    timer("Watch", "Hold", {});
    const auto undone = undo_->triggers.emplace_back(event("Undone"));
    undo_ = &step("Undo", {}, {undone},
                  "kind: COMPENSATION null_safe: true write: DELTA key: '" + key() + "' releases: '" + owner_ + "'");
    holders_.push_back(owner_);
  }

  /// Adds a compensation that every later failure starts.
  void make_compensatable(Rpc& rpc) {
    if (!for_calls_) return;
    rpc.option.set_kind(v1::COMPENSATABLE);
    rpc.option.set_compensated_by("Undo");
    const auto later = std::exchange(owner_, rpc.owner);
    const auto undone = undo_->triggers.emplace_back(event("Undone"));
    undo_ = &step("Undo", {}, {undone}, "kind: COMPENSATION null_safe: true key: 'id'");
    owner_ = later;
  }

  void shared() {
    shared_.insert(owner_);
    hold({failure()});
  }
  void command() {
    advance("Open", "kind: QUERY");
    const auto awaited = std::exchange(last_, event("Confirmed"));
    auto& confirm =
        step("Confirm", {}, {last_, failure()}, "kind: QUERY settles: 'Expire' continues: '" + awaited + "'");
    timer("Expire", "Open", {failure()});
    make_compensatable(confirm);
  }
  void delay() {
    advance("Rest", "kind: QUERY");
    timer("Wake", "Rest", {last_ = event("Woken")});
  }
  void loop() {
    const auto declined = event("Declined", "failure: true");
    auto& attempt = advance("Try", "kind: QUERY", {declined});
    next_participant();
    auto again = event("Repeated");
    step("Count", {declined}, {again, failure()}, "kind: QUERY bound { loop: '" + owner_ + "' max: 2 exit: 'f2' }");
    if (random_() % 2 == 0) timer("Resume", "Count", {again = event("Resumed")});
    attempt.triggers.push_back(again);
    make_compensatable(attempt);
  }
  void join() {
    const auto split = last_;
    hold({});
    const auto held = std::exchange(last_, split);
    next_participant();
    advance("Check", "kind: QUERY", {failure()});
    next_participant();
    auto& both = advance("Join", "kind: QUERY");
    both.triggers.push_back(held);
    both.all = true;
  }
  void fan_out() {
    const auto item = event("Item");
    advance("Split", "kind: QUERY", {"*" + item});
    const auto split = std::exchange(last_, item);
    next_participant();
    const auto missed = event("Missed", "failure: true");
    hold({missed});
    next_participant();
    const Names results{split, "*" + last_, "*" + missed};
    auto& gather = advance("Gather", "kind: QUERY", {failure()});
    gather.triggers = results;
    gather.all = true;
  }
  void external() {
    const auto asker = owner_;
    const auto asked = event("Asked", "publish_to: 'ext.ask." + asker + "'");
    step("Ask", {std::exchange(last_, asked)}, {asked}, "kind: QUERY");
    owner_ = "x" + asker;
    advance("Answer", "kind: QUERY");
    owner_ = asker;
    advance("Receive", "kind: QUERY continues: '" + asked + "'");
  }

  void import_news() {
    owner_ = "xp0";
    const auto news = event("News");
    step("Tell", {}, {news}, "kind: QUERY");
    owner_ = "p0";
    step("Hear", {news}, {}, "kind: OBSERVER");
  }

  /// Comes last, so that all else has the same names in both versions.
  void change(Rpc& finish) {
    const auto wanted = [this](const char* name) { return options_.changes.contains(name); };
    auto* end = &finish;
    const auto done = finish.outcomes;
    const auto detour = [&](const std::string& name, const std::string& option = "") {
      return end->outcomes.front() = event(name, option);
    };
    if (wanted("event")) end = &step("Detour", {detour("Turned")}, done, "kind: RETRIABLE");
    if (wanted("timer")) {
      detour("Paused");
      timer("Continue", end->name, done);
      (end = &steps_.back())->option.set_kind(v1::RETRIABLE);
    }
    if (wanted("import")) {
      const auto asked = detour("Asked", "publish_to: 'ext.ask.p0'");
      owner_ = "xp0";
      const auto reply = event("Reply", "type_name: 'reply'");
      step("Answer", {asked}, {reply}, "kind: RETRIABLE");
      owner_ = "p0";
      step("Receive", {reply}, done, "kind: RETRIABLE continues: '" + asked + "'");
    }
    if (wanted("timeout")) {
      const auto named = [this](const char* name) { return std::ranges::find(steps_, name, &Rpc::name); };
      owner_ = "p1";
      timer("GiveUp", "Ask", {named("Cancel")->triggers.emplace_back(event("Failed", "failure: true"))});
      named("Receive")->option.add_settles("GiveUp");
      owner_ = "p0";
    }
    if (wanted("command")) step("Tag", {}, {event("Tagged", "audience: PUBLIC")}, "kind: OBSERVER");
    while (wanted("step") && steps_.back().name != "Note") {
      const auto& other = steps_[random_() % steps_.size()];
      if (other.triggers.size() != 1 || other.owner.starts_with('x') || other.name == "Receive") continue;
      owner_ = other.owner;
      step("Note", other.triggers, {event("Noted", "audience: PUBLIC")}, "kind: OBSERVER");
    }
  }

  void make_mistake(Rpc& rpc) {
    const auto choice = random_() % 8;
    std::vector<const pb::FieldDescriptor*> options;
    v1::Step::GetReflection()->ListFields(rpc.option, &options);
    const auto* option = options[random_() % options.size()];
    std::string what;
    if (choice < 4 && option->name() != "kind" && option->name() != "timeout") {
      v1::Step::GetReflection()->ClearField(&rpc.option, option);
      what = "lacks " + std::string(option->name());
    } else if (choice == 4 && rpc.triggers.size() > 1) {
      rpc.triggers.erase(rpc.triggers.begin() + static_cast<int>(random_() % rpc.triggers.size()));
      what = "lacks a trigger";
    } else if (choice == 5 && rpc.triggers.size() > 1) {
      rpc.all = !rpc.all;
      what = "has the other join";
    } else if (const auto& other = steps_[random_() % steps_.size()];
               choice == 6 && !rpc.triggers.empty() && !other.triggers.empty()) {
      rpc.triggers.back() = other.triggers.back();
      what = "has another trigger";
    }
    if (choice == 7 && !rpc.outcomes.empty()) {
      next_participant();
      step("Aside", {rpc.outcomes.front()}, {event("Noted", "audience: PUBLIC")},
           random_() % 2 == 0 ? "kind: RETRIABLE" : "kind: QUERY");
      what = "has a branch that nothing waits for";
    }
    if (!what.empty()) design_.mistake = rpc.owner + "." + rpc.name + " " + what;
  }

  pb::DescriptorProto& bundle(pb::FileDescriptorProto& file, const std::string& name, const Names& members) {
    auto& message = *file.add_message_type();
    message.set_name(name);
    for (const auto& member : members) {
      auto& field = *message.add_field();
      field.set_number(message.field_size());
      field.set_name("f" + std::to_string(field.number()));
      field.set_type_name(member.substr(member.starts_with('*') ? 1 : 0));
      if (member.starts_with('*')) field.set_label(pb::FieldDescriptorProto::LABEL_REPEATED);
      design_.outline += member + " ";
    }
    return message;
  }

  void write_rpc(pb::FileDescriptorProto& file, const Rpc& rpc) {
    auto& method = *file.mutable_service(0)->add_method();
    method.set_name(rpc.name);
    *method.mutable_options()->MutableExtension(v1::step) = rpc.option;
    design_.outline += "\n" + rpc.owner + "." + rpc.name + (rpc.all ? ": all of " : ": ");
    auto& input = bundle(file, rpc.owner + rpc.name + "In", rpc.triggers);
    if (rpc.triggers.empty())
      add_fields(input, "id");
    else
      input.mutable_options()->MutableExtension(v1::trigger)->set_join(rpc.all ? v1::Trigger::ALL : v1::Trigger::ANY);
    method.set_input_type(rpc.option.has_timeout() ? "quadrille.v1.Timer" : input.name());
    design_.outline += "-> ";
    auto& output =
        bundle(file, rpc.owner + rpc.name + "Out", rpc.outcomes.empty() ? Names{"quadrille.v1.Nothing"} : rpc.outcomes);
    if (rpc.outcomes.size() > 1 && !rpc.outcomes.back().starts_with('*')) {
      output.add_oneof_decl()->set_name("result");
      for (auto& field : *output.mutable_field()) field.set_oneof_index(0);
    }
    method.set_output_type(output.name());
  }

  void write_files() {
    const auto blank =
        make<pb::FileDescriptorProto>("syntax: 'proto3' package: 'random' dependency: 'quadrille/v1/options.proto'");
    for (const auto& [owner, events] : events_) {
      auto& file = design_.files.emplace_back(blank);
      file.MergeFrom(events);
      file.set_name(owner + "_events.proto");
      auto& stream = *file.mutable_options()->MutableExtension(v1::stream);
      stream.set_context(owner);
      stream.set_shared(shared_.contains(owner));
      if (owner.starts_with('x')) stream.set_subject("ext.reply." + owner.substr(1));
      if (owner == "xp0") stream.mutable_format()->set_type("header:Type");
    }
    auto& first = *design_.files.front().mutable_options();
    *first.AddExtension(v1::saga) = make<v1::Saga>("name: 's' deadline { seconds: 86400 }");
    *first.AddExtension(v1::broker_stream) = make<v1::BrokerStream>("name: 'EXT' subject: 'ext.>'");
    for (const auto& [owner, events] : events_) {
      auto& file = design_.files.emplace_back(blank);
      file.set_name(owner + ".proto");
      for (const auto& imported : events_) file.add_dependency(imported.first + "_events.proto");
      *file.mutable_options()->MutableExtension(v1::participant) =
          make<v1::Participant>("owner: 'team' name: '" + owner + (owner.starts_with('x') ? "' external: true" : "'"));
      file.add_service()->set_name(owner);
      for (const auto& rpc : steps_)
        if (rpc.owner == owner) write_rpc(file, rpc);
    }
  }

  std::mt19937 random_;
  const DesignOptions options_;
  const bool for_calls_;
  RandomDesign design_;
  std::map<std::string, pb::FileDescriptorProto> events_;  ///< by participant
  std::deque<Rpc> steps_;
  std::set<std::string> shared_;
  Names holders_;
  std::string owner_ = "p0";
  std::string last_;     ///< the newest event of the forward path
  Rpc* undo_ = nullptr;  ///< the compensation that the next failure starts
  int counter_ = 0;
};

}  // namespace

RandomDesign random_design(std::uint32_t seed, const DesignOptions& options) {
  return DesignBuilder(seed, options).build();
}

}  // namespace patterns
