// A program with several participants: runs the selected one, or starts itself once for each.
#include "contract/declared.hpp"
#include "quadrille/exit_code.hpp"
#include "quadrille/run.hpp"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <iostream>
#include <map>
#include <optional>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace quadrille {
namespace {

using Words = std::vector<std::string>;

std::vector<char*> as_argv(Words& words) {
  std::vector<char*> pointers;
  for (auto& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  return pointers;
}

/// Removes `--participant NAME` from the arguments. Without the flag, the environment selects the participant.
std::optional<std::string> take_selection(Words& arguments) {
  constexpr std::string_view flag = "--participant";
  for (auto at = arguments.begin() + 1; at != arguments.end(); ++at) {
    const bool joined = at->starts_with("--participant=");
    if (!joined && *at != flag) continue;
    const bool has_next = !joined && at + 1 != arguments.end();
    auto name = joined ? at->substr(flag.size() + 1) : has_next ? at[1] : std::string();
    arguments.erase(at, at + (has_next ? 2 : 1));
    return name;
  }
  const char* const variable = std::getenv("QUADRILLE_PARTICIPANT");
  return variable == nullptr || *variable == '\0' ? std::nullopt : std::optional<std::string>(variable);
}

std::string with_name(std::string text, const std::string& name) {
  constexpr std::string_view mark = "{participant}";
  for (auto at = text.find(mark); at != std::string::npos; at = text.find(mark, at + name.size()))
    text.replace(at, mark.size(), name);
  return text;
}

/// Turns `--NAME.flag` into `--flag`, and drops such flags of the other participants.
Words arguments_of(const std::string& name, const Words& names, const Words& all) {
  Words own;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const auto owner =
        std::ranges::find_if(names, [&](const auto& one) { return all[i].starts_with("--" + one + "."); });
    if (owner == names.end())
      own.push_back(with_name(all[i], name));
    else if (*owner == name)
      own.push_back("--" + with_name(all[i].substr(name.size() + 3), name));
    else if (all[i].find('=') == std::string::npos && i + 1 < all.size() && !all[i + 1].starts_with("--"))
      ++i;
  }
  return own;
}

void fill_environment(const std::string& name) {
  std::map<std::string, std::string> variables;
  for (char** entry = environ; *entry != nullptr; ++entry)
    if (const std::string text(*entry); text.starts_with("QUADRILLE_"))
      variables.emplace(text.substr(0, text.find('=')), with_name(text.substr(text.find('=') + 1), name));
  for (const auto& [variable, value] : variables) ::setenv(variable.c_str(), value.c_str(), 1);
}

pid_t start_process(Words arguments, const std::string& name) {
  arguments.insert(arguments.end(), {"--participant", name});
  const auto argv = as_argv(arguments);
  const auto parent = ::getpid();
  const auto child = ::fork();
  if (child != 0) return child;
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  if (::getppid() == parent) ::execv("/proc/self/exe", argv.data());
  ::_exit(set_up_is_wrong);
}

/// Runs one process per participant. When one ends, the others are stopped, so that a supervisor restarts them
/// together.
int run_all(const Words& arguments, const Words& names) {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int number : {SIGINT, SIGTERM, SIGCHLD}) sigaddset(&signals, number);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  std::signal(SIGCHLD, SIG_DFL);
  int exit_code = 0;
  std::map<pid_t, std::string> running;
  for (const auto& name : names) {
    if (const auto child = start_process(arguments, name); child > 0) {
      running.emplace(child, name);
    } else {
      std::cerr << "cannot start participant " << name << ": " << std::strerror(errno) << "\n";
      exit_code = 1;
    }
  }
  for (bool stop = exit_code != 0, stopping = false; !running.empty();) {
    if (stop && !std::exchange(stopping, true))
      for (const auto& [child, name] : running) ::kill(child, SIGTERM);
    const timespec interval{1, 0};  // another thread of the program may take SIGCHLD
    const int number = sigtimedwait(&signals, nullptr, &interval);
    stop = stop || number == SIGINT || number == SIGTERM;
    const auto ended = std::erase_if(running, [&](const auto& child) {
      int status = 0;
      if (::waitpid(child.first, &status, WNOHANG) == 0) return false;
      const bool was_stopped =
          stop && WIFSIGNALED(status) && (WTERMSIG(status) == SIGTERM || WTERMSIG(status) == SIGINT);
      const int code = was_stopped ? 0 : WIFEXITED(status) ? WEXITSTATUS(status) : 1;
      if (code != 0) std::cerr << "participant " + child.second + " has failed; stopping all participants\n";
      if (exit_code == 0) exit_code = code;
      return true;
    });
    stop = stop || ended > 0;
  }
  return exit_code;
}

std::string several_usage(const std::string& program, const Words& names) {
  std::string list;
  for (const auto& name : names) list += (list.empty() ? "" : ", ") + name;
  return "This program holds the participants " + list + ".\n\n" +
         "  --participant NAME   Run one of them (env: QUADRILLE_PARTICIPANT). Add --help for its settings\n" +
         "  --NAME.FLAG VALUE    Pass a setting to one participant only\n\n" +
         "Without --participant, each runs in a process of its own. Each needs its own database, so {participant} "
         "in\n" +
         "a flag or a QUADRILLE_ variable stands for its name:\n\n  " + program +
         " --database-url 'dbname={participant}' --" + names.front() + ".http 127.0.0.1:8080\n";
}

}  // namespace

int detail::run_several(int argc, char** argv, const std::vector<Runnable>& participants) {
  Words arguments(argv, argv + argc);
  Words names;
  for (const auto& participant : participants)
    names.emplace_back(contract::participant_option(*participant.contract).name());
  const auto selected = take_selection(arguments);
  const auto has = [&](const char* flag) { return std::ranges::count(arguments, flag) > 0; };
  const auto refuse = [&](const std::string& cause) {
    std::cerr << cause << "\n\n" << several_usage(arguments.front(), names);
    return set_up_is_wrong;
  };
  if (!selected && !has("--version")) {
    if (has("--help") || has("-h")) {
      std::cout << several_usage(arguments.front(), names);
      return 0;
    }
    if (has("--print-config") || has("--manual") || (argc > 1 && !arguments[1].starts_with('-')))
      return refuse("This command needs --participant NAME.");
    return run_all(arguments, names);
  }
  const auto found = std::ranges::find(names, selected.value_or(names.front()));
  if (found == names.end())
    return refuse("--participant or QUADRILLE_PARTICIPANT: there is no participant '" + selected.value_or("") + "'.");
  fill_environment(*found);
  ::unsetenv("QUADRILLE_PARTICIPANT");
  auto own = arguments_of(*found, names, arguments);
  const auto participant = participants[found - names.begin()].make();
  return run(static_cast<int>(own.size()), as_argv(own).data(), *participant);
}

}  // namespace quadrille
