#pragma once

#include "operations/erasure/decisions.hpp"
#include "operations/recover/deployment.hpp"

namespace quadrille::recover {

/// The erased values that a restore has brought back. Steps may have copied them since, and no decision covers a copy.
class ReturnedValues {
 public:
  ReturnedValues(const Deployment& deployment, const erasure::Decisions& decisions)
      : deployment_(deployment), decisions_(decisions), values_(*deployment.options.types) {}

  /// Takes an event of a saga whose values may be back, in this event or in another row.
  void add(const Event& event);
  /// Waits for the steps that may be running with the values.
  void await_steps() const;

  /// Searches all databases for later sagas that have copied the values. If the options ask for it, each becomes a
  /// review item, in `keeper` or else in its own database, and so outlasts the repair. Returns true if there is none.
  [[nodiscard]] bool review_copies(const Database* keeper = nullptr);

 private:
  struct Returned {
    std::set<std::string> sagas{};
    std::set<std::string> keys{};
    std::set<std::string> values{};
    std::set<std::string> texts{};  ///< the distinctive ones, which also count as a part of another value
  };
  [[nodiscard]] std::set<std::string> sagas_with_copies(const Database& database, const erasure::Pass& pass,
                                                        const Returned& returned);
  [[nodiscard]] bool has_review_item(const std::string& saga_id, const std::string& reason) const;

  const Deployment& deployment_;
  const erasure::Decisions& decisions_;
  erasure::PersonalValues values_;
  std::map<erasure::Pass, Returned> passes_;  ///< for each saga and person, the latest
  Texts event_ids_;
  std::set<std::pair<std::string, std::string>> listed_;  ///< references with saga ids
};

}  // namespace quadrille::recover
