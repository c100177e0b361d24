#include "cli/commands/commands.hpp"
#include "cli/commands/payload_file.hpp"
#include "cli/commands/person.hpp"
#include "cli/commands/project_defaults.hpp"
#include "cli/commands/saga_reference.hpp"
#include "cli/commands/source_arguments.hpp"
#include "core/percent_encoding.hpp"
#include "core/strict_json.hpp"
#include "core/time_text.hpp"
#include "operations/saga/act.hpp"
#include "operations/saga/batch.hpp"
#include "operations/saga/csv.hpp"
#include "operations/saga/show.hpp"
#include "operations/saga/tracker_client.hpp"
#include "support/terminal/table.hpp"
#include "support/terminal/watch.hpp"

#include <algorithm>
#include <csignal>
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
  std::string keys_file;
  bool dry_run = false;
  bool is_confirmed = false;
  std::uint64_t rate = 0;
  bool newest = false;
  bool personal = false;
  saga::Act act;
  saga::TrackerClient::Json members = saga::TrackerClient::Json::object();  ///< further ones of the action's request
  std::string payload_file;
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

saga::Selection selection_of(const SagaOptions& options) {
  saga::Selection selection{options.query};
  if (options.newest) selection.filters.emplace("newest", "1");
  if (!options.keys_file.empty()) selection.keys = saga::read_keys_file(options.keys_file);
  return selection;
}

void check_is_whole(const SagaOptions& options, const std::string& flag) {
  if (options.query.contains("limit") || options.query.contains("after") || options.watch)
    throw CLI::ValidationError(flag + " lists all matches once; leave out --limit, --after and --watch");
}

/// One page, or all sagas of a file of keys.
saga::TrackerClient::Json listed(const saga::TrackerClient& client, const std::string& path, const saga::Selection& selection) {
  if (selection.keys.empty()) return client.get(path, selection.filters);
  saga::TrackerClient::Json all{{"sagas", saga::TrackerClient::Json::array()}, {"next", ""}};
  saga::for_each_page(client, path, selection, [&](const auto& page) {
    for (const auto& row : page.at("sagas")) all["sagas"].push_back(row);
  });
  return all;
}

int list(const SagaOptions& options) {
  const auto client = client_of(options);
  const auto selection = selection_of(options);
  if (!selection.keys.empty()) check_is_whole(options, "--keys-file");
  if (options.format == "csv") {
    check_is_whole(options, "--format csv");
    return saga::write_sagas_csv(client, selection, std::cout) == 0 ? 1 : 0;
  }
  return terminal::show(options.watch, [&]() -> terminal::Look {
    const auto page = listed(client, terminal::as_table(options.format) ? "/api/summaries" : "/api/sagas", selection);
    return {terminal::as_table(options.format) ? saga::list_text(page, SystemClock().now())
                                               : terminal::printable_json(page.dump(2)) + "\n",
            page["sagas"].empty() ? 1 : 0};
  });
}

int list_actions(const SagaOptions& options) {
  const auto client = client_of(options);
  const auto filters = selection_of(options).filters;
  if (options.format == "csv") {
    check_is_whole(options, "--format csv");
    return saga::write_actions_csv(client, filters, std::cout) == 0 ? 1 : 0;
  }
  const auto page = client.get("/api/actions", filters);
  std::cout << (terminal::as_table(options.format) ? saga::actions_text(page)
                                                   : terminal::printable_json(page.dump(2)) + "\n");
  return page["actions"].empty() ? 1 : 0;
}

/// An operator has to know of a charge before discarding its message, and of one that an ended saga has left.
void add_open_calls(const saga::TrackerClient& client, const std::string& id, nlohmann::ordered_json& told) try {
  for (const auto& part : told.at("parts")) {
    if (part.at("state") == "RUNNING" || part.at("state") == "COMPENSATING") continue;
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
    add_open_calls(client, id, told);
    return {terminal::as_table(options.format) ? saga::saga_text(told, SystemClock().now(), summary_line(client, id))
                                               : terminal::printable_json(told.dump(2)) + "\n"};
  });
} catch (const saga::NotThere& error) {
  throw std::runtime_error(std::string(error.what()) + "; `quadrille replay` also finds sagas that the tracker lacks");
}

std::string only_saga(const saga::TrackerClient& client, const std::string& id) {
  const auto matches = matching_sagas(client, id);
  if (matches.size() > 1)
    throw std::runtime_error("several sagas match " + id + ", such as " + matches[0] + " and " + matches[1] +
                             "; pass a saga id");
  return newest_saga(id, matches);
}

