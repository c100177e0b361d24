#include "diagrams/graph/graphviz.hpp"

#include "core/text_file.hpp"
#include "local_servers/embedded/child_process.hpp"

#include <fstream>
#include <mutex>
#include <sys/mman.h>
#include <system_error>
#include <unistd.h>

namespace quadrille::graph {
namespace {

/// A file in memory, because the tracker may run on a read-only file system.
class AnonymousFile {
 public:
  AnonymousFile() : descriptor_(memfd_create("graphviz", 0)) {
    if (descriptor_ < 0) throw std::system_error(errno, std::generic_category(), "cannot create a file for Graphviz");
  }
  ~AnonymousFile() { close(descriptor_); }
  AnonymousFile(const AnonymousFile&) = delete;
  AnonymousFile& operator=(const AnonymousFile&) = delete;

  /// Also valid in a child process.
  [[nodiscard]] std::string path() const { return "/proc/self/fd/" + std::to_string(descriptor_); }

 private:
  int descriptor_;
};

std::string run_dot(const std::string& source) {
  if (embedded::find_program("dot").empty())
    throw std::runtime_error(
        "SVG and HTML diagrams need the program dot: install the package graphviz, or use --format mermaid");
  const AnonymousFile input;
  const AnonymousFile output;
  const AnonymousFile errors;
  std::ofstream(input.path()) << source;
  embedded::ChildProcess dot(
      {.arguments = {"dot", "-Tjson0", "-o", output.path(), input.path()}, .output = errors.path()});
  const auto exit_code = dot.wait(std::chrono::minutes(1));
  if (exit_code == 0) return read_file_bytes(output.path(), 64);
  throw std::runtime_error(std::string(exit_code ? "Graphviz failed" : "Graphviz timed out") +
                           "; choose a smaller --view, or draw without swimlanes. " +
                           read_file_bytes(errors.path(), 1).substr(0, 300));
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
