#include "jetstream/inquiry.hpp"

#include "jetstream/translate.hpp"
#include "jetstream/wire.hpp"

#include <algorithm>

namespace quadrille::jetstream {

Inquiry::Inquiry(const Connection& connection, std::chrono::milliseconds longest)
    : connection_(connection), end_(std::chrono::steady_clock::now() + longest), inbox_(connection) {}

void Inquiry::send(const Message& question) {
  connection_.forget_refusal(question.subject);
  auto routed = question;
  routed.subject = connection_.in_domain(question.subject);
  check(natsConnection_PublishMsg(connection_.get(), to_nats(routed, inbox_.address().c_str()).get()),
        "send a request to " + question.subject);
  asked_.push_back(question.subject);
}

std::optional<Message> Inquiry::next() {
  for (auto now = std::chrono::steady_clock::now(); now < end_ && silent_ + refused_.size() < asked_.size();
       now = std::chrono::steady_clock::now()) {
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(end_ - now) + std::chrono::milliseconds(1);
    const auto answer = inbox_.next(std::min(left, between_looks_at_refusals));
    if (!answer) {
      if (note_refusals()) continue;
      return std::nullopt;
    }
    if (!natsMsg_IsNoResponders(answer.get())) return from_nats(answer.get());
    ++silent_;
  }
  return std::nullopt;
}

/// False when no answer can come at all.
bool Inquiry::note_refusals() {
  for (const auto& subject : asked_)
    if (std::ranges::find(refused_, subject) == refused_.end() && connection_.is_refused(subject))
      refused_.push_back(subject);
  return silent_ + refused_.size() < asked_.size();
}

}  // namespace quadrille::jetstream
