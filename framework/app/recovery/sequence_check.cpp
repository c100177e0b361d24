#include "app/recovery/sequence_check.hpp"

namespace quadrille::recovery {

void SequenceCheck::start(const std::vector<StreamRepair::Observation>& all) {
  for (const auto& seen : all)
    if (StreamRepair(context_).confirm_loss(seen, checkpoints_[seen.stream.name])) shortened_.insert(seen.stream.name);
  report();
}

bool SequenceCheck::has_news() {
  const auto known = shortened_.size();
  shortened_.merge(watch_.take_shortened());
  return shortened_.size() > known;
}

void SequenceCheck::report() {
  for (const auto& name : shortened_)
    if (!may_fetch(name)) StreamRepair(context_).report_loss(name);
  shortened_.clear();
}

void SequenceCheck::follow_checkpoints() {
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
  return !state || state->readable;
} catch (const jetstream::Forbidden&) {
  return false;
}

}  // namespace quadrille::recovery
