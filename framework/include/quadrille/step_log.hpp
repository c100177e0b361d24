#pragma once

#include "quadrille/detail/step_runtime.hpp"

#include <sstream>

namespace quadrille {

/// The participant's log, as Step::log() returns it. Each function joins its arguments with `operator<<` into one line,
/// and adds the ids of the saga, the step, its trigger and the trace. The line is written once the attempt has
/// succeeded, failed, crashed or hangs, and not for a run that is discarded.
/// Log no secrets and no personal data, because erasure cannot reach a log.
///
///     step.log().info("charged ", order.cents(), " cents");
class StepLog {
 public:
  /// @cond
  explicit StepLog(detail::Runner& runner) : runner_(&runner) {}
  /// @endcond

  template <class... Values>
  void debug(const Values&... values) const {
    write(detail::LogLevel::debug, values...);
  }
  template <class... Values>
  void info(const Values&... values) const {
    write(detail::LogLevel::info, values...);
  }
  template <class... Values>
  void warn(const Values&... values) const {
    write(detail::LogLevel::warn, values...);
  }
  template <class... Values>
  void error(const Values&... values) const {
    write(detail::LogLevel::error, values...);
  }

 private:
  template <class... Values>
  void write(detail::LogLevel level, const Values&... values) const {
    std::ostringstream text;
    text.imbue(std::locale::classic());
    text << std::boolalpha;
    (text << ... << values);
    runner_->log(level, text.str());
  }

  detail::Runner* runner_;
};

}  // namespace quadrille
