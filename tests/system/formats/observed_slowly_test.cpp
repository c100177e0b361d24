// Tests of an observed system that need a validator or wait for refused requests, so the quick run lacks them.
#include "support/validators.hpp"
#include "system/formats/observed_system.hpp"

namespace quadrille {
namespace {

TEST_F(ObservedSystem, SavedDocumentsAreValidAndGiveTheSamePicture) {
  start();
  build_shop();
  expect_answer(tool({"export", url(), "--format", "asyncapi"}), 2, {"-o FOLDER"});
  expect_answer(tool({"export", url(), "--format", "asyncapi", "-o", at("saved")}), 0);
  expect_answer(tool({"export", url(), "--format", "asyncapi", "--of", "billing"}), 0,
                {content(at("saved/billing.json"))});
  nats_->stop();
  EXPECT_EQ(edges_of({at("saved")}), shop_edges_);
  EXPECT_THAT(picture(at("saved")), testing::AllOf(HasSubstr("Observed on a NATS"), HasSubstr(">message loop<")));
  EXPECT_THAT(content(at("saved/billing.json")),
              testing::AllOf(HasSubstr("orders.*.placed"), Not(HasSubstr("secret"))));
  EXPECT_EQ(complaints("asyncapi", {at("saved/billing.json")}), "");
}

TEST_F(ObservedSystem, NeedsOnlyPermissionsToReadAndNamesTheMissingOnes) {
  const std::string lists = R"("$JS.API.STREAM.LIST", "$JS.API.STREAM.INFO.*", "$JS.API.CONSUMER.LIST.*")";
  start(replaced(R"(authorization { users = [
    {user: owner, password: hidden}
    {user: reader, password: hidden, permissions: {publish: [LISTS, "$JS.API.STREAM.MSG.GET.*"]}}
    {user: lister, password: hidden, permissions: {publish: [LISTS]}}
  ]})",
                 {{"LISTS", lists}}),
        "owner:hidden@");
  expect_answer(tool({"graph", url("reader:hidden@")}), 2, {"has no contracts and no streams"});
  build_shop();
  EXPECT_EQ(edges_of({url("reader:hidden@")}), shop_edges_);
  for (int i = 0; i < 60; ++i) event("goods.counted", "stock", "Counted", "c");
  EXPECT_EQ(occurrences(tool({"replay", "--nats-url", url("reader:hidden@")}).output, "Counted"), 60);
  const auto answer = tool({"check", url("lister:hidden@"), "--strict"});
  expect_answer(answer, 1, {"left out the messages of 3 streams", "$JS.API.STREAM.MSG.GET.*", "warning QDR302: MONEY"});
  expect_answer(tool({"check", url("lister:hidden@")}), 0);
  expect_answer(tool({"graph", url("lister:hidden@"), "--view", "saga"}), 2, {"cannot read stream"});
  EXPECT_THAT(answer.output + tool({"check", url("reader:hidden@")}).output, Not(HasSubstr("hidden")));
}

}  // namespace
}  // namespace quadrille
