#pragma once

#include "local_servers/embedded/child_process.hpp"

#include <fstream>
#include <functional>
#include <string>

namespace quadrille::tool {

/// Groups lines on disk with sort(1), so that memory does not grow with their number. Throws std::runtime_error if that
/// fails.
class GroupedLines {
 public:
  /// The group has no control character, and the line has no line feed.
  void add(const std::string& group, const std::string& line);
  /// Passes the lines group by group, each group in the order of add(). Nothing can be added afterwards.
  void each(const std::function<void(const std::string& group, const std::string& line)>& take);

 private:
  [[noreturn]] void fail() const;

  const embedded::TemporaryFolder folder_;
  const std::string file_ = folder_.path() / "lines";
  std::ofstream unsorted_{file_};
  bool is_sorted_ = false;
};

}  // namespace quadrille::tool
