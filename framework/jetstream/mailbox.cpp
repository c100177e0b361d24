#include "jetstream/mailbox.hpp"

#include "jetstream/translate.hpp"

#include <algorithm>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <utility>

namespace quadrille::jetstream {

struct Mailbox::Letters {
  std::mutex mutex;
  std::condition_variable arrived;
  std::deque<Msg> all;
};

Mailbox::Mailbox(const Connection& connection, const std::vector<std::string>& subjects)
    : connection_(connection), address_(subjects.at(0)), letters_(std::make_shared<Letters>()) {
  for (const auto& subject : subjects) {
    auto share = std::make_unique<std::shared_ptr<Letters>>(letters_);
    auto* raw = subscriptions_.emplace_back(connection.subscribe(subject, on_message, share.get())).get();
    check(natsSubscription_SetOnCompleteCB(raw, on_complete, share.get()), "set a handler");
    static_cast<void>(share.release());                                                  // on_complete has it
    check(natsSubscription_SetPendingLimits(raw, -1, -1), "remove the pending limits");  // what is asked for bounds it
  }
}

Msg Mailbox::next(std::chrono::milliseconds longest) {
  using Clock = std::chrono::steady_clock;
  const auto end = Clock::now() + longest;
  for (;;) {
    const auto left = std::max(end - Clock::now(), Clock::duration::zero());
    if (auto letter = take(std::min<Clock::duration>(left, between_looks_at_refusals))) return letter;
    check_not_refused();
    if (Clock::now() >= end) return nullptr;
  }
}

void Mailbox::check_not_refused() const {
  if (!connection_.is_refused(address_)) return;
  connection_.forget_refusal(address_);
  throw Error(Disposition::stop,
              "this NATS user may not subscribe to replies on " + address_ +
                  "; connect under the user's own name, or set --nats-inbox-prefix to a prefix that it may subscribe "
                  "to, such as _INBOX",
              ReasonClass::configuration);
}

Msg Mailbox::take(std::chrono::steady_clock::duration longest) {
  std::unique_lock lock(letters_->mutex);
  if (!letters_->arrived.wait_for(lock, longest, [this] { return !letters_->all.empty(); })) return nullptr;
  auto letter = std::move(letters_->all.front());
  letters_->all.pop_front();
  return letter;
}

void Mailbox::on_message(natsConnection*, natsSubscription*, natsMsg* message, void* letters) {
  Msg letter(message);
  auto& to = **static_cast<std::shared_ptr<Letters>*>(letters);
  const std::scoped_lock lock(to.mutex);
  to.all.push_back(std::move(letter));
  to.arrived.notify_one();
}

void Mailbox::on_complete(void* letters) { delete static_cast<std::shared_ptr<Letters>*>(letters); }

}  // namespace quadrille::jetstream
