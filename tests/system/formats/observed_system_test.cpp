#include "system/formats/observed_system.hpp"

#include "checker/asyncapi/observe/server.hpp"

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

TEST_F(ObservedSystem, OnlyRecordedCausesProveALoop) {
  start();
  stream_of("LOANS", "loans.>");
  for (const auto* name : {"lending", "shelves", "billing"}) consumer("LOANS", name);
  for (int loan = 0; loan < 30; ++loan) {
    const auto send = [&](const std::string& source, const std::string& type) {
      ask({"loans." + type, {{"source", source}, {"type", type}, {"correlation-id", std::to_string(loan)}}, "{}"});
    };
    for (const auto& [source, type] : {std::pair{"lending", "Asked"}, {"shelves", "Reserved"}, {"billing", "Paid"}}) {
      send(source, type);
      send("lending", "StatusChanged");
    }
  }
  expect_answer(tool({"export", url(), "--format", "asyncapi", "-o", at("saved")}), 0);
  for (const auto& input : {url(), std::string(at("saved"))}) {
    expect_answer(tool({"check", input}), 0, {"warning QDR140: a possible loop"});
    EXPECT_THAT(picture(input),
                testing::AllOf(HasSubstr(">possible loop<"), Not(HasSubstr(">message loop<")), HasSubstr("a draft")));
  }
  event("loans.StatusChanged", "lending", "StatusChanged", "a");
  event("loans.Paid", "billing", "Paid", "b", "a");
  event("loans.StatusChanged", "lending", "StatusChanged", "c", "b");
  expect_answer(tool({"check", url()}), 1,
                {"error QDR140: messages can circle forever through 2 operations", "a possible loop"});
}

TEST_F(ObservedSystem, ServicesOfADraftAreRenamedAndMergedByTheirTitles) {
  start();
  build_shop();
  expect_answer(tool({"graph", url()}), 0, {"this is a draft", "info.title"});
  expect_answer(tool({"export", url(), "--format", "asyncapi", "-o", at("saved")}), 0);
  for (const std::string name : {"mailer", "audit-orders"}) {
    auto document = json::parse(content(at("saved/" + name + ".json")));
    document["info"]["title"] = "office";
    write("saved/" + name + ".json", document.dump());
  }
  EXPECT_THAT(edges_of({at("saved")}), testing::IsSupersetOf({"orders>office OrderPlaced", "shipping>office Shipped"}));
  expect_answer(tool({"check", at("saved")}), 1, {"5 services"});
}

TEST_F(ObservedSystem, ReplayFindsAWholeIdInABinaryPayload) {
  start();
  stream_of("SHOP", "shop.>");
  ask({"shop.protobuf", {}, "\n\4o-17\x10\xff\1"});
  ask({"shop.tagged", {}, "\n\4o-172\1x"});  // 2 is the tag of field 6
  ask({"shop.msgpack", {}, "\x91\xa4o-17"});
  ask({"shop.wrapped", {}, R"({"specversion": "1.0", "type": "shop.wrapped", "data_base64": "CgRvLTE3"})"});
  ask({"shop.other", {}, "\n\5o-171\x12\5no-17\xff"});
  const auto answer = tool({"replay", "o-17", "--nats-url", url()});
  expect_answer(answer, 0, {"shop.protobuf", "shop.tagged", "shop.msgpack", "shop.wrapped"});
  EXPECT_THAT(answer.output, Not(HasSubstr("shop.other")));
}

