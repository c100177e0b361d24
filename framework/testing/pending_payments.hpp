#pragma once

#include "quadrille/testing/provider.hpp"
#include "testing/world.hpp"

namespace quadrille::testing {

/// Finishes the pending charges of one run of a story, and sends the commands of FakeProvider::notifies(). Without a
/// fault, a charge is paid right after its call, and its notice comes when the participants have nothing left to do.
/// A notice is kept until its step takes it, as by a route of Edge::notice().
class PendingPayments {
 public:
  /// The defaults choose no fault.
  struct Explorer {
    std::function<bool(const std::string& fault)> hits = [](const std::string&) { return false; };
    /// When a delay of `what` ends; a time in the past if there is none.
    std::function<TimePoint(const std::string& what)> delay_of = [](const std::string&) { return TimePoint{}; };
    std::function<void(const std::string& line)> note = [](const std::string&) {};
  };
  /// The world must not run after this object has ended.
  PendingPayments(World& world, FakeProvider& provider, Explorer explorer);

  [[nodiscard]] bool is_notice(const google::protobuf::Message& command) const;
  /// Describes each notice whose step keeps failing, so that a running service would park it.
  [[nodiscard]] std::vector<std::string> untaken_notices() const;

 private:
  struct Payment {
    std::string id;
    TimePoint finishes_at{};
  };
  struct Notice {
    std::string name;
    runtime::MessagePtr command;
    TimePoint due_at{};
    bool is_early = false;
    int deliveries = 1;                        ///< that are left
    std::optional<std::size_t> waits_since{};  ///< how many events there were when no saga waited for it
    std::chrono::milliseconds pause{500};      ///< after a failure
    std::string error{};
  };

  bool act(bool is_quiet);
  void finish(const std::string& id);
  void deliver(Notice& notice);
  [[nodiscard]] TimePoint delay_of(const std::string& what);

  World& world_;
  FakeProvider& provider_;
  const Explorer explorer_;
  std::size_t seen_ = 0;  ///< of the provider's charges with a notice
  std::vector<Payment> payments_;
  std::vector<Notice> notices_;
};

}  // namespace quadrille::testing
