#pragma once

#include "jetstream/handles.hpp"
#include "jetstream/silence_watch.hpp"
#include "jetstream/subscription_reaper.hpp"

#include <memory>
#include <utility>

namespace quadrille::jetstream {

/// One connection of nats.c. It reconnects by itself, but only with the password and certificates of its first login.
struct Link {
  /// `silent` runs before the connection is closed because its server does not answer.
  Link(ConnectionHandle connected, std::function<void()> silent)
      : handle(std::move(connected)), silence_watch(handle.get(), [this, silent = std::move(silent)] {
          silent();
          natsConnection_Close(handle.get());
        }) {}

  const ConnectionHandle handle;
  const std::shared_ptr<SubscriptionReaper> reaper = std::make_shared<SubscriptionReaper>();
  SilenceWatch silence_watch;
};

/// An argument for a call of nats.c, which stays valid if the link is replaced during the call.
struct BorrowedLink {
  std::shared_ptr<Link> link;
  operator natsConnection*() const { return link->handle.get(); }
};

}  // namespace quadrille::jetstream