SagaOptions for_action(SagaOptions options, const std::string& name) {
  options.act.name = name;
  if (options.act.who.empty()) options.act.who = login_name();
  return options;
}

int act_on_one(const SagaOptions& options) {
  const auto client = client_of(options);
  for (const auto& line : saga::act(client, only_saga(client, options.id), options.act)) std::cout << line << "\n";
  return 0;
}

volatile std::sig_atomic_t batch_is_interrupted = 0;

/// The first Ctrl-C ends a batch after its current saga, so that it can still report. A second one ends the process.
void stop_batch_on_interrupt() {
  static_cast<void>(std::signal(SIGINT, [](int) {
    batch_is_interrupted = 1;
    static_cast<void>(std::signal(SIGINT, SIG_DFL));
  }));
}

/// A filter may match other sagas a moment later, so the command that acts is the one that shows them and asks.
bool confirm(const saga::Batch& batch, const std::string& action) {
  const auto planned = std::ranges::count(batch, saga::BatchItem::State::planned, &saga::BatchItem::state);
  if (planned == 0) return true;
  std::cerr << saga::batch_text(batch, "to " + action) << "Type yes to " << action << " " << planned
            << (planned == 1 ? " saga: " : " sagas: ") << std::flush;
  std::string answer;
  std::getline(std::cin, answer);
  return answer == "yes";
}

int act_on_selection(const SagaOptions& options) {
  const auto client = client_of(options);
  auto selection = selection_of(options);
  if (!options.id.empty()) selection.keys = {only_saga(client, options.id)};
  auto batch = saga::plan_batch(client, options.act.name, selection);
  if (batch.empty()) {
    std::cerr << "quadrille: no saga matches\n";
    return 1;
  }
  if (options.dry_run) {
    std::cout << saga::batch_text(batch, "to " + options.act.name);
    return 0;
  }
  const bool needs_confirmation = options.id.empty() && !options.is_confirmed;
  if (needs_confirmation && !confirm(batch, options.act.name)) {
    std::cerr << "\nquadrille: nothing was done; answer yes, or add --yes in a script\n";
    return 2;
  }
  auto members = options.members;
  members.update({{"who", options.act.who}, {"why", options.act.why}});
  stop_batch_on_interrupt();
  const auto error = saga::run_batch(client, batch,
                                     {.members = members,
                                      .rate = options.rate,
                                      .is_stopped = [] { return batch_is_interrupted != 0; }});
  std::cout << saga::batch_text(batch, "not tried");
  const auto has = [&](saga::BatchItem::State state) { return std::ranges::count(batch, state, &saga::BatchItem::state) > 0; };
  if (!error.empty() || has(saga::BatchItem::State::planned)) {
    std::cerr << "quadrille: " << (error.empty() ? "interrupted" : terminal::printable(error))
              << "; the command is safe to repeat\n";
    return 2;
  }
  return has(saga::BatchItem::State::failed) ? 1 : 0;
}

void add_tracker(CLI::App& command, SagaOptions& options) {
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
}

void add_common(CLI::App& command, SagaOptions& options) {
  add_tracker(command, options);
  command.add_option("--format", options.format, "table or json; default: table on a terminal, json otherwise")
      ->check(CLI::IsMember({"table", "json"}));
}

/// An unset shell variable must not turn a filter into all sagas.
std::string refuse_empty(const std::string& value) { return value.empty() ? "the value is empty" : ""; }

/// Several values mean any of them.
void add_filter(CLI::App& command, SagaOptions& options, const std::string& flag, const std::string& parameter,
                const std::string& help) {
  const auto add = [&options, parameter](const std::vector<std::string>& values) {
    for (const auto& value : values) options.query.emplace(parameter, value);
  };
  command.add_option_function<std::vector<std::string>>(flag, add, help)->type_name("TEXT")->check(refuse_empty);
}

CLI::Option* add_parameter(CLI::App& command, SagaOptions& options, const std::string& flag, const std::string& parameter,
                           const std::string& help) {
  const auto add = [&options, parameter](const std::string& value) { options.query.emplace(parameter, value); };
  return command.add_option_function<std::string>(flag, add, help)->check(refuse_empty);
}

