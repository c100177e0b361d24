#pragma once

#include "jetstream/connection.hpp"

namespace quadrille::jetstream {

/// Broker::layout_changed. Used by one thread at a time.
class LayoutWatch {
 public:
  /// A participant also replies once to each proposed layout. A tool does not.
  explicit LayoutWatch(bool replies) : replies_(replies) {}

  /// False also if the server does not respond.
  [[nodiscard]] bool differs(const Connection& connection, const Topology& topology);

 private:
  bool replies_;
  std::string replied_to_;
  int consumer_count_ = 0;
};

}  // namespace quadrille::jetstream
