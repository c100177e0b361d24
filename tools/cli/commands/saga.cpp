#include "cli/commands/commands.hpp"
#include "cli/commands/person.hpp"
#include "cli/commands/project_defaults.hpp"
#include "cli/commands/saga_reference.hpp"
#include "cli/commands/source_arguments.hpp"
#include "core/percent_encoding.hpp"
#include "core/time_text.hpp"
#include "operations/saga/act.hpp"
#include "operations/saga/show.hpp"
#include "operations/saga/tracker_client.hpp"
#include "support/terminal/table.hpp"
#include "support/terminal/watch.hpp"

#include <iostream>
#include <memory>

namespace quadrille::tool {
namespace {

struct SagaOptions {
  std::string tracker = "http://127.0.0.1:8080";
  bool has_tracker = false;
  std::string token_file;
  std::string tls_ca;
  std::string format;
  bool watch = false;
  std::string id;
  saga::TrackerClient::Query query;
  bool newest = false;
  bool personal = false;
  saga::Act act;
};

saga::TrackerClient client_of(SagaOptions options) {
  if (!options.has_tracker) use_project_tracker(options.tracker, options.token_file);
  return {options.tracker, saga::read_token_file(options.token_file), options.tls_ca};
}

std::vector<std::string> matching_sagas(const saga::TrackerClient& client, const std::string& id) {
  return client.get("/api/find", {{"id", id}}).at("saga_ids").get<std::vector<std::string>>();
}

std::string summary_line(const saga::TrackerClient& client, const std::string& id) try {
  const std::string summary = client.get("/api/summaries/" + percent_encode(id), {}).at("summary");
  return summary.empty() ? "" : terminal::printable(summary) + "\n";
} catch (const std::exception&) {
  return "";  // the tracker has lost NATS, and the saga is still worth showing
}

int list(const SagaOptions& options) {
  const auto client = client_of(options);
  auto query = options.query;
  if (options.newest) query.emplace("newest", "1");
  return terminal::show(options.watch, [&]() -> terminal::Look {
    const auto page = client.get(terminal::as_table(options.format) ? "/api/summaries" : "/api/sagas", query);
    return {terminal::as_table(options.format) ? saga::list_text(page, SystemClock().now())
                                               : terminal::printable_json(page.dump(2)) + "\n",
            page["sagas"].empty() ? 1 : 0};
  });
}

/// An operator has to know of a charge before discarding its message.
void add_calls_if_stuck(const saga::TrackerClient& client, const std::string& id, nlohmann::ordered_json& told) try {
  for (const auto& part : told.at("parts")) {
    if (part.at("state") != "STUCK") continue;
    const auto found = client.get("/api/calls", {{"saga", id}});
    if (!found.at("calls").empty()) told["unknown_calls"] = found.at("calls");
    if (found.contains("answered")) told["answered_calls"] = found.at("answered");
    if (!found.at("silent").empty()) told["calls_incomplete"] = true;
    return;
  }
} catch (const std::exception&) {
  told["calls_incomplete"] = true;  // the saga is still worth showing
}

int show_one(const SagaOptions& options) try {
  const auto client = client_of(options);
  const auto id = newest_saga(options.id, matching_sagas(client, options.id));
  const saga::TrackerClient::Query query =
      options.personal ? saga::TrackerClient::Query{{"personal", "1"}} : saga::TrackerClient::Query{};
  return terminal::show(options.watch, [&]() -> terminal::Look {
    auto told = client.get("/api/sagas/" + percent_encode(id), query);
    add_calls_if_stuck(client, id, told);
    return {terminal::as_table(options.format) ? saga::saga_text(told, SystemClock().now(), summary_line(client, id))
                                               : terminal::printable_json(told.dump(2)) + "\n"};
  });
} catch (const saga::NotThere& error) {
  throw std::runtime_error(std::string(error.what()) + "; `quadrille replay` also finds sagas that the tracker lacks");
}

int act(const SagaOptions& options) {
  const auto client = client_of(options);
  const auto matches = matching_sagas(client, options.id);
  if (matches.size() > 1)
    throw std::runtime_error("several sagas match " + options.id + ", such as " + matches[0] + " and " + matches[1] +
                             "; pass a saga id");
  for (const auto& line : saga::act(client, newest_saga(options.id, matches), options.act)) std::cout << line << "\n";
  return 0;
}

void add_common(CLI::App& command, SagaOptions& options) {
  command.add_option("--tracker", options.tracker, "URL of quadrille-tracker")
      ->envname("QUADRILLE_TRACKER")
      ->each([&options](const std::string&) { options.has_tracker = true; })
      ->capture_default_str();
  command
      .add_option("--token-file", options.token_file,
                  "File with the tracker's token, required for operator actions and personal data")
      ->envname("QUADRILLE_TOKEN_FILE")
      ->check(CLI::ExistingFile);
  command.add_option("--tracker-tls-ca", options.tls_ca, "CA certificates that verify an HTTPS tracker")
      ->check(CLI::ExistingFile);
  command.add_option("--format", options.format, "table or json; default: table on a terminal, json otherwise")
      ->check(CLI::IsMember({"table", "json"}));
}

void add_filter(CLI::App& command, SagaOptions& options, const std::string& flag, const std::string& parameter,
                const std::string& help) {
  command
      .add_option_function<std::vector<std::string>>(
          flag,
          [&options, parameter](const std::vector<std::string>& values) {
            for (const auto& value : values) options.query.emplace(parameter, value);
          },
          help)
      ->type_name("TEXT");
}

void add_list(CLI::App& saga, const std::shared_ptr<SagaOptions>& options, int& exit_code) {
  auto* command = saga.add_subcommand(
      "list",
      "List sagas, oldest first.\n\n"
      "  quadrille saga list --state STUCK\n"
      "  quadrille saga list --step shipping.Ship       sagas waiting for that step, longest wait first\n"
      "  quadrille saga list --state RUNNING --older-than 15m --watch\n\n"
      "Exit code: 0 sagas found, 1 none found, 2 the request to the tracker failed.");
  add_common(*command, *options);
  add_filter(*command, *options, "--state", "state",
             "RUNNING, COMPENSATING, COMPLETED, CANCELLED or STUCK; may be repeated");
  add_filter(*command, *options, "--saga", "saga", "Saga type");
  add_filter(*command, *options, "--step", "step", "Only sagas waiting for this step, such as payment.Charge");
  add_filter(*command, *options, "--key", "key", "Business key or its prefix");
  add_filter(*command, *options, "--id", "id", "Saga id or its prefix");
  add_filter(*command, *options, "--class", "class",
             "Only STUCK sagas with this error class: technical, business, contract, configuration, overload");
  add_filter(*command, *options, "--error", "error", "Only STUCK sagas whose error contains this text");
  add_filter(*command, *options, "--older-than", "older_than", "Minimum age: 30s, 15m, 2h");
  add_filter(*command, *options, "--from", "from", "Only sagas started at or after this time: RFC 3339, or an age");
  add_filter(*command, *options, "--to", "to", "Only sagas started before this time");
  for (const auto* flag : {"--from", "--to"}) command->get_option(flag)->transform(absolute_time);
  add_filter(*command, *options, "--limit", "limit", "Maximum number of rows, up to 1000; default 50");
  add_filter(*command, *options, "--after", "after", "Continue from the previous page's cursor");
  command->add_flag("--newest", options->newest, "List the newest first");
  command->add_flag("--watch", options->watch, "Refresh every two seconds until interrupted");
  command->callback([options, &exit_code] { exit_code = list(*options); });
}

void add_show(CLI::App& saga, const std::shared_ptr<SagaOptions>& options, int& exit_code) {
  auto* command = saga.add_subcommand(
      "show",
      "Show a saga's status and its cause, outstanding steps, available actions and history.\n\n"
      "Use it before you retry, cancel or resolve a saga. To find a bug in a step, use `quadrille debug`.");
  add_common(*command, *options);
  command->add_option("ID", options->id, saga_reference_help)->required();
  command->add_flag("--personal", options->personal, "Show personal data in payloads; needs --token-file");
  command->add_flag("--watch", options->watch, "Refresh every two seconds until interrupted");
  command->callback([options, &exit_code] { exit_code = show_one(*options); });
}

void add_act(CLI::App& saga, const std::shared_ptr<SagaOptions>& options, int& exit_code, const std::string& name,
             const std::string& help) {
  auto* command = saga.add_subcommand(name, help);
  add_common(*command, *options);
  command->add_option("ID", options->id, saga_reference_help)->required();
  command->add_option("--why", options->act.why, "Reason for the audit trail and the saga's history")->required();
  command
      ->add_option("--who", options->act.who,
                   "Operator name for the audit trail and the saga's history; default: the login name. Ignored with a "
                   "named token")
      ->envname("QUADRILLE_WHO");
  if (name == "resolve")
    command->add_option("--as", options->act.outcome, "Outcome reached outside the system: COMPLETED or CANCELLED")
        ->required()
        ->check(CLI::IsMember({"COMPLETED", "CANCELLED"}));
  command->callback([options, name, &exit_code] {
    options->act.name = name;
    if (options->act.who.empty()) options->act.who = login_name();
    exit_code = act(*options);
  });
}

}  // namespace

void add_saga(CLI::App& app, int& exit_code) {
  auto* command = app.add_subcommand(
      "saga",
      "Inspect, retry, cancel or resolve sagas.\n\n"
      "Queries quadrille-tracker. Operator actions need the tracker's token; the affected participant\n"
      "executes them and writes the audit trail.");
  command->require_subcommand(1);
  const auto options = std::make_shared<SagaOptions>();
  add_list(*command, options, exit_code);
  add_show(*command, options, exit_code);
  add_act(*command, options, exit_code, "retry",
          "Retry a saga's stuck steps now. The participant runs them, then handles blocked messages in order.");
  add_act(*command, options, exit_code, "discard",
          "Discard a saga's only parked message. Its step never runs, and blocked messages proceed.");
  add_act(*command, options, exit_code, "cancel",
          "Request cancellation of a saga. Fires the timer that asks the pivot's owner to cancel. Refused once the "
          "pivot has decided. If the saga has the option `cancel`, --why goes into its end event, which clients may see.");
  add_act(*command, options, exit_code, "resolve",
          "Record that a STUCK saga was finished outside the system. Its timers are cancelled, and no step "
          "runs. Refused while the saga has a parked message.");
}

}  // namespace quadrille::tool
