#include "core/envelope.hpp"
#include "system/formats/observed_system.hpp"

namespace quadrille {
namespace {

class UnreadInput : public ObservedSystem {
 protected:
  void SetUp() override {
    start();
    stream_of("EVT", "evt.>");
  }

  static Message order(const std::string& id) {
    Event event;
    event.id = event.saga_id = id;
    event.type = "tea.CupOrdered";
    event.source = "kitchen";
    event.subject = "evt.0.kitchen.kitchen.CupOrdered";
    event.stream = StreamName::parse("kitchen-cup-" + id);
    event.version = 1;
    event.recorded_at = SystemClock().now();
    return to_message(event);
  }

  void expect_verdicts(const std::string& flag, int exit_code) const {
    std::filesystem::remove(at("a.qarc"));
    for (auto command :
         std::vector<std::vector<std::string>>{{"conform", contracts_},
                                               {"archive", "create", at("a.qarc"), "--contracts", contracts_},
                                               {"republish", "--target", url(), "--prefix", "copy"}}) {
      command.insert(command.end(), {"--nats-url", url(), flag});
      expect_answer(tool(command), exit_code, {"1 unreadable message (message 1: header ce-sagaid is missing)"});
    }
  }

  const std::string contracts_ = kitchen("tea");
};

TEST_F(UnreadInput, IsCountedAndFailsIfItIsEverythingOrTheCommandIsStrict) {
  expect_answer(tool({"archive", "create", at("a.qarc"), "--contracts", contracts_, "--nats-url", url()}), 0,
                {"no event was read"});
  auto broken = order("1");
  broken.headers.erase("ce-sagaid");
  ask(broken);
  expect_verdicts("--format=text", 2);
  expect_answer(tool({"conform", contracts_, "--nats-url", url(), "--format=json"}), 2,
                {R"("fitness": 0.0)", R"("unreadable": 1)"});
  ask(order("2"));
  expect_verdicts("--format=text", 0);
  expect_verdicts("--strict", 2);
  expect_answer(tool({"can-deploy", contracts_, "--deployed", contracts_, "--nats-url", url(), "--strict"}), 2,
                {"1 unreadable message"});
  expect_answer(tool({"conform", contracts_, "--nats-url", url(), "--strict", "--from-sequence=2"}), 0,
                {"such as cup-2 (saga 2)"});
}

TEST_F(UnreadInput, AnEmptyFileDoesNotShowThatNoSagaWaits) {
  const auto next = kitchen("next", {{"rpc Serve", "// "}});
  expect_answer(tool({"can-deploy", next, "--deployed", contracts_, "--file", write("none", "")}), 1,
                {"error QDR174: kitchen.Serve was removed", "sagas in flight were not checked"});
}

TEST_F(UnreadInput, CoverageNeedsARecordOfTheseContracts) {
  expect_answer(tool({"coverage", contracts_, "--record", write("none", "")}), 2, {"has no branch"});
  const auto record = write("some", "kitchen\tServe\ttea.CupOrdered\ttea.CupServed\t1\nbar\tMix\t\t\t1\n");
  expect_answer(tool({"coverage", contracts_, "--record", record}), 0);
  expect_answer(tool({"coverage", contracts_, "--record", record, "--strict"}), 2, {"1 line of the record"});
}

TEST_F(UnreadInput, PermissionsDoNotPassWithoutAServer) {
  expect_answer(tool({"check", contracts_, "--as", "kitchen"}), 0, {"add --server"});
  expect_answer(tool({"check", contracts_, "--as", "kitchen", "--strict"}), 2, {"add --server"});
}

}  // namespace
}  // namespace quadrille
