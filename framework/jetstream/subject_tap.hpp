#pragma once

#include "jetstream/mailbox.hpp"
#include "ports/broker.hpp"

#include <optional>
#include <unordered_map>

namespace quadrille::jetstream {

/// Sees the messages of a stream as they are published, with core NATS subscriptions. That takes nothing from the
/// stream's consumers, and shows messages that a worker removes before they can be fetched. Used by one thread.
class SubjectTap {
 public:
  /// The connection must outlive it. Needs at least one subject.
  SubjectTap(const Connection& connection, std::vector<std::string> subjects);

  /// The next message that was not returned before: a published one, which has no sequence, or else `stored`, which is
  /// then reset. The stored messages fill the gaps of the subscriptions. Warns if the server refuses a subject.
  [[nodiscard]] std::optional<Delivery> merge(std::optional<Delivery>& stored);

 private:
  [[nodiscard]] std::optional<Delivery> next_published();
  /// `side` is 1 for a published message, and -1 for a stored one.
  [[nodiscard]] bool is_first_copy(const Delivery& delivery, int side);

  const Connection& connection_;
  const std::vector<std::string> subjects_;
  std::uint64_t generation_;
  std::optional<Mailbox> mailbox_;
  std::unordered_map<std::size_t, int> balances_;  ///< by the hash of a payload: published minus stored copies
};

}  // namespace quadrille::jetstream
