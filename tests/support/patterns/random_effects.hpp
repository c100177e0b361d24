#pragma once

#include "contract/model.hpp"
#include "ports/store.hpp"
#include "quadrille/participant.hpp"

#include <chrono>
#include <functional>
#include <set>

/// A property test of effects: random contracts whose steps call a provider, hold stock, write rows and publish copies,
/// under faults. The oracle sees only the provider's ledger, the rows, the events and the broker.
namespace patterns {

/// Where the participants run: in memory or on real servers. An instance is named by its participant and its version,
/// 0 or 1.
class Stage {
 public:
  enum class Via : std::uint8_t { route, notice, submit };
  struct Command {
    std::string participant;
    std::string step;
    std::shared_ptr<google::protobuf::Message> message;
    std::string idempotency_key;
    Via via = Via::route;
  };
  enum class Answer : std::uint8_t { accepted, refused, send_again };

  virtual ~Stage() = default;
  /// The delay of all timers.
  [[nodiscard]] virtual std::chrono::seconds timeout() const = 0;
  /// Starts an instance. Version 0 comes first. The arguments live until clear().
  virtual void add(quadrille::Participant& participant, const quadrille::contract::Participant& declared,
                   google::protobuf::MessageFactory& factory) = 0;
  virtual void clear() = 0;
  virtual Answer send(const Command& command, int version) = 0;
  /// Lets some time pass. False when the sagas have had all the time that they can need.
  virtual bool pass() = 0;

  virtual void interrupt(const std::string& participant, int version) = 0;
  /// Called during an outside call: a transaction that is under way fails.
  virtual void fail_a_commit() = 0;
  /// Stops version 0 for good.
  virtual void retire(const std::string& participant) = 0;

  virtual void write(quadrille::Step& step, const std::string& path) = 0;
  [[nodiscard]] virtual std::int64_t rows(const std::string& participant, const std::string& path) = 0;
  [[nodiscard]] virtual quadrille::Store& store(const std::string& participant) = 0;
  [[nodiscard]] virtual std::vector<std::string> published(const std::string& subject) = 0;
  virtual void publish(const std::string& subject, const std::string& body) = 0;
};

struct EffectsRun {
  std::string outline;
  std::vector<std::string> violations;
  std::set<std::string> features;  ///< that have occurred in it
};

/// One design in five is orchestrated.
[[nodiscard]] EffectsRun run_effects(Stage& stage, std::uint32_t seed);

}  // namespace patterns
