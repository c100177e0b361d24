#include "cli/commands/grouped_lines.hpp"

#include <stdexcept>
#include <utility>

namespace quadrille::tool {

void GroupedLines::add(const std::string& group, const std::string& line) {
  if (!(unsorted_ << group << '\t' << line << '\n')) fail();
}

void GroupedLines::each(const std::function<void(const std::string&, const std::string&)>& take) {
  if (!std::exchange(is_sorted_, true)) {
    if (!unsorted_.flush()) fail();
    embedded::ChildProcess sort(
        {.arguments = {"sort", "-s", "-t\t", "-k1,1", "-S32M", "-T", folder_.path(), "-o", file_, file_},
         .environment = {{"LC_ALL", "C"}}});
    if (sort.wait(std::chrono::days(1)) != 0) fail();
  }
  std::ifstream sorted(file_);
  for (std::string group, line; getline(getline(sorted, group, '\t'), line);) take(group, line);
}

void GroupedLines::fail() const {
  throw std::runtime_error("cannot sort " + file_ + "; set TMPDIR to a folder with room for a line per message");
}

}  // namespace quadrille::tool
