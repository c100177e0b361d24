#include "graph/graphviz.hpp"

#include "graph/filter_program.hpp"

#include <map>
#include <mutex>
#include <stdexcept>

namespace quadrille::graph {
namespace {

std::string run_dot(const std::string& source) {
  return run_filter({{"dot", "-Tjson0"},
                     "diagrams need the program dot: install the package graphviz, or use --format mermaid",
                     "choose a smaller --view, or draw without swimlanes"},
                    source);
}

/// The console asks for the same few layouts every second.
std::string run_dot_cached(const std::string& source) {
  constexpr std::size_t max_cached = 64;
  static std::mutex mutex;
  static std::map<std::string, std::string> cache;
  const std::scoped_lock lock(mutex);
  if (const auto found = cache.find(source); found != cache.end()) return found->second;
  if (cache.size() == max_cached) cache.clear();
  return cache.emplace(source, run_dot(source)).first->second;
}

}  // namespace

std::vector<std::string> run_graphviz(const std::vector<std::string>& sources, bool cached) {
  if (sources.empty()) return {};
  std::string all;
  for (const auto& source : sources) all += source;
  const auto output = cached ? run_dot_cached(all) : run_dot(all);
  constexpr std::string_view end_of_graph = "\n}\n";  // all other braces are indented
  std::vector<std::string> graphs;
  for (std::size_t at = 0; graphs.size() < sources.size();) {
    const auto end = output.find(end_of_graph, at);
    if (end == std::string::npos) throw std::runtime_error("dot did not lay out every graph");
    graphs.push_back(output.substr(at, end + end_of_graph.size() - at));
    at = end + end_of_graph.size();
  }
  return graphs;
}

}  // namespace quadrille::graph
