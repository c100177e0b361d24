#include "system/formats/observed_system.hpp"

#include "support/validators.hpp"

namespace quadrille {
namespace {

TEST_F(ObservedSystem, SixServicesWithACycleAreDrawnFromTheServerAlone) {
  start();
  build_shop();
  const auto before = state();
  EXPECT_EQ(edges_of({url()}), shop_edges_);
  EXPECT_THAT(picture(url()),
              testing::AllOf(HasSubstr(">Observed on a NATS server, not declared."), HasSubstr(">message loop<"),
                             HasSubstr("Read: 3 streams, 6 durable consumers and a sample of 12 messages.")));
  expect_answer(tool({"check", url()}), 1,
                {"error QDR140", "billing.on OrderPlaced", "billing and orders send messages to each other in a cycle",
                 "billing-orders as billing", "6 services"});
  EXPECT_EQ(state(), before);
}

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

TEST_F(ObservedSystem, SubjectsAndFiltersGiveTheEdgesWithoutHeaders) {
  start();
  stream("JOBS", {{"subjects", json::array({"jobs.*"})}, {"retention", "workqueue"}});
  consumer("JOBS", "resizer", "jobs.resize");
  stream_of("RIDES", "rides.>");
  consumer("RIDES", "fares", "rides.*.ended");
  for (const auto* subject : {"rides.1.ended", "rides.2.ended", "rides.2.started"}) ask({subject, {}, "x"});
  stream_of("KV_settings", "$KV.settings.>");
  const json ephemeral{{"stream_name", "RIDES"},
                       {"config", {{"ack_policy", "explicit"}, {"inactive_threshold", 3'600'000'000'000}}}};
  ask({"$JS.API.CONSUMER.CREATE.RIDES", {}, ephemeral.dump()});
  EXPECT_EQ(edges_of({url()}), (Edges{"stream JOBS>resizer jobs.resize", "stream RIDES>fares rides.*.ended",
                                      "stream RIDES>? rides.*.started"}));
  EXPECT_THAT(picture(url()), testing::AllOf(HasSubstr("Left out: 1 bucket (KV_settings)."),
                                             HasSubstr("Left out: 1 ephemeral consumer")));
}

TEST_F(ObservedSystem, WildcardsInventNoReceiver) {
  start();
  stream_of("SALES", "sales.>");
  consumer("SALES", "vat", "sales.eu");
  event("sales.us", "west", "Sold", "1");
  event("sales.ca", "west", "Sold", "2");
  event("sales.eu", "../east", "Sold", "3");
  EXPECT_EQ(edges_of({url()}),
            (Edges{"east>vat Sold on sales.eu", "west>? Sold on sales.ca", "west>? Sold on sales.us"}));
}

TEST_F(ObservedSystem, ConsumerOfAMirrorGetsTheMessagesOfItsOrigin) {
  start();
  stream_of("SALES", "sales.*");
  event("sales.made", "till", "Sold", "1");
  // The mirror copies nothing, so only the sample of its origin has the message.
  stream("COPY", {{"mirror", {{"name", "SALES"}, {"opt_start_seq", 1000}}}});
  consumer("COPY", "reports");
  EXPECT_EQ(edges_of({url()}), Edges{"till>reports Sold"});
}

TEST_F(ObservedSystem, SampleIsBoundedAndHasTheRareSubjects) {
  start();
  stream_of("LOG", "log.*");
  consumer("LOG", "reader");
  event("log.rare", "clock", "YearEnded", "0");
  for (int i = 1; i <= 250; ++i) event("log.tick", "clock", "Ticked", std::to_string(i));
  expect_answer(tool({"graph", url()}), 0, {"a sample of 200 messages", "clock  reader  YearEnded"});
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
  const auto answer = tool({"check", url("lister:hidden@")});
  expect_answer(answer, 0, {"left out the messages of 3 streams", "$JS.API.STREAM.MSG.GET.*"});
  expect_answer(tool({"check", url("lister:hidden@"), "--strict"}), 1, {"3 parts of the input could not be checked"});
  EXPECT_THAT(answer.output + tool({"check", url("reader:hidden@")}).output, Not(HasSubstr("hidden")));
}

}  // namespace
}  // namespace quadrille
