#pragma once

#include "core/recurring.hpp"
#include "ports/broker.hpp"
#include "runtime/steps/part.hpp"
#include "telemetry/log.hpp"

#include <string>

namespace quadrille::runtime {

/// Says in the broker's registry which contract this instance runs, at its start and again before the entry vanishes:
/// the registry shows what is deployed. Nothing depends on it; where it cannot be said, a line in the log tells.
class Registrar {
 public:
  Registrar(const Part& part, Broker& broker, const telemetry::Log& log, const std::string& instance);

 private:
  [[nodiscard]] Recurring::Pause renew();
  [[nodiscard]] Message registration() const;

  const Part& part_;
  Broker& broker_;
  const telemetry::Log& log_;
  const std::string instance_;
  std::uint32_t refused_ = 0;
  Recurring task_;
};

}  // namespace quadrille::runtime
