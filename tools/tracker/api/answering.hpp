#pragma once

#include "core/clock.hpp"
#include "quadrille/control/v1/control.pb.h"
#include "tracker/api/control_client.hpp"
#include "tracker/api/view.hpp"
#include "tracker/projection/engine.hpp"

#include <thread>

namespace quadrille::tracker {

/// Answers over the broker as participants do, so that `quadrille status` and `where` need no other address: how far
/// the tracker is, and where a saga stands. Begins as soon as the broker is there.
class Answering {
 public:
  /// All outlive this.
  Answering(const Engine& engine, View& view, ControlClient& control, const Clock& clock);

 private:
  void begin(const std::stop_token& stopping);
  [[nodiscard]] std::string reply(const std::string& question);
  [[nodiscard]] control::v1::StatusReport status() const;
  [[nodiscard]] control::v1::SagaShown saga(const std::string& id);

  const Engine& engine_;
  View& view_;
  ControlClient& control_;
  const Clock& clock_;
  const TimePoint started_at_;
  std::unique_ptr<Serving> serving_;  ///< made by the thread
  std::jthread beginning_;
};

}  // namespace quadrille::tracker
