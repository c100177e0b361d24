#pragma once

#include "tracker/verdict/standing.hpp"

#include <cstddef>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace quadrille::tracker {

/// The stuck messages of all sagas, and the open sagas that may wait behind them. It is filled as sagas are judged, and
/// the tracker judges every open saga when it starts. Thread-safe.
class Holdups {
 public:
  /// The stuck messages on the trail's streams.
  [[nodiscard]] std::vector<history::Holdup> before(const Trail& trail) const;
  /// Takes note of a saga that was judged.
  void note(const Trail& trail, const std::vector<Standing>& parts);
  /// Sagas to judge again, because a message ahead of them has become stuck or has gone on.
  [[nodiscard]] std::vector<std::string> take_affected(std::size_t limit);

 private:
  struct Stream {
    std::map<std::string, std::vector<history::Holdup>> stuck;  ///< by saga
    std::set<std::string> followers;                            ///< open sagas with an event after another saga's
  };
  mutable std::mutex mutex_;
  std::map<StreamName, Stream> streams_;
  std::set<std::string> affected_;
};

}  // namespace quadrille::tracker
