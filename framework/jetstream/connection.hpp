#pragma once

#include "jetstream/handles.hpp"
#include "jetstream/jetstream_broker.hpp"
#include "jetstream/link.hpp"
#include "quadrille/error.hpp"

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

namespace quadrille::jetstream {

/// The server says that nobody takes questions on that subject, as it does of the API of a JetStream that is off.
class NobodyServes final : public Error {
 public:
  explicit NobodyServes(const std::string& subject) : Error(Disposition::retry, "no responders on " + subject) {}
};

/// So many messages may each be a write of their own; more go over a connection that collects.
inline constexpr std::size_t few = 8;

/// One connection to the servers, which always comes back. If nats.c gives up, or the login has changed when it
/// reconnects, its Link is replaced. That ends all subscriptions, so a lasting one must be made again.
/// Thread-safe. The callbacks of nats.c come on its threads.
class Connection {
 public:
  /// `send_asap`: each message is written at once. Otherwise nats.c collects what is to go out, and whoever has nothing
  /// to add calls push(). Waits for the server up to connect_timeout.
  Connection(const JetStreamSettings& settings, const std::string& role, bool send_asap);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  [[nodiscard]] BorrowedLink get() const;
  [[nodiscard]] const JetStreamSettings& settings() const { return settings_; }
  [[nodiscard]] bool connected() const { return natsConnection_Status(get()) == NATS_CONN_STATUS_CONNECTED; }
  /// Writes what was collected. nats.c would a millisecond later, but that by the wall clock: where this is set back by
  /// an hour meanwhile, an hour later.
  void push() const;
  /// How often it has reconnected: what was asked for before is lost when this changes.
  [[nodiscard]] std::uint64_t generation() const { return generation_; }
  /// The server has refused this connection's publications, or its subscription, to the subject.
  [[nodiscard]] bool is_refused(const std::string& subject) const;
  /// Before the subject is tried again: rights may have changed.
  void forget_refusal(const std::string& subject) const;
  /// A subject of our own, below the prefix that permissions are given for.
  [[nodiscard]] std::string new_inbox() const;
  /// Whether a reply may go there. A request must not be able to make this client publish an event.
  [[nodiscard]] bool is_inbox(std::string_view subject) const;
  /// Addresses a subject of the JetStream or key-value API to the configured domain. Returns others unchanged.
  [[nodiscard]] std::string in_domain(const std::string& subject) const;
  /// `handler` runs on a thread of nats.c that all subscriptions share, so it must not wait.
  [[nodiscard]] SafeSubscription subscribe(const std::string& subject, natsMsgHandler handler, void* closure,
                                           const std::string& group = "") const;
  /// Closes the connection ahead of the destructor. No message arrives afterwards.
  void close();
  /// A request and its answer, over a connection that sends at once; NobodyServes, and check() on other failures.
  [[nodiscard]] std::string request(const std::string& subject, const std::string& body,
                                    std::chrono::milliseconds timeout) const;

 private:
  void configure(natsOptions* options);
  [[nodiscard]] Options configured_options();
  /// Makes it the current link, and closes the previous one.
  void adopt(ConnectionHandle handle);
  /// Runs in the background from a disconnect until the connection is back with the current login.
  [[nodiscard]] Recurring::Pause restore();
  [[nodiscard]] bool is_current(natsConnection* connection) const;
  static void on_error(natsConnection* connection, natsSubscription* subscription, natsStatus status, void* self);
  static std::int64_t wait_to_reconnect(natsConnection* connection, int attempts, void* self);
  static void on_reconnected(natsConnection* connection, void* self);
  static void on_disconnected(natsConnection* connection, void* self);
  static void on_closed(natsConnection* connection, void* self);

  const JetStreamSettings settings_;
  const std::string shown_url_;
  const std::string inbox_prefix_;
  const std::string name_;
  const bool collects_;
  std::atomic<std::uint64_t> generation_{0};
  std::atomic<bool> closing_{false};
  mutable std::mutex mutex_;
  std::condition_variable closed_;
  int open_links_ = 0;  ///< whose last callback has yet to run
  mutable std::set<std::string> refused_;  ///< what we know of the server, no state of ours
  std::shared_ptr<Link> link_;
  // After the constructor, only restore() uses these.
  std::size_t login_hash_ = 0;
  std::uint32_t attempts_ = 0;
  std::set<std::string> logged_failures_;  ///< of the current outage
  Recurring restoring_;
};

/// The connection on which a broker from connect() sends its requests.
[[nodiscard]] Connection& connection_of(Broker& broker);

}  // namespace quadrille::jetstream
