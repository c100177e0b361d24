#pragma once

#include "core/clock.hpp"
#include "jetstream/jetstream_broker.hpp"
#include "path/participants.hpp"
#include "path/stand.hpp"
#include "runtime/steps/part.hpp"
#include "telemetry/instruments.hpp"

#include <cstddef>
#include <memory>

namespace quadrille::bench {

/// Begins sagas, in this process: straight at the broker. Used by one thread.
class SagaLoad {
 public:
  explicit SagaLoad(Stand& stand);

  /// Publishes beginnings that no database knows. Throws std::runtime_error when the broker does not take them.
  void publish(std::size_t sagas);
  /// What a beginning looks like on the wire.
  [[nodiscard]] Message message() const;

 private:
  Opener participant_;
  runtime::Part part_;
  SystemClock clock_;
  std::unique_ptr<Broker> broker_;
};

}  // namespace quadrille::bench
