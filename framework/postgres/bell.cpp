#include "postgres/bell.hpp"

#include "postgres/answer_deadline.hpp"
#include "postgres/conninfo.hpp"
#include "postgres/rows.hpp"
#include "postgres/session_setup.hpp"
#include "quadrille/error.hpp"

#include <libpq-fe.h>

#include <algorithm>
#include <poll.h>
#include <utility>

namespace quadrille::postgres {
namespace {

constexpr std::chrono::milliseconds between_notifications{5};

bool execute(PGconn* connection, const char* statement) {
  try {
    return Rows(AnswerDeadline("", std::chrono::seconds(5)).execute(connection, statement)).succeeded();
  } catch (const Error&) {
    return false;
  }
}

bool drain_notifications(PGconn* connection) {
  bool any = false;
  while (PGnotify* notification = PQnotifies(connection)) {
    PQfreemem(notification);
    any = true;
  }
  return any;
}

}  // namespace

Bell::Bell(PostgresSettings settings) : settings_(std::move(settings)) {
  sender_.start(
      [this] {
        send();
        return Recurring::until_woken;
      },
      Recurring::until_woken);
}

void Bell::send() {
  try {
    if (!sending_) sending_ = open_connection(connection_string(settings_));
    if (!execute(sending_.get(), "NOTIFY quadrille_outbox")) sending_.reset();
  } catch (const Error&) {
    // A ring that cannot be sent is not missed for long: the relay's slow poll finds the entries.
  }
  std::this_thread::sleep_for(between_notifications);
}

void Bell::listen() {
  auto connection = open_connection(connection_string(settings_));
  const auto setup = plan_session(connection.get(), settings_);
  polls_ = setup.shared;
  if (polls_) return;
  if (!execute(connection.get(), (setup.query + "; LISTEN quadrille_outbox").c_str()))
    throw Error(Disposition::retry,
                std::string("PostgreSQL: failed to listen for notifications: ") + PQerrorMessage(connection.get()));
  listening_ = std::move(connection);
}

bool Bell::await_next_poll(std::chrono::milliseconds timeout) {
  constexpr std::chrono::milliseconds poll_interval{50};
  std::this_thread::sleep_until(std::min(next_poll_, std::chrono::steady_clock::now() + timeout));
  const auto now = std::chrono::steady_clock::now();
  if (now < next_poll_) return false;
  next_poll_ = now + poll_interval;
  return true;
}

bool Bell::await(std::chrono::milliseconds longest) {
  if (polls_) return await_next_poll(longest);
  if (!listening_) {
    listen();
    return true;  // whatever was rung while nobody listened
  }
  if (drain_notifications(listening_.get())) return true;
  pollfd ready{PQsocket(listening_.get()), POLLIN, 0};
  const bool has_input = poll(&ready, 1, static_cast<int>(longest.count())) > 0;
  if (!has_input && std::chrono::steady_clock::now() < next_poll_) return false;
  next_poll_ = std::chrono::steady_clock::now() + settings_.silence_timeout;
  if (has_input ? PQconsumeInput(listening_.get()) == 0 : !execute(listening_.get(), "LISTEN quadrille_outbox")) {
    listening_.reset();
    throw Error(Disposition::retry, "PostgreSQL: failed to listen for notifications: connection lost");
  }
  return drain_notifications(listening_.get());
}

}  // namespace quadrille::postgres
