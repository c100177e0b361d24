#include "jetstream/request_reply.hpp"

#include "jetstream/handles.hpp"
#include "jetstream/inquiry.hpp"
#include "jetstream/translate.hpp"

#include <cstdint>
#include <deque>
#include <utility>

namespace quadrille::jetstream {
namespace {

constexpr std::int64_t flush_ms = 2'000;
constexpr std::size_t most_queued = 1'000;  // questions: whoever asks more than that at once hears nothing of the rest

/// Answers in the background: callbacks of nats.c share a thread with deliveries, and an answer may wait for a
/// database.
class NatsServing final : public Serving {
 public:
  NatsServing(Connection& connection, const std::string& subject, const std::string& group, Answerer answer)
      : connection_(connection), subject_(subject), group_(group), answer_(std::move(answer)) {
    subscribe();
    // So that what is asked from now on is heard. A connection that is down tells the server when it is back.
    static_cast<void>(natsConnection_FlushTimeout(connection.get(), flush_ms));
    const std::scoped_lock lock(questions_->mutex);
    task_.start([this] { return answer_next(); });
    questions_->task = &task_;
  }
  ~NatsServing() override {
    task_.stop();
    const std::scoped_lock lock(questions_->mutex);
    questions_->task = nullptr;
  }
  NatsServing(const NatsServing&) = delete;
  NatsServing& operator=(const NatsServing&) = delete;

 private:
  /// Shared with the callbacks, which may come after the subscription has ended.
  struct Questions {
    std::mutex mutex;
    std::deque<Msg> all;
    Recurring* task = nullptr;
  };
  static void on_message(natsConnection*, natsSubscription*, natsMsg* message, void* share) {
    Msg question(message);
    auto& questions = **static_cast<std::shared_ptr<Questions>*>(share);
    const std::scoped_lock lock(questions.mutex);
    if (questions.all.size() < most_queued) questions.all.push_back(std::move(question));
    if (questions.task != nullptr) questions.task->wake();
  }
  static void on_complete(void* share) {
    const std::unique_ptr<std::shared_ptr<Questions>> owned(static_cast<std::shared_ptr<Questions>*>(share));
    auto& questions = **owned;
    const std::scoped_lock lock(questions.mutex);
    if (questions.task != nullptr) questions.task->wake();
  }

  void subscribe() {
    auto share = std::make_unique<std::shared_ptr<Questions>>(questions_);
    subscription_ = connection_.subscribe(subject_, on_message, share.get(), group_);
    check(natsSubscription_SetOnCompleteCB(subscription_.get(), on_complete, share.release()), "set a handler");
  }

  Recurring::Pause answer_next() {
    try {
      if (!natsSubscription_IsValid(subscription_.get())) subscribe();
    } catch (const Error&) {
      return std::chrono::milliseconds(100);  // the closed link has not been replaced yet
    }
    std::unique_lock lock(questions_->mutex);
    if (questions_->all.empty()) return Recurring::until_woken;
    const auto question = std::move(questions_->all.front());
    questions_->all.pop_front();
    lock.unlock();
    auto* raw = question.get();
    const char* reply = natsMsg_GetReply(raw);
    const auto answer = answer_({natsMsg_GetData(raw), static_cast<std::size_t>(natsMsg_GetDataLength(raw))});
    // Whoever asked asks again where this is lost. Answers go to what is made for them, such as _INBOX_operator.x: at
    // another subject, such as an event's, this would be said by us.
    if (reply != nullptr && connection_.is_inbox(reply))
      static_cast<void>(
          natsConnection_Publish(connection_.get(), reply, answer.data(), static_cast<int>(answer.size())));
    return {};
  }

  Connection& connection_;
  const std::string subject_;
  const std::string group_;
  const Answerer answer_;
  const std::shared_ptr<Questions> questions_ = std::make_shared<Questions>();
  Recurring task_;
  SafeSubscription subscription_;
};

}  // namespace

std::unique_ptr<Serving> serve(Connection& connection, const std::string& subject, const std::string& group,
                               Answerer answer) {
  return std::make_unique<NatsServing>(connection, subject, group, std::move(answer));
}

std::vector<std::string> ask(Connection& connection, const std::string& subject, const std::string& question,
                             std::size_t enough, std::chrono::milliseconds longest) {
  Inquiry inquiry(connection, longest);
  inquiry.send({subject, {}, question});
  std::vector<std::string> answers;
  while (answers.size() < enough) {
    auto answer = inquiry.next();
    if (!answer) break;
    answers.push_back(std::move(answer->payload));
  }
  if (!inquiry.refused().empty())
    throw Error(Disposition::stop,
                "this NATS user may not send requests to " + subject +
                    "; `quadrille export --format nats-permissions` lists the permissions",
                ReasonClass::configuration);
  return answers;
}

}  // namespace quadrille::jetstream
