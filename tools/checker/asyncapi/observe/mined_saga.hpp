#pragma once

#include "checker/asyncapi/observe/causes.hpp"

#include <functional>
#include <map>

namespace quadrille::observe {

/// The limits that keep the memory of mine_saga() bounded.
inline constexpr std::size_t max_types = 200;
inline constexpr std::size_t max_run_length = 250;

/// The flow that many runs of a saga show.
struct MinedSaga {
  struct Count {
    std::size_t count = 0;
    std::string example = {};  ///< the key of a run

    void add(const std::string& key) {
      if (count++ == 0) example = key;
    }
  };
  struct Link : Count {
    TimePoint::duration median = {};  ///< within 1 %
    bool usual = false;
    bool loops = false;     ///< it leads back to an earlier type
    bool recorded = false;  ///< a causation id shows it
  };

  std::vector<std::size_t> order;             ///< the types that occur, causes first
  std::map<std::size_t, std::size_t> counts;  ///< of messages, by type
  std::map<std::size_t, Count> starts;
  std::map<std::size_t, Count> endings;
  std::map<TypePair, Link> links;
  Count usual;  ///< the runs that have exactly the most frequent set of links
  std::size_t usual_ending = 0;
  std::size_t runs = 0;        ///< that are counted above
  std::size_t open = 0;        ///< of those, the ones that may still go on, and so have no ending
  std::size_t incomplete = 0;  ///< left out, because their beginning is missing
};

struct RunSource {
  std::size_t types = 0;
  /// Passes every run. It is called twice.
  std::function<void(const std::function<void(const SagaRun&)>&)> each;
  std::map<TypePair, Evidence> evidence = {};
  TimePoint from = {};              ///< earlier messages may be missing
  TimePoint to = TimePoint::max();  ///< later ones are unknown
};

[[nodiscard]] MinedSaga mine_saga(const RunSource& source);

}  // namespace quadrille::observe
