// The stream of an external service is reset under `quadrille replay --follow`.
#include "adapters/jetstream/stream_bench.hpp"
#include "jetstream/merged_reader.hpp"

namespace quadrille::jetstream {
namespace {

class FollowedReset : public StreamBench {
 protected:
  /// Shows "ab", resets the stream, and publishes "wxy.". Returns what was shown, and the error if one ended it.
  std::string shown_around(const std::function<void()>& reset) {
    store("A.x", "ab");
    std::string shown;
    bool is_reset = false;
    const auto deadline = std::chrono::steady_clock::now() + 2 * answer_limit();
    const auto take = [&](const std::string& /*stream*/, const Delivery& delivery) {
      shown += delivery.message.payload;
      return !shown.ends_with('.');
    };
    const auto when_idle = [&] {
      if (std::chrono::steady_clock::now() > deadline) throw std::runtime_error("no progress");
      if (shown != "ab" || is_reset) return;
      is_reset = true;
      reset();
      store("A.x", "wxy.");
    };
    try {
      read_merged(settings_, {.streams = {"A"}, .follow = true}, take, when_idle);
    } catch (const std::exception& error) {
      shown += std::string(" ") + error.what();
    }
    return shown;
  }
  std::string shown_around_new_stream(const Json& config) {
    create("A", config);
    return shown_around([&] {
      api("STREAM.DELETE.A");
      create("A", config);
    });
  }
};

TEST_F(FollowedReset, PurgeHidesNoLaterMessage) {
  create("A");
  EXPECT_EQ(shown_around([&] { api("STREAM.PURGE.A"); }), "abwxy.");
}

TEST_F(FollowedReset, NewStreamEndsTheCommandWithTheReason) {
  EXPECT_EQ(shown_around_new_stream(Json::object()), "ab stream A was replaced or restored; run the command again");
}

TEST_F(FollowedReset, NewWorkQueueHidesNoMessage) {
  EXPECT_EQ(shown_around_new_stream({{"retention", "workqueue"}}), "abwxy.");
}

}  // namespace
}  // namespace quadrille::jetstream
