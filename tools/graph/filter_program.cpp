#include "graph/filter_program.hpp"

#include "core/text_file.hpp"
#include "local_servers/embedded/child_process.hpp"

#include <fstream>
#include <sys/mman.h>
#include <system_error>
#include <unistd.h>

namespace quadrille::graph {
namespace {

/// A file in memory, because the tracker may run on a read-only file system.
class AnonymousFile {
 public:
  AnonymousFile() : descriptor_(memfd_create("picture", 0)) {
    if (descriptor_ < 0) throw std::system_error(errno, std::generic_category(), "cannot create a temporary file");
  }
  ~AnonymousFile() { close(descriptor_); }
  AnonymousFile(const AnonymousFile&) = delete;
  AnonymousFile& operator=(const AnonymousFile&) = delete;

  /// Also valid in a child process.
  [[nodiscard]] std::string path() const { return "/proc/self/fd/" + std::to_string(descriptor_); }

 private:
  int descriptor_;
};

}  // namespace

std::string run_filter(const FilterProgram& program, const std::string& input) {
  const auto& name = program.arguments.front();
  const auto executable = embedded::find_program(name);
  if (executable.empty()) throw std::runtime_error(program.if_missing);
  const AnonymousFile source;
  const AnonymousFile output;
  const AnonymousFile errors;
  std::ofstream(source.path()) << input;
  // The shell keeps the output apart from warnings. dot's own -o takes only the first graph of its input.
  std::vector<std::string> arguments{"/bin/sh", "-c", R"(exec "$@" >"$0")", output.path(), executable.string()};
  arguments.insert(arguments.end(), program.arguments.begin() + 1, program.arguments.end());
  arguments.push_back(source.path());
  embedded::ChildProcess child({.arguments = arguments, .output = errors.path()});
  const auto exit_code = child.wait(std::chrono::minutes(1));
  if (exit_code == 0) return read_file_bytes(output.path(), 64);
  throw std::runtime_error(name + (exit_code ? " failed; " : " timed out; ") + program.if_failed + ". " +
                           read_file_bytes(errors.path(), 1).substr(0, 300));
}

}  // namespace quadrille::graph
