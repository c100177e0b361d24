#pragma once

#include "ports/store.hpp"

#include <cstdint>
#include <map>
#include <set>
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

  [[nodiscard]] Verdict judge(const StreamName& stream, std::uint64_t version) const;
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
  [[nodiscard]] bool pass_item(const StreamName& stream, std::uint64_t version, const std::string& item);
  /// Writes the positions that have moved.
  void store();

 private:
  Transaction& transaction_;
  std::string consumer_;
  std::map<StreamName, std::uint64_t> applied_;
  std::map<StreamName, std::uint64_t> waiting_;  ///< the lowest version of each
  std::map<StreamName, std::uint64_t> assumed_;
  std::map<StreamName, std::uint64_t> moved_;
  std::map<StreamName, std::set<std::string>> items_;  ///< that are pending; read at the first need
};

}  // namespace quadrille::runtime
