#include "jetstream/connection.hpp"

#include "core/backoff.hpp"
#include "core/random.hpp"
#include "core/redact.hpp"
#include "core/uuid.hpp"
#include "jetstream/handshake.hpp"
#include "jetstream/login.hpp"
#include "jetstream/mailbox.hpp"
#include "jetstream/translate.hpp"

#include <cstdint>
#include <thread>

namespace quadrille::jetstream {
namespace {

/// `Permissions Violation for Publish to "evt.1.order..."` -> the subject
std::string refused_subject(const std::string& complaint) {
  if (complaint.find("ublish to") == std::string::npos && complaint.find("ubscription to") == std::string::npos)
    return {};
  const auto begin = complaint.find('"');
  const auto end = complaint.rfind('"');
  return begin == std::string::npos || end <= begin ? std::string{} : complaint.substr(begin + 1, end - begin - 1);
}

}  // namespace

Connection::Connection(const JetStreamSettings& settings, const std::string& role, bool send_asap)
    : settings_(settings),
      shown_url_(without_password(settings.url)),
      inbox_prefix_(settings.inbox_prefix.empty() ? "_INBOX_" + settings.client_name : settings.inbox_prefix),
      collects_(!send_asap),
      logins_(login_options(settings_)) {
  const auto logins = login_options(settings_);
  for (const auto& options : logins) configure(options.get(), role, send_asap);
  handle_ = connect_with_retries(logins, shown_url_, settings.connect_timeout);
  silence_watch_.emplace(get(), [this] {
    settings_.warn("NATS at " + shown_url_ + " does not answer pings");
    natsConnection_Close(get());  // on_closed has the owner replace the connection
  });
}

Connection::~Connection() {
  close();
  // The callbacks about it run later, on a thread of nats.c; "closed" is the last of them, and this object has to live
  // until then.
  std::unique_lock lock(mutex_);
  closed_.wait_for(lock, std::chrono::seconds(10), [this] { return is_closed_; });
}

void Connection::close() {
  if (!closing_.exchange(true)) natsConnection_Close(handle_.get());
}

void Connection::configure(natsOptions* options, const std::string& role, bool send_asap) {
  check(natsOptions_SetName(options, (settings_.client_name + "-" + role).c_str()), "set the name");
  // A blocked write holds the connection's lock, so not even missed pings would end it.
  check(natsOptions_SetWriteDeadline(options, 5'000), "set the write deadline");
  check(natsOptions_SetCustomInboxPrefix(options, inbox_prefix_.c_str()), "set the inbox prefix");
  check(natsOptions_SetMaxReconnect(options, -1), "configure reconnects");
  check(natsOptions_SetCustomReconnectDelay(options, wait_to_reconnect, this), "configure reconnects");
  check(natsOptions_SetPingInterval(options, 10'000), "configure pings");
  check(natsOptions_SetMaxPingsOut(options, 2), "configure pings");
  check(natsOptions_SetSendAsap(options, send_asap), "configure sending");
  // Otherwise each subscription, and so each request, starts a thread.
  check(natsOptions_UseGlobalMessageDelivery(options, true), "share the delivery thread");
  check(natsOptions_SetErrorHandler(options, on_error, this), "set a handler");
  check(natsOptions_SetReconnectedCB(options, on_reconnected, this), "set a handler");
  check(natsOptions_SetDisconnectedCB(options, on_disconnected, this), "set a handler");
  check(natsOptions_SetClosedCB(options, on_closed, this), "set a handler");
}

void Connection::push() const {
  if (collects_ && connected() && silence_watch_) silence_watch_->flush();
}

bool Connection::is_refused(const std::string& subject) const {
  const std::scoped_lock lock(mutex_);
  return refused_.contains(subject) || refused_.contains(in_domain(subject));
}

void Connection::forget_refusal(const std::string& subject) const {
  const std::scoped_lock lock(mutex_);
  refused_.erase(subject);
  refused_.erase(in_domain(subject));
}

std::string Connection::new_inbox() const { return inbox_prefix_ + "." + new_uuid(); }

bool Connection::is_inbox(std::string_view subject) const {
  return subject.starts_with('_') || subject.starts_with(inbox_prefix_.substr(0, inbox_prefix_.find('.')) + ".");
}

std::string Connection::in_domain(const std::string& subject) const {
  if (settings_.domain.empty()) return subject;
  constexpr std::string_view local_api = "$JS.API.";
  const auto api = "$JS." + settings_.domain + ".API.";
  if (subject.starts_with(local_api)) return api + subject.substr(local_api.size());
  return subject.starts_with("$KV.") ? api + subject : subject;
}

SafeSubscription Connection::subscribe(const std::string& subject, natsMsgHandler handler, void* closure,
                                       const std::string& group) const {
  return reaper_->create(get(), [&](natsSubscription** created) {
    return group.empty()
               ? natsConnection_Subscribe(created, get(), subject.c_str(), handler, closure)
               : natsConnection_QueueSubscribe(created, get(), subject.c_str(), group.c_str(), handler, closure);
  });
}

std::string Connection::request(const std::string& subject, const std::string& body,
                                std::chrono::milliseconds timeout) const {
  Mailbox mailbox(*this);
  check(natsConnection_PublishRequestString(get(), in_domain(subject).c_str(), mailbox.address().c_str(), body.c_str()),
        "request " + subject);
  const auto answer = mailbox.next(timeout);
  if (!answer) check(NATS_TIMEOUT, "request " + subject);
  if (natsMsg_IsNoResponders(answer.get()))
    throw NobodyServes(in_domain(subject) +
                       (settings_.domain.empty() ? "" : "; check --nats-domain and the leaf node connection"));
  return {natsMsg_GetData(answer.get()), static_cast<std::size_t>(natsMsg_GetDataLength(answer.get()))};
}

void Connection::on_error(natsConnection* connection, natsSubscription*, natsStatus status, void* self) {
  auto& us = *static_cast<Connection*>(self);
  const char* last = nullptr;
  natsConnection_GetLastError(connection, &last);
  const std::string text = last == nullptr ? natsStatus_GetText(status) : last;
  if (status == NATS_NOT_PERMITTED) {
    const std::scoped_lock lock(us.mutex_);
    us.refused_.insert(refused_subject(text));
    // Exported permissions forbid these on purpose. The caller does without them, or reports it.
    if (text.find(".GET.") != std::string::npos) return;
  }
  us.settings_.warn("NATS at " + us.shown_url_ + ": " + text);
}

std::int64_t Connection::wait_to_reconnect(natsConnection*, int, void* self) {
  // nats.c waits by the wall clock: where that is set back meanwhile, for as much longer. So it is left nothing to wait
  // for.
  const auto& us = *static_cast<const Connection*>(self);
  constexpr std::chrono::milliseconds shortest{250};
  constexpr double spread = 250;  // not all at once, when a server comes back
  const auto end = std::chrono::steady_clock::now() + shortest +
                   std::chrono::milliseconds(static_cast<std::int64_t>(spread * random_fraction()));
  constexpr std::chrono::milliseconds between_looks{25};
  while (!us.closing_ && std::chrono::steady_clock::now() < end) std::this_thread::sleep_for(between_looks);
  return 0;
}

void Connection::on_reconnected(natsConnection*, void* self) {
  auto& us = *static_cast<Connection*>(self);
  ++us.generation_;
  us.settings_.reconnected();
  us.settings_.warn("NATS at " + us.shown_url_ + " is back");
}

void Connection::on_disconnected(natsConnection*, void* self) {
  auto& us = *static_cast<Connection*>(self);
  if (!us.closing_) us.settings_.warn("NATS at " + us.shown_url_ + " is unreachable, reconnecting");
}

void Connection::on_closed(natsConnection* connection, void* self) {
  auto& us = *static_cast<Connection*>(self);
  if (!us.closing_) {
    const char* last = nullptr;
    natsConnection_GetLastError(connection, &last);
    const std::string cause = last == nullptr || *last == '\0' ? "" : std::string(" (") + last + ")";
    us.settings_.warn("the connection to NATS at " + us.shown_url_ + " is closed permanently" + cause +
                      ", waiting until the server accepts a new one");
  }
  const std::scoped_lock lock(us.mutex_);
  if (!us.closing_) us.knocking_.start([&us, attempt = 0U]() mutable { return us.knock(++attempt); });
  us.is_closed_ = true;
  us.closed_.notify_all();
}

std::optional<Recurring::Pause> Connection::knock(std::uint32_t attempt) const {
  if (ConnectionHandle probe; try_to_connect(logins_, probe) != NATS_OK)
    return Backoff{std::chrono::milliseconds(250), std::chrono::seconds(2)}.delay(attempt);
  settings_.closed();
  return std::nullopt;
}

}  // namespace quadrille::jetstream
