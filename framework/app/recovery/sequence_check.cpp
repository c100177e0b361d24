#include "app/recovery/sequence_check.hpp"

namespace quadrille::recovery {

void SequenceCheck::start() try {
  run();
  for (const auto& [name, checkpoint] : checkpoints_)
    if (const auto stream = context_.admin.stream(context_.topology, name);
        stream && StreamRepair(context_).confirm_loss({.stream = *stream}, checkpoint))
      shortened_.insert(name);
  if (!shortened_.empty()) run();
} catch (const jetstream::Forbidden& error) {
  context_.log.warn(std::string("cannot check for a shortened stream, because ") + error.what());
}

bool SequenceCheck::has_news() {
  const auto known = shortened_.size();
  shortened_.merge(watch_.take_shortened());
  return shortened_.size() > known;
}

void SequenceCheck::run() {
  for (const auto& name : shortened_)
    if (!may_fetch(name)) StreamRepair(context_).report_loss(name);
  shortened_.clear();
  const auto& layout = context_.topology.layout;
  for (std::uint32_t shard = 0; shard < layout.streams; ++shard) {
    const auto name = layout.stream_of(shard);
    for (const auto& newest : load_checkpoints(context_.store, name, 1))
      if (std::exchange(checkpoints_[name], newest) != newest) watch_.expect_after(name, newest.last_sequence);
  }
}

bool SequenceCheck::may_fetch(const std::string& stream) const try {
  const auto state = context_.admin.stream(context_.topology, stream);
  if (state && state->readable) static_cast<void>(context_.admin.messages(stream, 1, 1));
  return true;
} catch (const jetstream::Forbidden&) {
  return false;
}

}  // namespace quadrille::recovery
