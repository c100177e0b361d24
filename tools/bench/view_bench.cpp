#include "bench/view_bench.hpp"

#include "bench/estate/estate.hpp"
#include "core/text_file.hpp"
#include "local_servers/embedded/child_process.hpp"

#include <nlohmann/json.hpp>

#include <iomanip>
#include <iostream>
#include <sstream>

namespace quadrille::bench {
namespace {

struct TimedView {
  std::string name;
  std::string file;
  std::vector<std::string> arguments;
};

/// The names of things in a generated system.
struct ViewSubjects {
  std::string group;
  std::string service;
  std::string event;
};

std::vector<TimedView> views_to_time(const ViewSubjects& subjects) {
  return {{"first", "out.svg", {}},
          {"first as PNG", "out.png", {}},
          {"first as PDF", "out.pdf", {}},
          {"overview", "out.svg", {"--view", "overview"}},
          {"services", "out.svg", {"--view", "services"}},
          {"group", "out.svg", {"--view", "group:" + subjects.group}},
          {"service, depth 3", "out.svg", {"--view", "service:" + subjects.service + ":3"}},
          {"service, messages", "out.svg", {"--view", "service:" + subjects.service, "--messages"}},
          {"upstream", "out.svg", {"--view", "upstream:" + subjects.event}},
          {"downstream", "out.svg", {"--view", "downstream:" + subjects.event}},
          {"whole report", "out.html", {}}};
}

/// Returns what the tool printed.
std::string run_graph(const std::filesystem::path& folder, std::vector<std::string> arguments) {
  const auto tool = std::filesystem::read_symlink("/proc/self/exe").parent_path() / "quadrille";
  arguments.insert(arguments.begin(), {tool.string(), "graph", "system"});
  std::filesystem::remove(folder / "log");
  embedded::ChildProcess process({.arguments = arguments, .output = folder / "log", .directory = folder});
  const auto exit_code = process.wait(std::chrono::minutes(10));
  auto output = read_file_bytes(folder / "log", 64);
  if (exit_code != 0) throw std::runtime_error("quadrille graph failed: " + output);
  return output;
}

/// The first group of the overview, and the first message between services with its sender.
ViewSubjects find_subjects(const std::filesystem::path& folder) {
  ViewSubjects subjects;
  std::istringstream table(run_graph(folder, {"--view", "services"}));
  std::string heading;
  std::string receiver;
  std::getline(table, heading);
  table >> subjects.service >> receiver >> subjects.event;
  const auto overview = run_graph(folder, {"--view", "overview", "--format", "dot"});
  const auto name = overview.find("group:") + 6;
  subjects.group = overview.substr(name, overview.find('"', name) - name);
  return subjects;
}

void time_views(const std::string& input, std::size_t services, const estate::Estate& system,
                nlohmann::ordered_json& rows) {
  std::cerr << "drawing " << services << " services from " << input << " ...\n";
  const embedded::TemporaryFolder folder;
  system.write(folder.path() / "system");
  for (auto& view : views_to_time(find_subjects(folder.path()))) {
    view.arguments.insert(view.arguments.end(), {"-o", view.file});
    const auto start = std::chrono::steady_clock::now();
    run_graph(folder.path(), view.arguments);
    const std::chrono::duration<double> time = std::chrono::steady_clock::now() - start;
    rows.push_back({{"input", input},
                    {"services", services},
                    {"view", view.name},
                    {"seconds", time.count()},
                    {"kb", std::filesystem::file_size(folder.path() / view.file) / 1000}});
  }
}

}  // namespace

std::string measure_views(bool quick, bool as_json) {
  auto rows = nlohmann::ordered_json::array();
  for (const std::size_t services : {5U, 50U, 500U}) {
    if (quick && services > 50) break;
    time_views("AsyncAPI", services, estate::generate_asyncapi(1, services), rows);
    if (services > 5) time_views("Protobuf", services, estate::generate(1, {services, services * 3 / 5, 1}), rows);
  }
  if (as_json) return nlohmann::ordered_json{{"views", rows}}.dump(2) + "\n";
  std::ostringstream table;
  const auto line = [&](const auto& input, const auto& services, const auto& view, const auto& time, const auto& size) {
    table << std::setw(8) << input << std::setw(10) << services << std::setw(20) << view << std::setw(9) << time
          << std::setw(8) << size << "\n";
  };
  table << std::fixed << std::setprecision(2);
  line("input", "services", "view", "seconds", "kB");
  for (const auto& row : rows)
    line(row["input"].get<std::string>(), row["services"].get<int>(), row["view"].get<std::string>(),
         row["seconds"].get<double>(), row["kb"].get<int>());
  return table.str();
}

}  // namespace quadrille::bench
