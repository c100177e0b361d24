#pragma once

#include "core/recent.hpp"
#include "jetstream/connection.hpp"
#include "jetstream/handles.hpp"
#include "jetstream/sequence_watch.hpp"
#include "ports/broker.hpp"

#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>
#include <span>
#include <string>
#include <vector>

namespace quadrille::jetstream {

/// Asynchronous publication of a batch, waited for as a whole. Thread-safe. A batch that gets no answer holds up
/// no other.
class Publisher {
 public:
  /// `duplicate` is called, on a thread of nats.c, for each message the server had already.
  Publisher(Connection& connection, SequenceWatch& sequences, std::chrono::milliseconds timeout,
            std::function<void()> duplicate);
  /// Closes the connection.
  ~Publisher();

  [[nodiscard]] std::vector<Published> publish(std::span<const Message> messages);
  [[nodiscard]] std::string why_not_stored(const std::string& id);

 private:
  struct Batch {
    std::vector<Published> answers;
    SequenceWatch::Ends ends;  ///< before its first message was sent
    std::vector<const natsMsg*> sent;
    std::size_t unanswered = 0;
  };
  /// Where the answer to a message goes, by message id.
  using Waiting = std::multimap<std::string, std::pair<Batch*, std::size_t>>;

  /// The context of the connection's current link.
  [[nodiscard]] std::shared_ptr<jsCtx> context();
  /// Returns false if the connection accepts no more data.
  [[nodiscard]] bool send(Batch& batch, std::size_t index, const Message& message);
  void answered(const std::string& id, Published meaning, const char* reason, const natsMsg* message = nullptr,
                const jsPubAck* ack = nullptr);
  static void on_answer(jsCtx* context, natsMsg* message, jsPubAck* ack, jsPubAckErr* error, void* self);

  Connection& connection_;
  SequenceWatch& sequences_;
  const std::chrono::milliseconds timeout_;
  const std::function<void()> duplicate_;
  std::mutex mutex_;
  std::condition_variable all_answered_;
  Waiting waiting_;
  Recent<std::string, std::string> reasons_{1000};  ///< by message id
  /// nats.c starts a message's timeout before it writes the message. One that times out first is kept here until then.
  std::map<const natsMsg*, Msg> being_written_;
  std::mutex context_mutex_;
  std::shared_ptr<jsCtx> context_;
  const natsConnection* link_of_context_ = nullptr;  ///< the context keeps it allocated
};

}  // namespace quadrille::jetstream