void add_selection(CLI::App& command, SagaOptions& options) {
  add_filter(command, options, "--state", "state", "RUNNING, COMPENSATING, COMPLETED, CANCELLED or STUCK");
  add_filter(command, options, "--saga", "saga", "Saga type");
  add_filter(command, options, "--step", "step", "Step that the saga waits for or is stuck at, such as payment.Charge");
  add_filter(command, options, "--key", "key", "Business key or its prefix");
  add_filter(command, options, "--id", "id", "Saga id or its prefix");
  add_filter(command, options, "--field", "field", "NAME=VALUE of a searchable field, such as account=ada");
  add_filter(command, options, "--class", "class", "Error class: technical, business, contract, configuration, overload");
  add_filter(command, options, "--error", "error", "Text in the error of a STUCK saga");
  add_filter(command, options, "--cause", "cause", "Cause of a STUCK saga, as `saga show` names it");
  add_parameter(command, options, "--older-than", "older_than", "Minimum age: 30s, 15m, 2h, 1d");
  add_parameter(command, options, "--from", "from", "Earliest start: RFC 3339, or an age")->transform(absolute_time);
  add_parameter(command, options, "--to", "to", "Only sagas started before this time")->transform(absolute_time);
  command.add_option("--keys-file", options.keys_file, "File with a whole business key or saga id on each line")
      ->check(CLI::ExistingFile);
}

void add_paging(CLI::App& command, SagaOptions& options) {
  command.add_option("--format", options.format, "table, json, or csv for all rows; default: table on a terminal, json otherwise")
      ->check(CLI::IsMember({"table", "json", "csv"}));
  add_parameter(command, options, "--limit", "limit", "Maximum number of rows, up to 1000; default 50");
  command.add_option_function<std::string>(
      "--after", [&options](const std::string& cursor) { options.query.emplace("after", cursor); },
      "Continue from the previous page's cursor");
  command.add_flag("--newest", options.newest, "List the newest first");
}

void add_list(CLI::App& saga, const std::shared_ptr<SagaOptions>& options, int& exit_code) {
  auto* command = saga.add_subcommand(
      "list",
      "List sagas, oldest first. A repeated filter means any of its values.\n\n"
      "  quadrille saga list --state STUCK\n"
      "  quadrille saga list --step shipping.Ship       sagas waiting for that step, longest wait first\n"
      "  quadrille saga list --field account=ada --format csv > ada.csv\n"
      "  quadrille saga list --state RUNNING --older-than 15m --watch\n\n"
      "Exit code: 0 sagas found, 1 none found, 2 the request to the tracker failed.");
  add_tracker(*command, *options);
  add_selection(*command, *options);
  add_paging(*command, *options);
  command->add_flag("--watch", options->watch, "Refresh every two seconds until interrupted");
  command->callback([options, &exit_code] { exit_code = list(*options); });
}

