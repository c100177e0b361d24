#pragma once

#include "runtime/common/outages.hpp"

#include <exception>
#include <functional>
#include <set>

namespace quadrille::runtime {

/// Holds back the requests of one run of a step while their provider is away, and tells Outages how the others end.
class ProviderGate {
 public:
  /// The references outlive this object.
  ProviderGate(Outages& outages, const std::string& step, std::string job, TimePoint now)
      : outages_(outages), step_(step), job_(std::move(job)), now_(now) {}

  struct Terms {
    /// The unknown result of this call has ended an earlier attempt, so its step is known not to go on without it.
    bool was_uncaught = false;
    /// Whether the exception that is being handled comes from the runtime or the database.
    std::function<bool()> is_own_error;
  };
  /// Runs `request`, unless the provider is away. Its temporary failures count towards an outage.
  void send(const std::string& provider, const std::function<void()>& request, const Terms& terms);
  /// Throws now if the provider is away, and then lets its next request pass.
  void admit_early(const std::string& provider);

  /// The step has caught an error of a call, and has returned.
  void note_step_went_on() const;
  /// Set if the exception that is being handled is due to an outage.
  [[nodiscard]] std::optional<Outages::Wait> current_outage() const;

 private:
  /// Throws if the provider is away. `step` is as in Outages::admit().
  void admit(const std::string& provider, const std::string& step);
  void note_error(const std::string& provider);

  Outages& outages_;
  const std::string& step_;
  const std::string job_;
  const TimePoint now_;
  std::set<std::string> reaching_;       ///< a request within an admitted one must not wait for a probe of its own
  std::string admitted_;                 ///< the provider of the next request, after admit_early()
  std::set<std::string> unanswered_by_;  ///< the providers at which a request of this run has had an unknown result
  std::exception_ptr outage_error_;      ///< the last error that was due to an outage
  std::optional<Outages::Wait> outage_;
};

}  // namespace quadrille::runtime
