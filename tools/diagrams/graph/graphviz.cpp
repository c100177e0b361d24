#include "diagrams/graph/graphviz.hpp"

#include "diagrams/graph/filter_program.hpp"

#include <map>
#include <mutex>

namespace quadrille::graph {
namespace {

std::string run_dot(const std::string& source) {
  return run_filter({{"dot", "-Tjson0"},
                     "diagrams need the program dot: install the package graphviz, or use --format mermaid",
                     "choose a smaller --view, or draw without swimlanes"},
                    source);
}

}  // namespace

std::string run_graphviz(const std::string& source) {
  // The console asks for the same few layouts every second.
  constexpr std::size_t max_cached = 64;
  static std::mutex mutex;
  static std::map<std::string, std::string> cache;
  const std::scoped_lock lock(mutex);
  if (const auto found = cache.find(source); found != cache.end()) return found->second;
  if (cache.size() == max_cached) cache.clear();
  return cache.emplace(source, run_dot(source)).first->second;
}

}  // namespace quadrille::graph
