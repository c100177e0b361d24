#include "jetstream/connection.hpp"

#include "core/backoff.hpp"
#include "core/random.hpp"
#include "core/redact.hpp"
#include "core/uuid.hpp"
#include "jetstream/handshake.hpp"
#include "jetstream/login.hpp"
#include "jetstream/mailbox.hpp"
#include "jetstream/translate.hpp"

#include <algorithm>
#include <cstdint>
#include <thread>
#include <utility>

namespace quadrille::jetstream {
namespace {

constexpr std::chrono::milliseconds between_rounds{500};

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
      name_(settings.client_name + "-" + role),
      collects_(!send_asap),
      login_hash_(login_hash(settings_)) {
  restoring_.start([this] { return restore(); }, Recurring::until_woken);
  adopt(connect_with_retries([this] { return configured_options(); }, settings_));
  if (!connected()) restoring_.wake();
}

Connection::~Connection() {
  close();
  restoring_.stop();
  // The callbacks about it run later, on a thread of nats.c; "closed" is the last of them, and this object has to live
  // until then.
  std::unique_lock lock(mutex_);
  closed_.wait_for(lock, std::chrono::seconds(10), [this] { return open_links_ <= 0; });
}

void Connection::close() {
  if (!closing_.exchange(true)) natsConnection_Close(get());
}

BorrowedLink Connection::get() const {
  const std::scoped_lock lock(mutex_);
  return {link_};
}

bool Connection::is_current(natsConnection* connection) const {
  const std::scoped_lock lock(mutex_);
  return !closing_ && link_ && link_->handle.get() == connection;
}

void Connection::adopt(ConnectionHandle handle) {
  auto link = std::make_shared<Link>(std::move(handle), [this] { settings_.warn("NATS at " + shown_url_ + " does not answer pings"); });
  {
    const std::scoped_lock lock(mutex_);
    ++open_links_;
    if (!closing_) link_.swap(link);
  }
  if (link) natsConnection_Close(link->handle.get());
}

Recurring::Pause Connection::restore() try {
  if (closing_) return Recurring::until_woken;
  const auto hash = login_hash(settings_);
  const bool replaces = hash != login_hash_ || natsConnection_IsClosed(get());
  if (!replaces && connected()) {
    attempts_ = 0;
    logged_failures_.clear();
    return Recurring::until_woken;
  }
  // nats.c does not tell why its own attempts fail, so an occasional probe finds that out.
  constexpr std::uint32_t rounds_per_probe = 20;
  if (++attempts_ % rounds_per_probe != 4 && !replaces) return between_rounds;
  ConnectionHandle handle;
  if (const auto status = try_to_connect(replaces ? configured_options() : login_options(settings_), handle); status != NATS_OK)
    throw Error(Disposition::retry, connect_failure(status, settings_));
  if (replaces) {
    adopt(std::move(handle));
    login_hash_ = hash;
    on_reconnected(get(), this);
  }
  return between_rounds;
} catch (const std::exception& error) {
  if (logged_failures_.insert(error.what()).second)
    settings_.warn("cannot reconnect to NATS at " + shown_url_ + ": " + error.what());
  return Backoff{between_rounds, std::chrono::seconds(2)}.delay(std::max(attempts_, 1U));
}

Options Connection::configured_options() {
  auto options = login_options(settings_);
  configure(options.get());
  return options;
}

void Connection::configure(natsOptions* options) {
  check(natsOptions_SetName(options, name_.c_str()), "set the name");
  // A blocked write holds the connection's lock, so not even missed pings would end it.
  check(natsOptions_SetWriteDeadline(options, 5'000), "set the write deadline");
  check(natsOptions_SetCustomInboxPrefix(options, inbox_prefix_.c_str()), "set the inbox prefix");
  check(natsOptions_SetMaxReconnect(options, -1), "configure reconnects");
  check(natsOptions_SetCustomReconnectDelay(options, wait_to_reconnect, this), "configure reconnects");
  check(natsOptions_SetPingInterval(options, 10'000), "configure pings");
  check(natsOptions_SetMaxPingsOut(options, 2), "configure pings");
  check(natsOptions_SetSendAsap(options, !collects_), "configure sending");
  // Otherwise each subscription, and so each request, starts a thread.
  check(natsOptions_UseGlobalMessageDelivery(options, true), "share the delivery thread");
  check(natsOptions_SetErrorHandler(options, on_error, this), "set a handler");
  check(natsOptions_SetReconnectedCB(options, on_reconnected, this), "set a handler");
  check(natsOptions_SetDisconnectedCB(options, on_disconnected, this), "set a handler");
  check(natsOptions_SetClosedCB(options, on_closed, this), "set a handler");
}

void Connection::push() const {
  if (collects_ && connected()) get().link->silence_watch.flush();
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
  const auto current = get();
  return current.link->reaper->create(current, [&](natsSubscription** created) {
    return group.empty()
               ? natsConnection_Subscribe(created, current, subject.c_str(), handler, closure)
               : natsConnection_QueueSubscribe(created, current, subject.c_str(), group.c_str(), handler, closure);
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

void Connection::on_disconnected(natsConnection* connection, void* self) {
  auto& us = *static_cast<Connection*>(self);
  if (!us.is_current(connection)) return;
  us.settings_.warn("NATS at " + us.shown_url_ + " is unreachable, reconnecting");
  us.restoring_.wake();
}

void Connection::on_closed(natsConnection* connection, void* self) {
  auto& us = *static_cast<Connection*>(self);
  if (us.is_current(connection)) {
    const char* last = nullptr;
    natsConnection_GetLastError(connection, &last);
    const std::string cause = last == nullptr || *last == '\0' ? "" : std::string(" (") + last + ")";
    us.settings_.warn("the connection to NATS at " + us.shown_url_ + " is closed" + cause +
                      ", waiting until the server accepts a new one");
    us.restoring_.wake();
  }
  const std::scoped_lock lock(us.mutex_);
  --us.open_links_;
  us.closed_.notify_all();
}

}  // namespace quadrille::jetstream
