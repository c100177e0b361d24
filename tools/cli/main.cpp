#include "cli/called_environment.hpp"
#include "cli/commands/commands.hpp"
#include "cli/completion.hpp"
#include "cli/unknown_command.hpp"
#include "core/version.hpp"
#include "runtime/config/common_options.hpp"
#include "runtime/config/environment.hpp"
#include "support/terminal/table.hpp"

#include <initializer_list>
#include <iomanip>
#include <iostream>
#include <memory>
#include <sstream>

namespace {

/// Lists each command with only the first line of its description.
class SummaryFormatter final : public CLI::Formatter {
 public:
  std::string make_subcommand(const CLI::App* command) const override {
    const auto description = command->get_description();
    std::ostringstream line;
    line << "  " << std::left << std::setw(12) << command->get_name() << ' '
         << description.substr(0, description.find('\n')) << '\n';
    return line.str();
  }
};

/// Registers the commands in the order and groups in which --help lists them.
void add_commands(CLI::App& app, int& exit_code) {
  using namespace quadrille::tool;
  const auto add_group = [&](const char* group, std::initializer_list<void (*)(CLI::App&, int&)> commands) {
    for (const auto add : commands) {
      add(app, exit_code);
      app.get_subcommands([](CLI::App*) { return true; }).back()->group(group);
    }
  };
  add_group("Build", {add_new, add_check, add_explain, add_dev, add_coverage});
  add_group("Graph", {add_graph, add_export});
  add_group("Debug", {add_debug, add_replay, add_where, add_case, add_conform, add_archive, add_republish});
  add_group("Deploy", {add_diff, add_can_deploy, add_migrate, add_deploy, add_retire});
  add_group("Operate", {add_status, add_saga, add_parked, add_recover, add_rebuild});
  add_group("Help", {add_manual});
}

}  // namespace

int main(int argc, char** argv) {
  CLI::App app(
      "Build, graph and debug choreographed sagas over NATS JetStream and PostgreSQL.\n\n"
      "  quadrille new project cinema                 create a project\n"
      "  quadrille check contracts/shop               find design errors\n"
      "  quadrille explain QDR161                     explain a finding and its fix\n"
      "  quadrille dev run                            run NATS, PostgreSQL and the shop locally\n"
      "  quadrille coverage contracts --record FILE   report the branches that tests cover\n"
      "  quadrille graph contracts/shop --view saga   draw a saga\n"
      "  quadrille debug ORDER-ID --program PATH      find a saga's error and rerun it\n"
      "  quadrille replay --saga ID                   show a saga's history\n"
      "  quadrille where ID                           locate an event or a saga's pending work\n"
      "  quadrille case export --saga ID              save a saga for reruns and tests\n"
      "  quadrille conform contracts --nats-url URL   check recorded events against the contracts\n"
      "  quadrille archive create november.qarc       archive recorded events\n"
      "  quadrille republish --archive november.qarc  publish them again, apart from live traffic\n"
      "  quadrille can-deploy NEW --deployed OLD      check compatibility and deployment order\n"
      "  quadrille status                             show the health of all participants\n"
      "  quadrille saga list --state STUCK            list the sagas that need an operator\n"
      "  quadrille parked list --participant payment  list parked (dead-lettered) messages\n\n"
      "Exit code: 0 success, 1 findings, 2 the command failed.",
      "quadrille");
  app.set_version_flag("--version", quadrille::version_text("quadrille"));
  app.require_subcommand(1);
  int exit_code = 0;
  add_commands(app, exit_code);
  app.add_subcommand("completion",
                     "Print a bash completion script.\n\n"
                     "  source <(quadrille completion)")
      ->group("Help")
      ->callback([&app] { std::cout << quadrille::tool::bash_completion(app); });
  app.formatter(std::make_shared<SummaryFormatter>());  // set last, so that the commands do not inherit it
  quadrille::runtime::prepare_environment(app);
  quadrille::tool::read_environment_of_called_only(app);
  app.parse_complete_callback([&app] { quadrille::runtime::check_environment(app); });  // before any command runs
  try {
    app.parse(argc, argv);
  } catch (const CLI::RequiredError& error) {
    const auto unknown = quadrille::tool::unknown_command(app);
    if (unknown.empty()) return app.exit(error) == 0 ? 0 : 2;
    std::cerr << "quadrille: " << unknown << "\n";
    return 2;
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  } catch (const std::exception& error) {
    std::cerr << "quadrille: " << quadrille::terminal::printable_lines(error.what()) << "\n";
    return 2;
  }
  if (std::cout.flush()) return exit_code;
  std::cerr << "quadrille: cannot write all of the output; is the disk full?\n";
  return 2;
}