void add_actions(CLI::App& saga, const std::shared_ptr<SagaOptions>& options, int& exit_code) {
  auto* command = saga.add_subcommand(
      "actions",
      "List the operator actions on all sagas, oldest first.\n\n"
      "A name is verified if the tracker has taken it from a personal token or from its proxy.");
  add_tracker(*command, *options);
  add_filter(*command, *options, "--by", "who", "Operator's name");
  add_parameter(*command, *options, "--from", "from", "Earliest time: RFC 3339, or an age")->transform(absolute_time);
  add_parameter(*command, *options, "--to", "to", "Only actions before this time")->transform(absolute_time);
  add_paging(*command, *options);
  command->callback([options, &exit_code] { exit_code = list_actions(*options); });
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

CLI::App* add_act(CLI::App& saga, SagaOptions& options, const std::string& name, const std::string& help) {
  auto* command = saga.add_subcommand(name, help);
  add_common(*command, options);
  command->add_option("ID", options.id, saga_reference_help);
  command->add_option("--why", options.act.why, "Reason for the audit trail and the saga's history");
  command
      ->add_option("--who", options.act.who,
                   "Operator name for the audit trail and the saga's history; default: the login name. Ignored with a "
                   "named token")
      ->envname("QUADRILLE_WHO");
  return command;
}

/// An action of the tracker's dry run, on one saga or on a selection.
CLI::App* add_batch_act(CLI::App& saga, const std::shared_ptr<SagaOptions>& options, int& exit_code, const std::string& name,
                   const std::string& help) {
  auto* command = add_act(saga, *options, name,
                          help + "\n\nIn place of ID it takes the filters of `saga list`. It then shows the matching sagas, asks for "
                          "confirmation, acts on exactly those, and reports each one's result.");
  add_selection(*command, *options);
  command->add_flag("--dry-run", options->dry_run, "List what would be done to each saga");
  command->add_flag("--yes", options->is_confirmed, "Act on the sagas that match now, without asking");
  command->add_option("--rate", options->rate, "Act on at most this many sagas per second")->check(CLI::PositiveNumber);
  command->callback([options, name, &exit_code] {
    const bool has_selection = !options->query.empty() || !options->keys_file.empty();
    if (has_selection == !options->id.empty())
      throw CLI::ValidationError("name the sagas either by ID, or by filters or --keys-file");
    if (options->act.why.empty() && !options->dry_run) throw CLI::RequiredError("--why");
    const auto wanted = for_action(*options, name);
    const bool is_planned = has_selection || options->dry_run || name == "postpone";
    exit_code = is_planned ? act_on_selection(wanted) : act_on_one(wanted);
  });
  return command;
}

void add_postpone(CLI::App& saga, const std::shared_ptr<SagaOptions>& options, int& exit_code) {
  const auto set_time = [options](const std::string& text) {
    const auto delay = duration_from(text);
    if (!delay) throw CLI::ValidationError("--for: '" + text + "' is not a time such as 30m or 2h");
    options->members["until"] = to_rfc3339(SystemClock().now() + *delay);
  };
  add_batch_act(saga, options, exit_code, "postpone",
                "Move a saga's timeouts, so that a repair does not cancel it. A later timeout stays as it is.")
      ->add_option_function<std::string>("--for", set_time, "No timeout falls due within this time from now: 30m, 2h")
      ->required();
}

int record_result(const SagaOptions& options) {
  const auto client = client_of(options);
  auto request = options.members;
  request.update({{"act", "record"}, {"who", options.act.who}, {"why", options.act.why}});
  if (!options.payload_file.empty()) request["payload"] = parse_strict_json(read_payload_file(options.payload_file));
  request["saga_id"] = only_saga(client, options.id);
  const std::string participant = client.post("/api/acts", request).at("participant");
  std::cout << terminal::printable(participant + " has recorded " + request["event"].get<std::string>()) << "\n";
  return 0;
}

void add_resolve(CLI::App& saga, const std::shared_ptr<SagaOptions>& options, int& exit_code) {
  auto* command = add_act(saga, *options, "resolve",
                          "Record work that was done by hand: the result of one step, or the end of the whole saga.\n\n"
                          "With --event, the step's code does not run, and the saga goes on from that event. With --as, no\n"
                          "step runs: the saga's timers are cancelled, and its commands are refused from then on.\n\n"
                          "  quadrille saga resolve 41 --event ParcelShipped --why \"sent by courier\"\n"
                          "  quadrille saga resolve 42 --as CANCELLED --why \"repaid in cash\"");
  for (const auto* name : {"ID", "--why"}) command->get_option(name)->required();
  const auto add_member = [&](const std::string& flag, const std::string& member, const std::string& help) {
    const auto set = [options, member](const std::string& value) { options->members[member] = value; };
    return command->add_option_function<std::string>(flag, set, help);
  };
  auto* event = add_member("--event", "event", "The event that the stuck step or compensation would have recorded");
  add_member("--step", "step", "That step, such as shipping.Ship, if it is not the only stuck one")->needs(event);
  add_member("--message", "message_id", "Its message, if it has several")->needs(event);
  command->add_option("--payload", options->payload_file, "JSON file with the event's fields that its trigger does not have")
      ->check(CLI::ExistingFile)
      ->needs(event);
  command
      ->add_option("--as", options->act.outcome,
                   "Outcome of a stuck or idle saga without a parked message: COMPLETED or CANCELLED")
      ->check(CLI::IsMember({"COMPLETED", "CANCELLED"}))
      ->excludes(event);
  command->callback([options, event, &exit_code] {
    if (event->count() == 0 && options->act.outcome.empty()) throw CLI::RequiredError("--event or --as");
    const auto wanted = for_action(*options, "resolve");
    exit_code = event->count() > 0 ? record_result(wanted) : act_on_one(wanted);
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
  add_batch_act(*command, options, exit_code, "retry",
          "Retry a saga's stuck steps now. The participant runs them, then handles blocked messages in order.");
  add_batch_act(*command, options, exit_code, "discard",
          "Discard a saga's only parked message. Its step never runs, and blocked messages proceed.");
  add_batch_act(*command, options, exit_code, "cancel",
          "Request cancellation of a saga. Fires the timer that asks the pivot's owner to cancel. Refused once the "
          "pivot has decided.");
  add_postpone(*command, options, exit_code);
  add_resolve(*command, options, exit_code);
  add_actions(*command, options, exit_code);
}

}  // namespace quadrille::tool
