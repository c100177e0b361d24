// read_stream(): what a tool sees of a stream, without leaving anything on the server.
#include "jetstream/jetstream_broker.hpp"
#include "jetstream/stream_follower.hpp"
#include "quadrille/error.hpp"

namespace quadrille::jetstream {

void read_stream(const JetStreamSettings& settings, const std::string& stream, const std::string& filter,
                 const std::function<void(const Delivery&)>& take) {
  StreamFollower follower(settings, stream, filter);
  const auto state = follower.look();
  const auto matching = follower.count_matching();
  if (!state || !matching) throw Error(Disposition::retry, "stream " + stream + ": the server does not respond");
  if (*matching == 0) return;
  // An entry of a bucket that is renewed during the read moves to the end.
  const auto last = stream.starts_with("KV_") ? UINT64_MAX : state->last;
  follower.receive_all({.last = last, .patience = settings.connect_timeout}, [&](std::span<const Delivery> batch) {
    for (const auto& delivery : batch) take(delivery);
  });
}

}  // namespace quadrille::jetstream
