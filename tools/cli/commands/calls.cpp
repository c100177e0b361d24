#include "cli/commands/commands.hpp"
#include "cli/commands/participant_arguments.hpp"
#include "cli/commands/person.hpp"
#include "core/text_file.hpp"
#include "core/time_text.hpp"
#include "core/timestamp.hpp"
#include "core/withdrawal.hpp"
#include "support/deployment/asker.hpp"
#include "support/terminal/table.hpp"
#include "support/terminal/watch.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <iostream>
#include <iterator>
#include <memory>

namespace quadrille::tool {
namespace {

constexpr const char* calls_listing = "`quadrille calls list` shows the calls with an unknown result";

struct CallsOptions : ParticipantArguments {
  Person person;
  std::string format;
  std::string key;
  std::optional<std::string> answer;
  std::string answer_file;
  std::string step;
  bool resend = false;
};

int list_calls(CallsOptions options) {
  control::v1::Ask question;
  question.mutable_list_calls();
  int exit_code = 0;
  auto json = nlohmann::ordered_json::array();
  std::vector<std::vector<std::string>> rows{{"PARTICIPANT", "STEP", "AGGREGATE", "AGE", "RESULT", "RETRIED", "KEY"}};
  for (const auto& participant : options.participants()) try {
      options.participant = participant;
      const auto answer = options.ask(question);
      if (answer.has_failure()) exit_code = report_failure(answer, calls_listing);
      if (answer.calls().more()) std::cerr << participant << " has more calls with an unknown result\n";
      for (const auto& call : answer.calls().call()) {
        const bool has_failed = is_withdrawal(call.step()) && !call.pending();
        const auto started = to_time(call.started_at());
        rows.push_back({participant, call.step(), call.aggregate(), terminal::age_text(SystemClock().now() - started),
                        call.answered() ? "answered"
                        : has_failed    ? "failed"
                                        : "unknown",
                        call.pending() ? "yes" : "no", call.key()});
        json.push_back({{"participant", participant},
                        {"step", call.step()},
                        {"aggregate", call.aggregate()},
                        {"saga_id", call.saga_id()},
                        {"started_at", to_rfc3339(started)},
                        {"answered", call.answered()},
                        {"retried", call.pending()},
                        {"key", call.key()}});
      }
    } catch (const asking::Silent& silent) {
      std::cerr << "quadrille: " << silent.what() << "\n";
      exit_code = 2;
    }
  if (!terminal::as_table(options.format))
    std::cout << terminal::printable_json(json.dump(2)) << "\n";
  else if (!json.empty() || exit_code == 0)
    std::cout << (json.empty() ? "no call has an unknown result\n" : terminal::table(rows));
  if (terminal::as_table(options.format) &&
      std::ranges::any_of(json, [](const auto& call) { return call["answered"] == true; }))
    std::cout
        << "The provider has applied an answered call. Retry its step, or reverse the call before you dismiss it.\n";
  return exit_code;
}

/// The key of a Step::call() is unique among participants, so each is asked until one knows it.
control::v1::Answer ask_owner(CallsOptions options, const control::v1::Ask& act) {
  if (options.participant.empty() && (options.key.empty() || options.key.contains(':')))
    throw CLI::RequiredError("--participant, with --step or a key that contains a colon,");
  control::v1::Answer answer;
  answer.mutable_failure()->set_text("no participant is registered; pass --participant");
  std::exception_ptr silence;
  for (const auto& participant : options.participants()) try {
      options.participant = participant;
      answer = options.ask(act);
      if (!answer.has_failure() || answer.failure().kind() != control::v1::Failure::NOT_FOUND) return answer;
    } catch (const asking::Silent&) {
      silence = std::current_exception();
    }
  if (silence) std::rethrow_exception(silence);  // it may be the one that has the call
  return answer;
}

int resend_calls(const CallsOptions& options, control::v1::Ask act) {
  auto& resend = *act.mutable_resend_calls();
  options.step.empty() ? resend.set_key(options.key) : resend.set_step(options.step);
  for (int count = 0;;) {
    const auto answer = ask_owner(options, act);
    if (answer.has_failure()) return report_failure(answer, calls_listing);
    for (const auto& key : answer.done().message_id())
      std::cout << "to be resent: " << terminal::printable(key) << "\n";
    count += answer.done().message_id_size();
    *resend.mutable_sent_before() = answer.done().next().first_failed_at();
    if (answer.done().more()) continue;
    if (count == 0) std::cerr << "quadrille: no call of that step waits to be resent; " << calls_listing << "\n";
    return count == 0 ? 1 : 0;
  }
}

int settle_call(const CallsOptions& options) {
  options.person.check();
  control::v1::Ask act;
  act.set_who(options.person.name());
  act.set_why(options.person.why);
  if (options.resend) return resend_calls(options, act);
  auto& settle = *act.mutable_settle_call();
  settle.set_key(options.key);
  if (options.answer) settle.set_answer(*options.answer);
  constexpr std::size_t max_answer_mib = 64;  // the largest message that NATS can be set to carry
  if (!options.answer_file.empty()) settle.set_answer(read_file_bytes(options.answer_file, max_answer_mib));
  const auto answer = ask_owner(options, act);
  if (answer.has_failure()) return report_failure(answer, calls_listing);
  std::cout << (settle.has_answer() ? "answered: " : "dismissed: ") << terminal::printable(options.key) << "\n";
  return 0;
}

}  // namespace

void add_calls(CLI::App& app, int& exit_code) {
  auto options = std::make_shared<CallsOptions>();
  auto* calls = app.add_subcommand(
      "calls",
      "List and decide outside calls whose result is unknown.\n\n"
      "A participant repeats such a call under its idempotency key until it is answered or its resend\n"
      "window ends. Then look the key up at the provider and decide the call. The action is written to the\n"
      "participant's audit trail and recorded as ActTaken. A call whose step has given up is reported\n"
      "with your answer until its command is sent again, a compensation gets it, or you dismiss it.\n\n"
      "  quadrille calls list\n"
      "  quadrille calls settle 7c1e... --answer ch_81 --why \"ticket 41\"\n"
      "  quadrille calls settle 7c1e... --dismiss --why \"never arrived\"\n"
      "  quadrille calls settle --participant payment --step Charge --resend --why \"the provider was down\"");
  calls->require_subcommand(1);
  auto* list = calls->add_subcommand(
      "list", "List the calls with an unknown result, and the answered ones whose step is stuck or has given up");
  options->add_to(*list, true);
  list->add_option("--format", options->format, "table or json; default: table on a terminal, json otherwise")
      ->check(CLI::IsMember({"table", "json"}));
  list->callback([options, &exit_code] { exit_code = list_calls(*options); });

  auto* settle = calls->add_subcommand("settle", "Record what became of a call, and retry its step now");
  options->add_to(*settle, true);
  auto* bare_key =
      settle->add_option("idempotency-key", options->key, "The call, as `calls list` or an error names it");
  auto* key = settle->add_option("--key", options->key, "The same as a flag")->excludes(bare_key);
  auto* answer = settle->add_option(
      "--answer", options->answer,
      "The step continues with this answer: a string, a number, true or false, as its "
      "call returns it, or the JSON body for the provider client. Any text will do for a call that returns nothing");
  auto* file =
      settle->add_option("--answer-file", options->answer_file, "The same from a file, such as a serialized message")
          ->check(CLI::ExistingFile)
          ->excludes(answer);
  const std::string dismiss_help =
      "The provider has not applied the call, or you have reversed it. A step that still needs it sends it under a "
      "new key, which also gets past a stored error";
  auto* dismiss = settle->add_flag("--dismiss")->description(dismiss_help)->excludes(answer, file);
  auto* resend = settle
                     ->add_flag("--resend", options->resend,
                                "Send the call again under its key. Use this only if the provider "
                                "has not applied it, or still knows the key")
                     ->excludes(answer, file, dismiss);
  auto* step =
      settle->add_option("--step", options->step, "In place of a key: all unknown calls that this step still tries")
          ->needs(resend)
          ->excludes(key, bare_key);
  options->person.add_to(*settle);
  settle->callback([=, &exit_code] {
    if (bare_key->count() + key->count() + step->count() == 0) throw CLI::RequiredError("A call's key");
    if (answer->count() + file->count() + dismiss->count() == 0 && !options->resend)
      throw CLI::RequiredError("--answer, --answer-file, --dismiss or --resend");
    exit_code = settle_call(*options);
  });
}

}  // namespace quadrille::tool
