#include "jetstream/publisher.hpp"

#include "jetstream/limits.hpp"
#include "jetstream/translate.hpp"
#include "jetstream/wire.hpp"

#include <utility>

namespace quadrille::jetstream {
namespace {

std::string id_of(natsMsg* message) {
  const char* id = nullptr;
  return natsMsgHeader_Get(message, "Nats-Msg-Id", &id) == NATS_OK && id != nullptr ? id : "";
}

}  // namespace

Publisher::Publisher(Connection& connection, SequenceWatch& sequences, std::chrono::milliseconds timeout,
                     std::function<void()> duplicate)
    : connection_(connection), sequences_(sequences), timeout_(timeout), duplicate_(std::move(duplicate)) {}

std::shared_ptr<jsCtx> Publisher::context() {
  const std::scoped_lock lock(context_mutex_);
  const auto link = connection_.get();
  if (link == link_of_context_) return context_;
  jsOptions options;
  check(jsOptions_Init(&options), "make JetStream options");
  options.Wait = timeout_.count();
  options.PublishAsync.AckHandler = on_answer;
  options.PublishAsync.AckHandlerClosure = this;
  jsCtx* raw = nullptr;
  check(natsConnection_JetStream(&raw, link, &options), "use JetStream");
  context_ = JetStreamContext(raw);
  link_of_context_ = link;
  return context_;
}

Publisher::~Publisher() {
  // Answers still on their way find no context, so none comes after this.
  jsPubOptions options;
  jsPubOptions_Init(&options);
  options.MaxWait = timeout_.count();
  if (context_) js_PublishAsyncComplete(context_.get(), &options);
  // The context frees its reply subscription, which is unsafe while late replies arrive: see SubscriptionReaper.
  connection_.close();
}

std::vector<Published> Publisher::publish(std::span<const Message> messages) {
  Batch batch{std::vector(messages.size(), Published::unknown), sequences_.ends()};
  const auto forget_batch = [&] {
    std::erase_if(waiting_, [&](const auto& entry) { return entry.second.first == &batch; });
  };
  try {
    for (std::size_t i = 0; i < messages.size(); ++i)
      if (!send(batch, i, messages[i])) break;
    connection_.push();
  } catch (...) {
    const std::scoped_lock lock(mutex_);
    forget_batch();
    throw;
  }
  std::unique_lock lock(mutex_);
  auto& unanswered = batch.unanswered;
  // nats.c answers each with a time-out itself; the extra second covers its own scheduling.
  const auto end = std::chrono::steady_clock::now() + timeout_ + std::chrono::seconds(1);
  constexpr std::chrono::milliseconds until_refusal{50};
  while (!all_answered_.wait_for(lock, until_refusal, [&] { return unanswered == 0; }) &&
         std::chrono::steady_clock::now() < end)
    // A forbidden message gets no answer, and must not hold up its batch until the timeout.
    unanswered -= std::erase_if(waiting_, [&](const auto& entry) {
      const auto [owner, index] = entry.second;
      if (owner != &batch || !connection_.is_refused(messages[index].subject)) return false;
      batch.answers[index] = Published::refused;
      return true;
    });
  forget_batch();
  return std::move(batch.answers);
}

bool Publisher::send(Batch& batch, std::size_t index, const Message& message) {
  const auto current = context();
  connection_.forget_refusal(message.subject);  // the permission may have been granted since
  const auto subject = connection_.in_domain(message.subject);
  auto prepared = subject == message.subject ? to_nats(message) : to_nats({subject, message.headers, message.payload});
  const auto id = id_of(prepared.get());
  {
    const std::scoped_lock lock(mutex_);
    waiting_.emplace(id, std::pair(&batch, index));
    batch.sent.push_back(prepared.get());
    ++batch.unanswered;
    being_written_.try_emplace(prepared.get());
  }
  jsPubOptions options;
  jsPubOptions_Init(&options);
  options.MaxWait = timeout_.count();  // without it a lost answer would never be reported
  natsMsg* const handed_over = prepared.release();
  natsMsg* raw = handed_over;
  const auto status = js_PublishMsgAsync(current.get(), &raw, &options);
  const Msg not_taken(raw);  // nullptr where nats.c has taken it over
  {
    const std::scoped_lock lock(mutex_);
    being_written_.erase(handed_over);
  }
  if (status != NATS_OK) answered(id, meaning_of(status, 0, false, 0), natsStatus_GetText(status));
  return status == NATS_OK || disposition_of(status) != Disposition::retry;
}

std::string Publisher::why_not_stored(const std::string& id) {
  const std::scoped_lock lock(mutex_);
  return reasons_.take(id).value_or("");
}

void Publisher::answered(const std::string& id, Published meaning, const char* reason, const natsMsg* message,
                         const jsPubAck* ack) {
  const std::scoped_lock lock(mutex_);
  const auto found = waiting_.find(id);
  if (found == waiting_.end()) return;  // of an earlier batch, given up meanwhile
  if (reason != nullptr) reasons_.put(id, reason);
  const auto [batch, index] = found->second;
  batch->answers[index] = meaning;
  // The late answer to an earlier attempt has the same id, but may be older than the batch.
  if (meaning == Published::stored && message == batch->sent[index] && ack != nullptr && ack->Stream != nullptr &&
      !ack->Duplicate)
    sequences_.stored(ack->Stream, ack->Sequence, batch->ends);
  waiting_.erase(found);
  if (--batch->unanswered == 0) all_answered_.notify_all();
}

void Publisher::on_answer(jsCtx*, natsMsg* message, jsPubAck* ack, jsPubAckErr* error, void* self) {
  Msg owned(message);
  auto& us = *static_cast<Publisher*>(self);
  auto meaning = error != nullptr ? meaning_of(error->Err, error->ErrCode, false, 0)
                                  : meaning_of(NATS_OK, 0, ack->Duplicate, ack->Sequence);
  if (ack != nullptr && ack->Duplicate) us.duplicate_();
  // To a publisher a refused subject looks like a time-out; the refusal came as an error of the connection.
  if (meaning == Published::unknown && us.connection_.is_refused(natsMsg_GetSubject(message)))
    meaning = Published::refused;
  const auto id = id_of(message);
  {
    const std::scoped_lock lock(us.mutex_);
    if (const auto found = us.being_written_.find(message); found != us.being_written_.end())
      found->second = std::move(owned);
  }
  if (error == nullptr || error->ErrText == nullptr) return us.answered(id, meaning, nullptr, message, ack);
  us.answered(id, meaning, (error->ErrText + limit_advice(error->ErrCode)).c_str());
}

}  // namespace quadrille::jetstream
