#include "jetstream/receiver.hpp"

#include "jetstream/ack_subject.hpp"
#include "jetstream/inquiry.hpp"
#include "jetstream/translate.hpp"
#include "jetstream/wire.hpp"
#include "quadrille/error.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace quadrille::jetstream {
namespace {

constexpr std::size_t messages_per_request = 128;  // small enough that what is buffered is handled within the ack wait
constexpr std::size_t enough_queued = 2'000;       // no more is asked for while this many are in our hands
constexpr std::size_t enough_bytes = 8U << 20U;    // nor while they are so large together
// The server keeps delivering to the open request of a frozen instance, so it has to expire before the redeliveries.
constexpr std::chrono::seconds request_expires{4};
// nats-server before 2.9.16 sometimes drops an expired request without a status message. The next request
// therefore overlaps it, or the partition would stall until the loss is noticed.
constexpr std::chrono::milliseconds request_overlap{500};
constexpr std::chrono::seconds max_silence{10};
constexpr std::chrono::seconds after_failure{1};
// A rewind deletes a consumer and creates it again. If a 2.9 cluster is asked for it twice at once, its servers can
// end up in different Raft groups, so the rewind gets this long to finish. The recovery guard waits longer still.
constexpr std::chrono::milliseconds before_restoring{1'200};

std::string request_body(std::size_t messages) {
  const auto nanoseconds = [](std::chrono::nanoseconds span) { return std::to_string(span.count()); };
  return "{\"batch\":" + std::to_string(messages) + ",\"expires\":" + nanoseconds(request_expires) + "}";
}

}  // namespace

PullReceiver::PullReceiver(Connection& connection, Connection& acknowledging, std::string stream,
                           std::function<Layout()> layout, std::function<void(const std::string&)> restore,
                           std::function<void(const std::string&)> warn)
    : connection_(connection),
      acknowledging_(acknowledging),
      stream_(std::move(stream)),
      layout_(std::move(layout)),
      restore_(std::move(restore)),
      warn_(std::move(warn)),
      generation_(connection.generation()) {
  subscribe();
}

void PullReceiver::subscribe() {
  inbox_ = connection_.new_inbox();
  auto subscription = connection_.subscribe(inbox_ + ".*", on_message, this);
  auto* raw = subscription.get();
  check(natsSubscription_SetPendingLimits(raw, -1, -1), "remove the pending limits");  // what we ask for bounds it
  const std::scoped_lock lock(mutex_);
  check(natsSubscription_SetOnCompleteCB(raw, on_complete, this), "set a handler");
  ++open_subscriptions_;
  for (auto& [consumer, pull] : pulls_) pull.outstanding = 0;
  subscription_ = std::move(subscription);
}

void PullReceiver::end_requests() {
  constexpr std::chrono::milliseconds longest{1000};
  const auto subscription = std::move(subscription_);
  // Unlike an unsubscribe, a drain hands over what the server has sent. That would otherwise wait for its ack deadline.
  if (!subscription || pulls_.empty() || !connection_.connected() ||
      natsSubscription_DrainTimeout(subscription.get(), longest.count()) != NATS_OK)
    return;
  std::unique_lock lock(mutex_);
  arrived_.wait_for(lock, longest, [this] { return open_subscriptions_ == 0; });
  lock.unlock();
  // nats-server 2.9 postpones a redelivery to the ack deadline if it finds only requests that nobody listens to.
  // It drops them when it is asked about the consumer.
  try {
    Inquiry inquiry(connection_, longest);
    for (const auto& [consumer, pull] : pulls_)
      inquiry.send({"$JS.API.CONSUMER.INFO." + layout_().stream_of_consumer(consumer, stream_) + "." + consumer, {}, ""});
    for (auto left = pulls_.size(); left > 0; --left)
      if (!inquiry.next()) throw Error(Disposition::retry, "NATS has not answered");
  } catch (const Error& error) {
    warn_(std::string("unprocessed messages may not be redelivered before their ack deadline: ") + error.what());
  }
}

PullReceiver::~PullReceiver() {
  end_requests();
  // Callbacks of what has arrived may still run; they use this object.
  std::unique_lock lock(mutex_);
  arrived_.wait_for(lock, std::chrono::seconds(10), [this] { return open_subscriptions_ == 0; });
  for (const auto& delivery : queue_) give_back(std::span(&delivery, 1));  // nobody has to wait for their time
}

void PullReceiver::listen(std::vector<std::string> consumers) {
  if (consumers.empty()) end_requests();
  const std::scoped_lock lock(mutex_);
  const std::set<std::string> wanted(consumers.begin(), consumers.end());
  std::erase_if(pulls_, [&](const auto& pull) { return !wanted.contains(pull.first); });
  std::erase_if(consumer_of_request_, [&](const auto& request) { return !wanted.contains(request.second); });
  const auto dropped = std::ranges::stable_partition(
      queue_, [&](const Delivery& delivery) { return wanted.contains(delivery.consumer); });
  for (const auto& delivery : dropped) {
    queued_bytes_ -= delivery.message.payload.size();
    give_back(std::span(&delivery, 1));
  }
  queue_.erase(dropped.begin(), dropped.end());
  for (const auto& consumer : wanted) pulls_.try_emplace(consumer);
}

std::vector<Delivery> PullReceiver::receive(std::size_t most, std::chrono::milliseconds longest) {
  restore_what_is_gone();
  if (subscription_ && !natsSubscription_IsValid(subscription_.get())) subscription_.reset();  // its link is closed
  if (!subscription_ && !pulls_.empty() && connection_.connected()) subscribe();
  std::unique_lock lock(mutex_);
  pull_where_needed();
  const auto deadline = std::chrono::steady_clock::now() + longest;
  while (queue_.empty() && arrived_.wait_until(lock, deadline) == std::cv_status::no_timeout)
    if (queue_.empty()) pull_where_needed();  // a request has expired
  std::vector<Delivery> deliveries;
  for (const auto before = queued_bytes_;
       !queue_.empty() && deliveries.size() < most && before - queued_bytes_ < enough_bytes / 4;) {
    queued_bytes_ -= queue_.front().message.payload.size();
    deliveries.push_back(std::move(queue_.front()));
    queue_.pop_front();
  }
  return deliveries;
}

void PullReceiver::ack(std::span<const Delivery> deliveries) { answer(deliveries, "+ACK"); }

void PullReceiver::keep(std::span<const Delivery> deliveries) { answer(deliveries, "+WPI"); }

void PullReceiver::give_back(std::span<const Delivery> deliveries) { answer(deliveries, "-NAK"); }

void PullReceiver::answer(std::span<const Delivery> deliveries, const char* what) {
  const auto& by = deliveries.size() <= few ? connection_ : acknowledging_;
  // A broker that is away delivers them again; the inbox knows them then.
  for (const auto& delivery : deliveries)
    static_cast<void>(natsConnection_PublishString(by.get(), delivery.token.c_str(), what));
  by.push();
}

void PullReceiver::restore_what_is_gone() {
  std::vector<std::string> gone;
  {
    const std::scoped_lock lock(mutex_);
    if (!restore_ && !queue_.empty()) return;
    const auto now = std::chrono::steady_clock::now();
    for (auto& [consumer, pull] : pulls_) {
      if (!pull.restore_at || (restore_ && now < *pull.restore_at)) continue;
      pull.restore_at.reset();
      pull.outstanding = 0;  // nats-server 2.9 ignores a request to a missing consumer
      gone.push_back(consumer);
    }
  }
  if (!restore_ && !gone.empty())
    throw Error(Disposition::retry, "consumer " + gone.front() + " of stream " + stream_ + " does not respond");
  try {
    for (const auto& consumer : gone) restore_(consumer);
  } catch (const Error& error) {  // so will the others be: their next requests tell
    warn_(std::string("a consumer does not respond and cannot be recreated: ") + error.what());
  }
}

void PullReceiver::pull_where_needed() {
  if (!subscription_ || !connection_.connected()) return;
  const auto now = std::chrono::steady_clock::now();
  if (const auto generation = connection_.generation(); generation != generation_) {
    generation_ = generation;
    for (auto& [consumer, pull] : pulls_) pull.outstanding = 0;  // the server forgot our requests with the connection
  }
  for (auto& [consumer, pull] : pulls_) {
    const bool silent = pull.outstanding > 0 && now - pull.heard > max_silence;
    if (silent) {
      warn_("no heartbeat from consumer " + consumer + " for " + std::to_string(max_silence.count()) +
            " s, pulling again");
      pull.restore_at = now;
      pull.outstanding = 0;
    }
    if ((pull.outstanding == 0 || now > pull.expires - request_overlap) && now >= pull.not_before &&
        queue_.size() < enough_queued && queued_bytes_ < enough_bytes)
      request(consumer, pull, now);
  }
}

void PullReceiver::request(const std::string& consumer, Pull& pull, Time now) {
  consumer_of_request_.erase(std::exchange(pull.previous, pull.request));
  pull.request = ++requests_;
  consumer_of_request_[pull.request] = consumer;
  const auto messages = std::clamp<std::size_t>(enough_bytes / pulls_.size() / (pull.usual_bytes + 1), 1,
                                                std::min(messages_per_request, max_batch_));
  if (pull.outstanding == 0) pull.heard = now;  // otherwise the last request is still unanswered
  pull.outstanding = static_cast<int>(messages);
  pull.expires = now + request_expires;
  const std::string reply = inbox_ + "." + std::to_string(pull.request);
  const std::string subject = connection_.in_domain("$JS.API.CONSUMER.MSG.NEXT." +
                                                    layout_().stream_of_consumer(consumer, stream_) + "." + consumer);
  const auto body = request_body(messages);
  if (natsConnection_PublishRequestString(connection_.get(), subject.c_str(), reply.c_str(), body.c_str()) != NATS_OK) {
    pull.outstanding = 0;
    pull.not_before = now + after_failure;
  }
}

void PullReceiver::on_message(natsConnection*, natsSubscription*, natsMsg* message, void* self) {
  const Msg owned(message);
  static_cast<PullReceiver*>(self)->take(message);
}

void PullReceiver::on_complete(void* self) {
  auto& us = *static_cast<PullReceiver*>(self);
  const std::scoped_lock lock(us.mutex_);
  --us.open_subscriptions_;
  us.arrived_.notify_all();
}

void PullReceiver::take(natsMsg* message) {
  const char* reply = natsMsg_GetReply(message);
  const auto parsed = parse_ack_subject(reply == nullptr ? "" : reply);
  auto content = from_nats(message);
  const std::scoped_lock lock(mutex_);
  if (!parsed) {
    const auto& headers = content.headers;
    const auto status = headers.find("Status");
    const auto description = headers.find("Description");
    return take_status(content.subject, status == headers.end() ? "" : status->second,
                       description == headers.end() ? "" : description->second);
  }
  const auto pull = pulls_.find(parsed->consumer);
  if (pull == pulls_.end()) {  // asked for when it was ours: to its owner, without waiting for the time to run out
    static_cast<void>(natsConnection_PublishString(connection_.get(), reply, "-NAK"));
    return;
  }
  pull->second.outstanding = std::max(0, pull->second.outstanding - 1);
  pull->second.heard = std::chrono::steady_clock::now();
  queued_bytes_ += content.payload.size();
  pull->second.usual_bytes = std::max(content.payload.size(), 15 * pull->second.usual_bytes / 16);
  queue_.push_back({std::move(content), parsed->consumer, parsed->sequence, parsed->deliveries, reply, parsed->pending,
                    TimePoint(std::chrono::microseconds(parsed->published_ns / 1000))});
  if (queue_.size() == 1) arrived_.notify_one();
}

void PullReceiver::take_status(const std::string& subject, const std::string& status, const std::string& description) {
  const auto dot = subject.rfind('.');
  const auto request = consumer_of_request_.find(std::strtoull(subject.c_str() + dot + 1, nullptr, 10));
  if (request == consumer_of_request_.end()) return;  // about a request that was replaced
  auto& pull = pulls_.at(request->second);
  const auto now = std::chrono::steady_clock::now();
  pull.heard = now;
  if (request->first != pull.request) return;  // its successor is still open
  pull.outstanding = 0;                        // 404, 408, 409, 503: this request has ended
  const bool too_large = description.starts_with("Exceeded MaxRequestBatch of ");
  if (too_large) max_batch_ = std::max(1UL, std::strtoul(description.c_str() + description.rfind(' '), nullptr, 10));
  if (status == "408" || status == "404" || too_large) {
    arrived_.notify_one();  // ask again soon
    return;
  }
  pull.not_before = now + after_failure;
  const bool ordinary = description.find("Leadership Change") != std::string::npos ||
                        description.find("Server Shutdown") != std::string::npos;
  if (ordinary) return;
  warn_("consumer " + request->second + " of stream " + layout_().stream_of_consumer(request->second, stream_) +
        " answers " + status + " " + description);
  if (!pull.restore_at) pull.restore_at = now + before_restoring;
}

}  // namespace quadrille::jetstream
