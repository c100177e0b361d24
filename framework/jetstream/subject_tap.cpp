#include "jetstream/subject_tap.hpp"

#include "jetstream/wire.hpp"

#include <utility>

namespace quadrille::jetstream {

SubjectTap::SubjectTap(const Connection& connection, std::vector<std::string> subjects)
    : connection_(connection), subjects_(std::move(subjects)), generation_(connection.generation()) {
  mailbox_.emplace(connection_, subjects_);
}

std::optional<Delivery> SubjectTap::merge(std::optional<Delivery>& stored) {
  while (auto published = next_published())
    if (is_first_copy(*published, 1)) return published;
  auto copy = std::exchange(stored, std::nullopt);
  return copy && is_first_copy(*copy, -1) ? copy : std::nullopt;
}

std::optional<Delivery> SubjectTap::next_published() {
  if (!mailbox_) return std::nullopt;
  try {
    if (const auto message = mailbox_->next({}))
      return Delivery{.message = from_nats(message.get()), .published_at = SystemClock().now()};
    // A reconnect may have replaced the link, which ends its subscriptions.
    if (const auto generation = connection_.generation(); std::exchange(generation_, generation) != generation)
      mailbox_.emplace(connection_, subjects_);
  } catch (const Error&) {
    mailbox_.reset();
    connection_.settings().warn("cannot subscribe to " + subjects_.front() +
                                ", so messages that are removed at once are missed; allow this NATS user to subscribe");
  }
  return std::nullopt;
}

bool SubjectTap::is_first_copy(const Delivery& delivery, int side) {
  constexpr std::size_t max_balances = 1'000'000;  // the stored copy of a removed message never comes
  if (balances_.size() == max_balances) balances_.clear();
  const auto hash = std::hash<std::string>()(delivery.message.payload);
  const int balance = balances_[hash] += side;
  if (balance == 0) balances_.erase(hash);
  return balance * side > 0;
}

}  // namespace quadrille::jetstream
