#include "core/short_name.hpp"
#include "core/time_text.hpp"
#include "graph/drawing.hpp"
#include "graph/mermaid_limits.hpp"
#include "graph/scenario.hpp"
#include "history/generated_steps.hpp"

#include <algorithm>
#include <functional>

namespace quadrille::graph {
namespace {

using checker::Graph;
using NodeIndex = Graph::Node;

/// What differs between the two languages; the rest is one.
struct Dialect {
  const char* message;  ///< arrow
  const char* note;     ///< `note over`, with the participant behind it
  const char* branch;   ///< separates branches of a `par`
  std::function<std::string(const std::string&)> text;
  std::function<std::string(const std::string& id, const std::string& name)> declare;
};

class Writer {
 public:
  Writer(const Graph& graph, const Dialect& dialect) : graph_(graph), dialect_(dialect) {}

  /// Participants in order of appearance, then the beats.
  std::string write(const Scenario& scenario) {
    is_folded_ = scenario.steps == Steps::written;
    for (const auto& beat : scenario.beats) {
      if (beat.kind == Beat::Kind::command) actor("client", true);
      if (beat.from >= 0) actor(participant(beat.from), false);
      for (const auto step : beat.to) actor(participant(step), false);
    }
    for (const auto& beat : scenario.beats) add(beat);
    return text_;
  }

 private:
  [[nodiscard]] std::string participant(NodeIndex step) const { return graph_.step(step).participant; }

  [[nodiscard]] std::string step_name(NodeIndex node) const {
    const auto& step = graph_.step(node);
    if (is_folded_ && step.start == contract::Start::command) return short_name(step.input);
    const auto origin = is_folded_ ? history::generated(graph_, node) : std::nullopt;
    return origin ? origin->name : step.name;
  }

  void actor(const std::string& name, bool person) {
    if (std::ranges::find(actors_, name) != actors_.end()) return;
    actors_.push_back(name);
    text_ += "  " + std::string(person ? "actor " : "participant ") + dialect_.declare(id(name), name) + "\n";
  }
  /// Names may be reserved words or anything else: in the drawing each is a letter and a number.
  [[nodiscard]] std::string id(const std::string& name) const {
    return "p" + std::to_string(std::ranges::find(actors_, name) - actors_.begin() + 1);
  }

  void line(const std::string& content) { text_ += std::string(2 * (depth_ + 1), ' ') + content + "\n"; }
  void open(const std::string& keyword, const std::string& what) {
    line(keyword + " " + dialect_.text(what));
    ++depth_;
  }
  void next(const std::string& keyword, const std::string& what) {
    --depth_;
    open(keyword, what);
  }
  void close() {
    --depth_;
    line("end");
  }
  void note(NodeIndex step, const std::string& what) {
    line(std::string(dialect_.note) + " " + id(participant(step)) + ": " + dialect_.text(what));
  }

  void add(const Beat& beat) {
    switch (beat.kind) {
      case Beat::Kind::command:
        line(id("client") + dialect_.message + id(participant(beat.to.front())) + ": " +
             dialect_.text(step_name(beat.to.front())));
        return;
      case Beat::Kind::timer:
        note(beat.from, "after " + duration_text(graph_.step(beat.from).timeout->after) + ": " + step_name(beat.from));
        return;
      case Beat::Kind::end:
        note(beat.from, end_name(graph_.event(beat.event)));
        return;
      case Beat::Kind::message:
        message(beat);
    }
  }

  void message(const Beat& beat) {
    if (!beat.loop.empty()) open("loop", beat.loop);
    if (!beat.otherwise.empty()) open("alt", graph_.event(beat.event).short_name);
    auto hearers = again(beat, beat.event);
    hearers.insert(hearers.begin(), beat.to.begin(), beat.to.end());
    std::erase_if(hearers, [&](NodeIndex step) { return is_folded_ && graph_.is_awaited(step); });
    deliver(beat.from, beat.event, hearers);
    for (const auto other : beat.otherwise) {
      next("else", graph_.event(other).short_name);
      if (const auto round = again(beat, other); round.empty())
        note(beat.from, "another scenario");
      else
        deliver(beat.from, other, round);
    }
    if (!beat.otherwise.empty()) close();
    if (beat.ends_loop) close();
  }

  /// Steps that begin another round of a loop when they hear the event.
  [[nodiscard]] std::vector<NodeIndex> again(const Beat& beat, NodeIndex event) const {
    auto steps = beat.again;
    std::erase_if(steps, [&](NodeIndex step) { return std::ranges::count(graph_.next(event), step) == 0; });
    return steps;
  }

  void deliver(NodeIndex from, NodeIndex said, const std::vector<NodeIndex>& to) {
    const auto& event = graph_.event(said).short_name;
    if (to.empty()) {
      note(from, event);
      return;
    }
    for (std::size_t i = 0; i < to.size(); ++i) {
      const auto step = to[i];
      if (to.size() > 1) i == 0 ? open("par", graph_.label(step)) : next(dialect_.branch, graph_.label(step));
      line(id(participant(from)) + dialect_.message + id(participant(step)) + ": " +
           dialect_.text(event + " (" + step_name(step) + ")"));
    }
    if (to.size() > 1) close();
  }

  const Graph& graph_;
  const Dialect& dialect_;
  std::vector<std::string> actors_;
  std::string text_;
  bool is_folded_ = false;
  std::size_t depth_ = 0;
};

/// Mermaid ends a text at `;` and reads `#` as an entity; entities are how it takes everything else.
std::string mermaid_text(const std::string& text) {
  std::string result;
  for (const char c : text) {
    if (c == ';' || c == '#' || c == '<' || c == '>' || c == '"' || c == '&')
      result += "#" + std::to_string(static_cast<int>(c)) + ";";
    else if (c == '\n' || c == '\r')
      result += ' ';
    else
      result += c;
  }
  return result;
}

std::string plantuml_text(const std::string& text) {
  std::string result;
  for (const char c : text) result += c == '\n' || c == '\r' ? ' ' : c == '"' ? '\'' : c;
  return result;
}

}  // namespace

std::string as_mermaid(const Graph& graph, const Scenario& scenario) {
  static const Dialect dialect{
      "->>", "Note over", "and", mermaid_text,
      [](const std::string& id, const std::string& name) { return id + " as " + mermaid_text(name); }};
  auto text = "sequenceDiagram\n  title " + mermaid_text(scenario.name) + "\n" + Writer(graph, dialect).write(scenario);
  refuse_over_mermaids_limits(text.size(), scenario.beats.size());
  return text;
}

std::string as_plantuml(const Graph& graph, const Scenario& scenario) {
  static const Dialect dialect{
      " -> ", "note over", "else", plantuml_text,
      [](const std::string& id, const std::string& name) { return "\"" + plantuml_text(name) + "\" as " + id; }};
  return "@startuml\ntitle " + plantuml_text(scenario.name) + "\n" + Writer(graph, dialect).write(scenario) +
         "@enduml\n";
}

}  // namespace quadrille::graph
