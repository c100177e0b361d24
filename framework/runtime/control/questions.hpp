#pragma once

#include "ports/store.hpp"
#include "quadrille/control/v1/control.pb.h"
#include "runtime/engine/scheduling/backlog_mark.hpp"

#include <string>
#include <utility>

namespace quadrille::runtime {

/// What people ask a participant that its database knows. Reads only, and locks nothing. Throws Refusal for what cannot
/// be answered, Error where the store fails.
class Questions {
 public:
  /// `backlog` is null outside a running instance.
  Questions(std::string participant, Store& store, const BacklogMark* backlog = nullptr)
      : participant_(std::move(participant)), store_(store), backlog_(backlog) {}

  [[nodiscard]] control::v1::StuckMessages list(const control::v1::ListStuck& asked) const;
  [[nodiscard]] control::v1::StuckMessage show(const control::v1::ShowStuck& asked) const;
  [[nodiscard]] control::v1::Located locate(const control::v1::Locate& asked) const;
  [[nodiscard]] control::v1::UnknownCalls unknown_calls(TimePoint now) const;

 private:
  /// Among the incoming and the outgoing pending messages.
  [[nodiscard]] std::vector<WaitingMessage> look(Transaction& transaction, const PendingMessages::Filter& filter,
                                                 std::size_t limit) const;
  void locate_events(const control::v1::Locate& asked, Transaction& transaction, control::v1::Located& located) const;
  void locate_saga(const std::string& saga_id, TimePoint now, Transaction& transaction,
                   control::v1::Located& located) const;

  const std::string participant_;
  Store& store_;
  const BacklogMark* backlog_;
};

}  // namespace quadrille::runtime
