#pragma once

#include "operations/recover/deployment.hpp"

namespace quadrille::recover {

/// The last message up to which the participant knows the stream to be handled. Empty if it does not read the stream.
[[nodiscard]] std::optional<std::uint64_t> confirmed_sequence(const Deployment& deployment, const Database& database,
                                                              const std::string& stream);

struct ConsumerList {
  std::function<std::string(std::size_t offset)> page;  ///< the server's answer
  std::function<bool(const std::string& name)> is_abandoned;
};

/// Describes the first consumer that has not reached `last`. Those in `done` are not judged again, because a consumer
/// under load has nothing pending only for a moment.
[[nodiscard]] std::string lagging_consumer(const ConsumerList& list, const std::string& stream, std::uint64_t last,
                                           std::set<std::string>& done);

/// Waits until `obstacle` returns an empty text. Throws Error(retry) with that text if it stays the same for a minute.
void await_progress(const std::function<std::string()>& obstacle);

/// Waits until every event that is recorded now is published, and every consumer has taken it over.
void await_delivery(const Deployment& deployment);

/// Throws Error(stop) if a participant may have missed events. `quadrille recover` could not deliver them once they
/// count as duplicates.
void require_no_losses(const Deployment& deployment);

}  // namespace quadrille::recover
