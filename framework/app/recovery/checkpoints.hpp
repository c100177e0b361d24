#pragma once

#include "jetstream/stream_admin.hpp"
#include "ports/store.hpp"

namespace quadrille::recovery {

/// A row of quadrille.checkpoints, whose migration explains the fields.
struct Checkpoint {
  std::uint64_t last_sequence = 0;
  TimePoint last_time{};
  std::string own_subject;
  std::uint64_t own_sequence = 0;
  std::uint64_t published = 0;
  std::uint64_t consumed = 0;

  bool operator==(const Checkpoint&) const = default;
};

/// The newest first.
[[nodiscard]] std::vector<Checkpoint> load_checkpoints(Store& store, const std::string& stream, std::size_t limit);
/// Also thins out the older ones.
void save_checkpoint(Store& store, const std::string& stream, const Layout& layout, const Checkpoint& checkpoint);

/// The broker has confirmed all events up to this position. Read it before the state of the stream.
[[nodiscard]] std::uint64_t published_position(Store& store);
/// The consumers have nothing left up to this sequence. Read their state after that of the stream.
[[nodiscard]] std::uint64_t consumed_sequence(const jetstream::StreamState& stream,
                                              const std::vector<jetstream::ConsumerState>& consumers);

/// False if the stream has lost the checkpoint's messages other than by age or purge. Fetching the last message is
/// conclusive, but restricted NATS users may not. The check then relies on the participant's own subject.
[[nodiscard]] bool contains(const jetstream::StreamAdmin& admin, const jetstream::StreamState& stream,
                            const Checkpoint& checkpoint, bool fetch);

}  // namespace quadrille::recovery
