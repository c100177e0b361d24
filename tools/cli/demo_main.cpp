// The command-line tool with only the commands that tools/demo runs, so that the demo does not compile the others.
#include "cli/command_line.hpp"
#include "cli/commands/commands.hpp"

int main(int argc, char** argv) {
  using namespace quadrille::tool;
  return run_command_line("The commands that tools/demo shows. `ninja -C build/dev installable` builds the whole tool.",
                          {{"Demo", {add_dev, add_check, add_graph, add_replay}}}, argc, argv);
}
