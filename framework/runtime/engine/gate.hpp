#pragma once

#include "core/store.hpp"

#include <cstdint>
#include <map>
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
  Gate(Inbox& inbox, std::string consumer, std::map<StreamName, std::uint64_t> applied,
       std::map<StreamName, std::uint64_t> waiting);

  [[nodiscard]] Verdict judge(const StreamName& stream, std::uint64_t version) const;
  void pass(const StreamName& stream, std::uint64_t version);
  /// A message of the stream waits from now on.
  void hold_back(const StreamName& stream, std::uint64_t version);
  /// A pending message is being judged itself. It stays behind an older one.
  void release(const StreamName& stream, std::uint64_t version);
  /// Writes the positions that have moved.
  void store();

 private:
  Inbox& inbox_;
  std::string consumer_;
  std::map<StreamName, std::uint64_t> applied_;
  std::map<StreamName, std::uint64_t> waiting_;  ///< the lowest version of each
  std::map<StreamName, std::uint64_t> moved_;
};

}  // namespace quadrille::runtime
