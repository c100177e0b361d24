#include "checker/check.hpp"
#include "checker/evolution/evolution.hpp"
#include "checker/report.hpp"
#include "checker/sarif.hpp"
#include "cli/commands/commands.hpp"
#include "cli/commands/contract_arguments.hpp"
#include "cli/commands/source_arguments.hpp"
#include "core/time_text.hpp"
#include "history/instances.hpp"

#include <algorithm>
#include <iostream>
#include <iterator>
#include <map>
#include <memory>
#include <set>

namespace quadrille::tool {
namespace {

using checker::Contracts;
using checker::Finding;

struct DiffOptions {
  std::filesystem::path before;
  std::filesystem::path after;
  std::vector<std::filesystem::path> import_roots;
  std::string format = "text";
  traffic::Source traffic;
  bool strict = false;
};

Contracts load(const DiffOptions& options, const std::filesystem::path& path) {
  return ContractArguments{{path}, options.import_roots, options.traffic.nats}.load();
}

bool any_error(const std::vector<Finding>& findings) {
  return std::ranges::any_of(findings,
                             [](const Finding& finding) { return finding.severity == checker::Severity::error; });
}

std::vector<Finding> changes(const evolution::Version& before, const evolution::Version& after) {
  auto findings = evolution::wire_changes(before, after);
  for (auto& finding : evolution::command_changes(before, after)) findings.push_back(std::move(finding));
  for (auto& finding : evolution::deployment_conflicts(before, after)) findings.push_back(std::move(finding));
  for (auto& finding : evolution::flow_changes(before.model, after.model)) findings.push_back(std::move(finding));
  for (auto& finding : evolution::order_findings(before.model, after.model)) findings.push_back(std::move(finding));
  return findings;
}

evolution::Version version_of(const Contracts& contracts) { return {contracts.reading().model, contracts.pool()}; }

/// `result` is the whole system after the deployment.
std::string order_text(const Contracts& before, const Contracts& after, const contract::Model& result) {
  const auto changed = evolution::changed_declarations(version_of(before), version_of(after));
  const auto order = evolution::deploy_order(before.reading().model, result, changed);
  if (order.empty()) return "nothing to deploy: no participant changed\n";
  std::string text = "deploy in this order:";
  for (const auto& name : order) text += " " + name;
  return text + "\n";
}

/// By `participant.Step`; nullptr where there is none.
const contract::Step* find_step(const contract::Model& model, const std::string& full_name) {
  const auto dot = full_name.find('.');
  const auto* participant = model.find_participant(full_name.substr(0, dot));
  return participant == nullptr || dot == std::string::npos ? nullptr
                                                            : participant->find_step(full_name.substr(dot + 1));
}

/// It is about a step, or a trigger of one, that is gone, and whoever waits there is seen: the step owes an answer.
bool harms_only_who_waits(const Finding& finding, const contract::Model& deployed, const contract::Model& next) {
  const auto* old = find_step(deployed, finding.about.front());
  if (old == nullptr || old->start == contract::Start::timer ||
      std::ranges::any_of(old->outcomes, [](const auto& group) { return group.may_be_nothing; }))
    return false;
  const auto* now = find_step(next, finding.about.front());
  const auto hears = [&](const contract::Step& step) {
    return std::ranges::find(step.triggers, finding.about.back()) != step.triggers.end();
  };
  return now == nullptr || (hears(*old) && !hears(*now));
}

bool is_said(const std::string& event, const contract::Model& model) {
  return std::ranges::any_of(model.participants, [&](const contract::Participant& participant) {
    return std::ranges::any_of(participant.steps, [&](const contract::Step& step) {
      const auto said = step.emits();
      return std::ranges::find(said, event) != said.end();
    });
  });
}

/// A trigger of the step that both versions emit, and that the step's participant gives up. While the versions run side
/// by side, it may reach neither its old nor its new consumer.
std::string abandoned_trigger(const Finding& finding, const contract::Model& deployed, const contract::Model& next) {
  const auto* old = find_step(deployed, finding.about.front());
  const auto* participant = old == nullptr ? nullptr : next.find_participant(old->participant);
  if (participant == nullptr) return {};
  for (const auto& trigger : old->triggers) {
    const auto consumes = [&](const contract::Step& step) { return std::ranges::count(step.triggers, trigger) > 0; };
    if (is_said(trigger, deployed) && is_said(trigger, next) && std::ranges::none_of(participant->steps, consumes))
      return trigger;
  }
  return {};
}

/// Sagas in flight that stand where the change is: steps named by an error, and what they wait for. What strands only
/// those that wait, and finds none, is no error.
std::string stranded(const DiffOptions& options, const contract::Model& deployed, const contract::Model& next,
                     std::vector<Finding>& findings) {
  const history::Declared declared(deployed);
  const auto& graph = declared.graph();
  history::Instances instances(declared);
  const auto read = read_counted(options.traffic, [&](const Event& event) { instances.take(event); });
  if (options.strict && !read.suffices(true)) throw std::runtime_error("--strict: the sagas in flight are not known");
  // An empty stream shows that no saga runs. An empty file shows nothing.
  const bool blind = read.events == 0 && (read.unreadable > 0 || options.traffic.nats.url.empty());
  std::size_t running = 0;
  std::map<std::string, std::vector<const history::Instance*>> waiting;
  for (const auto& instance : instances.all()) {
    if (instance.saga < 0 || instance.has_ended()) continue;
    ++running;
    for (const auto& wait : instances.waits_for(instance)) waiting[graph.full_name(wait.step)].push_back(&instance);
  }
  for (auto& finding : findings) {
    if (finding.code != "QDR174") continue;
    std::size_t count = 0;
    const history::Instance* oldest = nullptr;
    for (const auto& name : finding.about) {
      const auto found = waiting.find(name);
      if (found == waiting.end()) continue;
      // A step that loses one of its alternative triggers still serves the sagas that came by another.
      const auto* step = find_step(deployed, name);
      const bool is_about_trigger =
          step->start == contract::Start::any_of && std::ranges::count(step->triggers, finding.about.back()) > 0;
      for (const auto* instance : found->second) {
        if (is_about_trigger && std::ranges::count(instance->happened, declared.event_of(finding.about.back()),
                                                   &history::Happening::event) == 0)
          continue;
        ++count;
        if (oldest == nullptr || instance->started < oldest->started) oldest = instance;
      }
    }
    finding.message += blind        ? ""
                       : count == 0 ? "; no saga in flight waits there now"
                                    : "; " + std::to_string(count) + " sagas in flight wait there, the oldest, " +
                                          oldest->saga_id + ", since " + to_rfc3339(oldest->started);
    if (count > 0 || !harms_only_who_waits(finding, deployed, next)) continue;
    if (const auto trigger = abandoned_trigger(finding, deployed, next); trigger.empty())
      finding.severity = blind ? finding.severity : checker::Severity::warning;
    else
      finding.hint = trigger +
                     " is still emitted, so sagas can get there during the roll-out; keep the trigger, and remove " +
                     "it in a later deployment when its emitter has changed to a new event";
  }
  return blind ? "sagas in flight were not checked\n" : std::to_string(running) + " sagas in flight\n";
}

int print(const DiffOptions& options, const std::vector<Finding>& findings, const std::string& closing) {
  if (options.format == "sarif")
    std::cout << checker::as_sarif(findings, QUADRILLE_VERSION);
  else
    std::cout << checker::as_text(findings, colour_on_output()) << closing;
  return any_error(findings) ? 1 : 0;
}

int run_diff(const DiffOptions& options) {
  const auto before = load(options, options.before);
  const auto after = load(options, options.after);
  if (report_faults(before) || report_faults(after)) return 1;
  const auto findings = changes(version_of(before), version_of(after));
  return print(options, findings, order_text(before, after, after.reading().model));
}

/// Only what the candidate brings is compared; what it leaves alone stays deployed.
contract::Model replaced_by(const contract::Model& candidate, const contract::Model& deployed) {
  contract::Model compared = deployed;
  std::erase_if(compared.participants, [&](const contract::Participant& participant) {
    return candidate.find_participant(participant.name) == nullptr;
  });
  std::erase_if(compared.events, [&](const auto& entry) {
    return candidate.find_event(entry.first) == nullptr && compared.find_participant(entry.second.context) == nullptr;
  });
  std::erase_if(compared.sagas, [&](const contract::Saga& saga) {
    return candidate.find_saga(saga.name) == nullptr &&
           std::ranges::none_of(compared.participants, [&](const contract::Participant& participant) {
             return participant.location.file == saga.location.file;
           });
  });
  return compared;
}

/// Why a step may hear what nobody says for as long as a deployment takes; empty where it may not.
std::string heard_meanwhile(const Finding& finding, const contract::Model& deployed, const contract::Model& together) {
  if (finding.code != "QDR101") return {};
  for (const auto& name : finding.about) {
    if (together.find_event(name) == nullptr) continue;  // the step
    if (deployed.find_event(name) == nullptr)
      return "nothing to do where the emitter follows: consumers are deployed first";
    if (is_said(name, deployed))
      return "nothing to do where the consumer follows: the emitter of an event stops before its consumers";
  }
  return {};
}

std::vector<Finding> check(const contract::Model& model) {
  const checker::Graph graph(model);
  return checker::check(graph, checker::sagas(graph));
}

/// What `check` finds in the two together and not in what runs already: that, the candidate does not make worse.
std::vector<Finding> found_together(const contract::Model& deployed, const contract::Model& together) {
  std::set<std::string> known;
  for (const auto& finding : check(deployed)) known.insert(fingerprint(finding));
  auto findings = check(together);
  std::erase_if(findings, [&](const Finding& finding) {
    return finding.severity < checker::Severity::warning || known.contains(fingerprint(finding));
  });
  for (auto& finding : findings)
    if (const auto why = heard_meanwhile(finding, deployed, together); !why.empty()) {
      finding.severity = checker::Severity::warning;
      finding.hint = why;
    }
  return findings;
}

int run_can_deploy(const DiffOptions& options) {
  const auto deployed = load(options, options.before);
  const auto candidate = load(options, options.after);
  if (report_faults(deployed) || report_faults(candidate)) return 1;
  const auto& old_model = deployed.reading().model;
  const auto& new_model = candidate.reading().model;
  const auto together = evolution::merge(old_model, new_model);
  const auto compared = replaced_by(new_model, old_model);
  auto findings = evolution::wire_changes({compared, deployed.pool()}, {new_model, candidate.pool()});
  const auto add = [&](std::vector<Finding> more) {
    findings.insert(findings.end(), std::make_move_iterator(more.begin()), std::make_move_iterator(more.end()));
  };
  add(evolution::flow_changes(compared, new_model));
  add(evolution::order_findings(old_model, together));
  std::string closing;
  const auto& traffic = options.traffic;
  if (options.strict && !traffic.is_set()) throw CLI::RequiredError("With --strict, a source such as --nats-url");
  if (traffic.is_set()) closing += stranded(options, old_model, together, findings);
  add(evolution::command_changes(version_of(deployed), version_of(candidate)));
  add(evolution::deployment_conflicts(version_of(deployed), version_of(candidate)));
  add(found_together(old_model, together));
  closing += order_text(deployed, candidate, together);
  closing += any_error(findings) ? "NO: it cannot be deployed as it is\n" : "yes: it can be deployed\n";
  return print(options, findings, closing);
}

void common(CLI::App& command, DiffOptions& options) {
  command
      .add_option("-I,--import-root", options.import_roots,
                  "Root folder for imports; default: detected from the parent folders")
      ->check(CLI::ExistingDirectory);
  command.add_option("--format", options.format, "text or sarif")
      ->check(CLI::IsMember({"text", "sarif"}))
      ->capture_default_str();
}

}  // namespace

void add_diff(CLI::App& app, int& exit_code) {
  auto options = std::make_shared<DiffOptions>();
  auto* command =
      app.add_subcommand("diff",
                         "Find breaking changes between two versions of the contracts.\n\n"
                         "Covers stored events, messages and HTTP commands (QDR173), sagas in flight (QDR174) and the\n"
                         "deployment order (QDR175).\n\n"
                         "  quadrille diff published/1.4.binpb contracts\n\n"
                         "Exit code: 0 compatible, 1 breaking changes, 2 contracts not found.");
  command->add_option("old", options->before, "Folder or descriptor set of the old version")->required();
  command->add_option("new", options->after, "Folder or descriptor set of the new version")->required();
  common(*command, *options);
  command->callback([options, &exit_code] { exit_code = run_diff(*options); });
}

void add_can_deploy(CLI::App& app, int& exit_code) {
  auto options = std::make_shared<DiffOptions>();
  auto* command = app.add_subcommand(
      "can-deploy",
      "Check whether a new version is compatible with the deployed system.\n\n"
      "Reports its changes, the new findings of `check` for both versions together, and the deployment\n"
      "order. Given recorded events, it also counts the sagas in flight that would be stranded.\n\n"
      "  quadrille can-deploy contracts --deployed published/1.4.binpb\n"
      "  quadrille can-deploy new.binpb --deployed nats://127.0.0.1:4222 --nats-url nats://127.0.0.1:4222\n\n"
      "Exit code: 0 yes, 1 no, 2 the check could not run.");
  command->add_option("candidate", options->after, "Folder or descriptor set to deploy")->required();
  command
      ->add_option(
          "--deployed", options->before,
          "Folder or descriptor set of the deployed version, or nats://HOST for the contracts registered there")
      ->required();
  common(*command, *options);
  add_source(*command, options->traffic);
  add_rate(*command, options->traffic.rate);
  command->add_flag("--strict", options->strict, strict_read_help);
  command->callback([options, &exit_code] {
    // A comparison of files stays offline unless a source is given.
    if (auto source = options->traffic; find_source(source) && options->before == source.nats.url)
      options->traffic = source;
    exit_code = run_can_deploy(*options);
  });
}

}  // namespace quadrille::tool
