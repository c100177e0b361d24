#include "system/recovery/fixture.hpp"

namespace quadrille {
namespace {

class TrackerRecovery : public RecoveryFixture {
 protected:
  void SetUp() override {
    prepare_with({.services = {dev::tracker_service(binaries(), folder_.path())}});
    launch("desk");
    launch("tracker");
    sell(2);
  }
  bool tracks_all_orders() {
    return in_time([&] { return sql("SELECT count(*) FROM tracker_1.trail", "tracker") == std::to_string(ordered_); });
  }
  /// Restores an older copy of the stream after `interrupt`. New orders then reuse the lost sequence numbers.
  void regrow_stream(const std::function<void()>& interrupt) {
    const auto files = support::stream_files(*system_);
    support::copy_nats_folder(*system_, files, folder_.path() / "older");
    sell(3);
    ASSERT_TRUE(tracks_all_orders());
    interrupt();
    halt("desk");
    // Otherwise desk would republish these into their old places.
    sql("DELETE FROM quadrille.checkpoints; DELETE FROM quadrille.events WHERE key > '3'", "desk");
    support::copy_nats_folder(*system_, folder_.path() / "older", files);
    launch("desk");
    sell(5);
  }
};

TEST_F(TrackerRecovery, RereadsARegrownStreamAfterAReconnect) {
  regrow_stream([&] { system_->process("tracker").signal(SIGSTOP); });
  system_->process("tracker").signal(SIGCONT);
  EXPECT_TRUE(tracks_all_orders());
}

TEST_F(TrackerRecovery, RereadsARegrownStreamAfterARestart) {
  regrow_stream([&] {
    halt("tracker");
    EXPECT_THAT(content(system_->log("tracker")), ::testing::Not(HasSubstr("shortened or replaced")));
  });
  launch("tracker");
  EXPECT_TRUE(tracks_all_orders());
}

TEST_F(TrackerRecovery, ReportsADeletedStreamAsTheCause) {
  halt("desk");
  nats("STREAM.DELETE.EVT");
  ASSERT_TRUE(reports("tracker", "stream not found"));
  std::string status;
  EXPECT_TRUE(in_time([&] {
    status = tool({"status", "--format", "json", "--nats-url", system_->nats().url()}).output;
    return status.find("is not ready: projection: stream EVT") != std::string::npos;
  })) << status;
  EXPECT_THAT(status, HasSubstr("no instance responds. Read the end of its log"));
}

}  // namespace
}  // namespace quadrille