TEST_F(ObservedSystem, SubjectsAndFiltersGiveTheEdgesWithoutHeaders) {
  start();
  stream("JOBS", {{"subjects", json::array({"jobs.*"})}, {"retention", "workqueue"}});
  consumer("JOBS", "resizer", "jobs.resize");
  expect_answer(tool({"graph", url(), "--view", "saga"}), 2, {"the handled messages of JOBS", "replay --follow"});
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

/// A shop without headers. Payment and stock run side by side, and every fourth payment is declined once.
class PlainShop : public ObservedSystem {
 protected:
  void SetUp() override {
    start();
    stream_of("SHOP", "shop.>");
    stream_of("MONEY", "payments.>");
    consumer("SHOP", "payment-on-placed", "shop.placed");
    consumer("SHOP", "payment-on-retried", "shop.retried");
    consumer("SHOP", "stock", "shop.placed");
    consumer("MONEY", "dunning", "payments.declined");
    consumer("MONEY", "courier", "payments.taken");
    for (int order = 1; order <= 8; ++order) {
      const auto send = [&](const std::string& subject) {
        ask({subject,
             {},
             json{{subject == "shop.sent" ? "orderId" : "order_id", "o-" + std::to_string(order)}, {"shop_id", 1}}
                 .dump()});
      };
      send("shop.placed");
      if (order % 2 == 0) send("shop.stock.reserved");
      if (order % 4 == 0)
        for (const auto* subject : {"payments.declined", "shop.retried"}) send(subject);
      if (order == 3)
        for (const auto* subject : {"payments.declined", "shop.retried", "payments.declined", "shop.retried"})
          send(subject);
      send("payments.taken");
      if (order % 2 == 1) send("shop.stock.reserved");
      send("shop.sent");
    }
  }
};

TEST_F(PlainShop, SagaIsDrawnFromTheMessagesAndReplayOpensItsExample) {
  const auto answer = tool({"graph", url(), "--view", "saga"});
  const auto text = std::regex_replace(answer.output, std::regex(" +([0-9.]+ (ms|s) +)?"), " ");
  expect_answer(
      {answer.exit_code, text}, 0,
      {"(start) shop.placed 8 ", "shop.placed shop.stock.reserved 8 usual", "payments.taken shop.sent 8 usual",
       "shop.retried payments.declined 1 possible loop o-3", "shop.sent (end) 8 - usual o-1", "grouped by order_id",
       "quadrille replay --key o-1 --correlate order_id"});
  EXPECT_THAT(text, testing::AllOf(Not(HasSubstr("reserved payments")), Not(HasSubstr("taken shop.stock")),
                                   Not(HasSubstr("reserved shop.sent"))));
  EXPECT_EQ(
      occurrences(tool({"replay", "--key", "o-1", "--correlate", "order_id", "--nats-url", url()}).output, "o-1\""), 4);
  expect_answer(tool({"graph", url(), "--view", "saga", "--format", "svg"}), 0,
                {">Sagas that begin with shop.placed<", ">end of 8 sagas<", ">as in o-3<", ">payment?, 8 ×<"});
  expect_answer(tool({"graph", url(), "--correlate", "basket"}), 2,
                {"no saga by basket", "40 messages without that key"});
  expect_answer(tool({"graph", url(), "--to", "1h"}), 2, {"in 0 messages"});
}

TEST_F(PlainShop, SendersAreGuessedAndTheGuessesCanBeCorrected) {
  EXPECT_EQ(edges_of({url()}),
            (Edges{"stream SHOP>payment shop.placed", "stream SHOP>stock shop.placed", "stock?>? shop.stock.reserved",
                   "payment?>dunning payments.declined", "dunning?>payment shop.retried",
                   "payment?>courier payments.taken", "courier?>? shop.sent"}));
  EXPECT_THAT(picture(url()), testing::AllOf(HasSubstr("edge assumed"), HasSubstr("dashed line is a guess")));
  expect_answer(tool({"check", url()}), 0);
  expect_answer(tool({"check", url(), "--strict"}), 1,
                {"warning QDR304: the sender of shop.placed in stream SHOP is unknown", "QDR142",
                 "warning QDR304: it is a guess that dunning sends shop.retried: it consumes payments.declined"});
  expect_answer(tool({"export", url(), "--format", "asyncapi", "-o", at("saved")}), 0);
  EXPECT_THAT(picture(at("saved")), HasSubstr("edge assumed"));
  for (const auto& file : std::filesystem::directory_iterator(at("saved")))
    write("corrected/" + file.path().filename().string(),
          replaced(content(file), {{"x-quadrille-guess", "summary"}, {"stream SHOP", "till"}}));
  EXPECT_THAT(picture(at("corrected")), Not(HasSubstr("edge assumed")));
  EXPECT_THAT(tool({"check", at("corrected")}).output, Not(HasSubstr("QDR304")));
}

TEST_F(ObservedSystem, ListenerIsNoSenderAndAMessageFromOutsideFollowsItsSendersLast) {
  start();
  stream_of("APP", "app.>");
  consumer("APP", "mail", "app.loan.opened");
  consumer("APP", "loan", "app.fine.paid");
  consumer("APP", "statistics", "app.mail.sent");
  for (const auto* loan : {"l-1", "l-2", "l-3"})
    for (const auto* subject : {"app.loan.opened", "app.mail.sent", "app.loan.closed"})
      ask({subject, {}, json{{"loan_id", loan}}.dump()});
  EXPECT_THAT(edges_of({url()}), testing::IsSupersetOf({"loan?>mail app.loan.opened", "mail?>statistics app.mail.sent",
                                                        "loan?>? app.loan.closed"}));
  EXPECT_THAT(tool({"graph", url(), "--view", "saga"}).output,
              testing::ContainsRegex("app.loan.opened +app.loan.closed +3 "));
}

TEST_F(ObservedSystem, ConsumersOfOneServiceStayTogether) {
  start();
  for (const std::string name : {"north", "south", "east"}) {
    stream_of(name, name + ".*");
    event(name + ".sold", "till", "Sold-" + name, name);
  }
  consumer("north", "audit-north");
  consumer("south", "audit-south");
  consumer("east", "audit-write-everything");
  consumer("north", "depot-north");
  consumer("south", "depot-north");
  consumer("east", "depot-east");
  EXPECT_EQ(edges_of({url()}), (Edges{"till>audit Sold-north", "till>audit Sold-south", "till>audit Sold-east",
                                      "till>depot Sold-north", "till>depot Sold-south", "till>depot Sold-east"}));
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

TEST_F(ObservedSystem, StreamsShareTheSampleAndSayWhatItCovers) {
  start();
  const auto add = [&](const std::string& name, json config) {
    config["storage"] = "memory";
    stream(name, config);
  };
  add("BUSY", {{"subjects", json::array({"busy.>"})}});
  add("CUT", {{"subjects", json::array({"cut.>"})}, {"max_msgs", 2}});
  add("FEW", {{"subjects", json::array({"few.>"})}, {"retention", "workqueue"}});
  add("KV_bucket", {{"subjects", json::array({"$KV.bucket.>"})}});
  add("KV_stream", {{"subjects", json::array({"kv.>"})}});
  add("MIX", {{"sources", json::array({{{"name", "KV_stream"}}, {{"name", "CUT"}, {"filter_subject", "cut.b"}}})}});
  for (int i = 0; i < 15; ++i) add("X" + std::to_string(i), json::object());
  for (int i = 0; i < 103; ++i) event(i == 0 ? "busy.rare" : "busy.often", "s", "T", std::to_string(i));
  for (const auto* subject : {"cut.a", "cut.a", "cut.a", "few.a"}) event(subject, "s", "T", "1");

  const auto facts = observe::read_server(*api_);
  EXPECT_EQ(facts.buckets, std::vector<std::string>{"KV_bucket"});
  ASSERT_EQ(facts.streams.size(), 20U);
  const auto& busy = facts.streams[0];
  ASSERT_EQ(busy.samples.size(), 100U);
  EXPECT_EQ(busy.samples[0].id + " " + busy.samples[1].id + " " + busy.samples.back().id, "102 0 4");
  EXPECT_EQ(busy.stored_since, TimePoint());
  EXPECT_EQ(busy.sampled_since, busy.samples.back().stored_at);
  const auto& cut = facts.streams[1];
  ASSERT_EQ(cut.samples.size(), 2U);
  EXPECT_EQ(cut.stored_since, cut.samples.back().stored_at);
  EXPECT_EQ(cut.sampled_since, cut.stored_since);
  EXPECT_FALSE(cut.removes_handled);
  EXPECT_TRUE(facts.streams[2].removes_handled);
  EXPECT_EQ(facts.streams[2].sampled_since, TimePoint());
  EXPECT_THAT(facts.streams[4].stored_subjects, testing::UnorderedElementsAre("kv.>", "cut.b"));
}

TEST_F(ObservedSystem, SampleIsBoundedAndHasTheRareSubjects) {
  start();
  stream_of("LOG", "log.*");
  consumer("LOG", "reader");
  event("log.rare", "clock", "YearEnded", "0");
  for (int i = 1; i <= 250; ++i) event("log.tick", "clock", "Ticked", std::to_string(i));
  expect_answer(tool({"graph", url()}), 0, {"a sample of 200 messages", "clock  reader  YearEnded"});
}

}  // namespace
}  // namespace quadrille
