#pragma once

#include "campaigns/faults/scene.hpp"

#include <pqxx/connection>

#include <atomic>
#include <cstddef>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace quadrille::chaos {

/// Looks at money and stock all the time, also in the middle of things: what is held is what the holds say, to the cent
/// and the piece.
class Watch {
 public:
  explicit Watch(Scene& scene);

  [[nodiscard]] std::size_t looks() const { return looks_; }
  /// One sentence each.
  [[nodiscard]] std::vector<std::string> violations();

 private:
  /// By that connection, which is opened where there is none.
  void look(const std::string& participant, std::optional<pqxx::connection>& connection);

  Scene& scene_;
  std::atomic<std::size_t> looks_{0};
  std::mutex mutex_;
  std::vector<std::string> violations_;
  std::jthread thread_;
};

}  // namespace quadrille::chaos
