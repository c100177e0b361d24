#pragma once

#include "runtime/calls/call_journal.hpp"
#include "runtime/steps/timer_plan.hpp"

namespace quadrille::runtime {

/// What commits with the events of steps.
struct SideRows {
  TimerPlan timers;
  std::vector<std::string> ended_sagas;
  std::vector<std::string> ended_holders;  ///< those of them that may have left holds
  CallsByName calls;
  std::vector<WaitingMessage> retries;  ///< of withdrawals and commands
  std::vector<WaitingMessage> exports;

  void add(const SideRows& later);
  void write(const Part& part, Transaction& transaction, TimePoint now) const;
};

}  // namespace quadrille::runtime
