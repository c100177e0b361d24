#pragma once

#include "ports/store.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>

namespace quadrille::runtime {

/// The fence of one consumer in one transaction: lets each stream's versions pass once and in order.
class Gate {
 public:
  enum class Verdict {
    next,    ///< handle it
    old,     ///< its version was applied or passed already
    gap,     ///< older versions are missing
    behind,  ///< an older message of the stream waits
  };

  /// Of what was read of the streams, and locked, in this transaction.
  Gate(Transaction& transaction, std::string consumer, std::map<StreamName, std::uint64_t> applied,
       std::map<StreamName, std::uint64_t> waiting);

  /// What a message works on. It may overtake the waiting messages that share none of it.
  struct Subject {
    std::string saga_id;
    std::vector<std::string> aggregates;  ///< their index_key()
  };
  [[nodiscard]] Verdict judge(const StreamName& stream, std::uint64_t version, const Subject& subject) const;
  [[nodiscard]] std::uint64_t applied_version(const StreamName& stream) const;
  void pass(const StreamName& stream, std::uint64_t version);
  /// Judges later versions as if this one had passed, but stores nothing.
  void assume_passed(const StreamName& stream, std::uint64_t version) { assumed_[stream] = version; }
  void drop_assumptions() { assumed_.clear(); }
  /// A message of the stream waits from now on.
  void hold_back(const StreamName& stream, std::uint64_t version);
  /// A pending message is being judged itself. It stays behind an older one.
  void release(const StreamName& stream, std::uint64_t version);
  /// Lets the stream pass an item (WaitingMessage::item) that becomes pending, and holds back what follows. False if a
  /// message has to go first that is not another item of the same fan-out with another key.
  [[nodiscard]] bool pass_item(const StreamName& stream, std::uint64_t version, const PassedMessage& item);
  /// Lets the stream pass a message that becomes pending aside or as a follower. False if it is not its turn, or if it
  /// would follow messages of which none waits for a call.
  [[nodiscard]] bool pass_wait(const StreamName& stream, std::uint64_t version, const PassedMessage& message);
  /// Writes the positions that have moved.
  void store();

 private:
  Transaction& transaction_;
  std::string consumer_;
  std::map<StreamName, std::uint64_t> applied_;
  std::map<StreamName, std::uint64_t> waiting_;  ///< the lowest version of each
  std::map<StreamName, std::uint64_t> assumed_;
  std::map<StreamName, std::uint64_t> moved_;
  std::map<StreamName, std::vector<PassedMessage>> items_;  ///< that are pending
  std::set<StreamName> with_waits_;  ///< their passed messages are judged by `items_` and not by `waiting_`
};

}  // namespace quadrille::runtime
