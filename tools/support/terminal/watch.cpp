#include "support/terminal/watch.hpp"

#include "support/terminal/table.hpp"

#include <chrono>
#include <exception>
#include <iostream>
#include <thread>
#include <unistd.h>

namespace quadrille::terminal {
namespace {

constexpr std::chrono::seconds between_looks{2};
constexpr const char* clear_screen = "\x1b[H\x1b[2J";

}  // namespace

int show(bool again, const std::function<Look()>& look) {
  for (auto shown = look();;) {
    std::cout << (again && isatty(STDOUT_FILENO) != 0 ? clear_screen : "") << shown.text << std::flush;
    if (!again) return shown.exit_code;
    std::this_thread::sleep_for(between_looks);
    try {
      shown = look();
    } catch (const std::exception& error) {
      shown = {printable(error.what()) + "\n", 2};
    }
  }
}

bool as_table(const std::string& format) { return format.empty() ? isatty(STDOUT_FILENO) != 0 : format == "table"; }

}  // namespace quadrille::terminal
