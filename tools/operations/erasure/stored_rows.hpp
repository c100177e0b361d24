#pragma once

#include "app/recovery/query.hpp"

#include <functional>

namespace quadrille::erasure {

using recovery::query;
using recovery::query_number;
using recovery::Texts;

/// The events that meet an SQL condition, in position order.
[[nodiscard]] std::vector<Event> select_events(Transaction& transaction, const std::string& condition,
                                               const Texts& parameters);
[[nodiscard]] std::vector<Event> events_of_sagas(Transaction& transaction, const Texts& saga_ids);

/// Passes every pending message and export of the participant, with the consumer name that it is stored under.
void for_each_pending(Transaction& transaction, const std::string& participant,
                      const std::function<void(const std::string& queue, const WaitingMessage&)>& take);

/// Passes the items in pieces of at most `size`.
void in_pieces(const std::set<std::string>& items, std::size_t size, const std::function<void(const Texts&)>& take);

}  // namespace quadrille::erasure
