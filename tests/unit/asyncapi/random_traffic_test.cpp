// All that is concluded from random messages on a server without contracts.
#include "checker/asyncapi/observe/describe.hpp"
#include "checker/asyncapi/observe/flows.hpp"
#include "checker/asyncapi/observe/mined_saga.hpp"
#include "unit/asyncapi/random_text.hpp"
#include "unit/checker/digests.hpp"

namespace quadrille::observe::random_traffic {
namespace {

using digests::row;
using std::chrono::milliseconds;

TEST(RandomTraffic, KeepsTheAttributesOfEachMessage) {
  RandomText random(1,
                    {{"name",
                      "<type|event|eventName|event_type|messageType|detail-type|source|service|serviceName|producer|id|"
                      "eventId|messageId|causationId|correlationId|saga_id|orderId|order_no|ref|traceId|subject|note>"},
                     {"text",
                      "<OrderPlaced|order.placed|order_placed|credit_card|book|Big "
                      "Book|o-17|17|2024-01-02|abc12345|abc1234|ab12cdef|>"},
                     {"member", R"("%name;": <"%text;"|"%text;"|"%text;"|17|2.0|true|null>)"},
                     {"object", "{%member;, \"userKey\": \"%text;\"}"}});
  digests::Digests golden("samples.txt");
  for (int group = 0; group < 20; ++group) {
    std::string text;
    for (int i = 0; i < 20; ++i) {
      Message message;
      message.subject = random("orders.<placed|17.paid|eu.o-17>");
      message.payload = random(
          R"(<| ><{%member;}|%object;|{"<data|payload|detail|meta|headers|order>": %object;, %member;}|{"specversion": "1.0", "<data|more>": %object;, %member;}|{"specversion": "1.0", "data_base64": "eyJvcmRlcklkIjo1fQ=="}|[%object;]|x o-17 y|xo-17|o-17x>)");
      for (auto count = random.below(3); count > 0; --count) {
        const auto header =
            split_at(' ', random("<<|X-|x-|ce-|ce->%name; v%text;|traceparent 00-t1-s<-01|>|X-Amzn-Trace-Id "
                                 "Self=1;Root=r1|<b3|uber-trace-id|sentry-trace> "
                                 "t2<-s|:s|>|<X-B3-TraceId|x-datadog-trace-id|Nats-Msg-Id> t3>"));
        message.headers.insert(message.headers.end(), {header.at(0), header.at(1)});
      }
      const MessageFields fields(message);
      const auto sample = fields.sample();
      text += row(message.subject, message.headers, message.payload) +
              row(" =",
                  std::vector{sample.type, sample.source, sample.id, sample.cause, sample.key, sample.correlation,
                              sample.trace},
                  fields.identifiers(), fields.has_in_bytes("o-17"), fields.value("subject:3,subject:0,data.userKey"),
                  fields.value("order_id,ce-type,/order/userKey,trace-id,correlation-id"));
    }
    golden.add(std::to_string(group), text);
  }
  golden.expect_unchanged();
}

TEST(RandomTraffic, TakesFewAndShortIdentifiersFromAMessage) {
  const auto identifiers_in = [](const nlohmann::json& payload) {
    const Message message{"orders", {}, payload.dump()};
    return MessageFields(message).identifiers().size();
  };
  auto many = nlohmann::json::object();
  for (int i = 0; i < 50; ++i) many["item" + std::to_string(i) + "_id"] = i;
  EXPECT_EQ(identifiers_in(many), 37U) << "three of the 40 places are for the correlation, the trace and the subject";
  for (const std::size_t excess : {0U, 1U}) {
    EXPECT_EQ(identifiers_in({{std::string(97 + excess, 'a') + "_id", 1}}), 1 - excess);
    EXPECT_EQ(identifiers_in({{"order_id", std::string(200 + excess, 'a')}}), 1 - excess);
  }
  for (const auto* token : {"0", "9", "a-1", "a_b_19", "abcde109"}) EXPECT_TRUE(is_identifier(token)) << token;
  for (const auto* token : {"", "-", "a-", "/", ":", "v1", "1-a", "abcd109", "abcdef10", "a-b-c-de"})
    EXPECT_FALSE(is_identifier(token)) << token;
}

/// A chain of three services, whose messages and consumers reveal more or less about it.
Facts random_facts(RandomText& random) {
  Facts facts;
  const std::vector<std::string> topics{"orders", "payments", "shipments"};
  const auto key_name = random("<correlation-id|trace-id|order_id|order_id>");
  random.define("prefix", "<||events.>");
  for (std::size_t place = 0; place < topics.size(); ++place) {
    random.define("topic", topics[place]);
    random.define("self", std::vector{"orders", "payment", "shipping"}[place]);
    random.define("next", std::vector{"payment", "shipping", "orders"}[place]);
    const auto subjects = random("%prefix;%topic;.<GT|*.*>");
    auto& stream = facts.streams.emplace_back(Stream{"S" + topics[place], {subjects}, {subjects}});
    for (const auto* name : {"<%next;|%next;-service|%next;-%topic;-worker|%topic;-%next;|%next;-main>",
                             "<audit-%topic;|audit-log-%topic;|%self;-mail|mail>"})
      if (random.below(5) > 0)
        stream.consumers.push_back(
            {random(name), random("<|||||named>"), {random("%prefix;%topic;.<GT|GT|done.*|*.o-1|failed.GT>")}});
    stream.removes_handled = random.below(4) == 0;
    stream.sampled_since = TimePoint(milliseconds(random.below(4) == 0 ? 150 : 0));
    const auto source = random("<|||%self;|/shop/%self;/12345|urn:%self;-service?x=1|/%self;/api>");
    const bool typed = random.below(2) == 0;
    const bool caused = random.below(3) == 0;
    const auto own_key = random.below(4) == 0 ? "reference" : key_name;
    for (std::size_t saga = random.below(8) == 0 ? 5 : 0; saga < 5; ++saga) {
      const auto key = "o-" + std::to_string(saga);
      const auto result = random("<done|done|done|failed>");
      stream.samples.push_back({.subject = random("%prefix;%topic;.").append(result).append(".").append(key),
                                .type = typed ? topics[place] + "_" + result : "",
                                .source = source,
                                .id = key + std::to_string(place + 1),
                                .cause = caused ? key + std::to_string(place) : "",
                                .identifiers = {{own_key, key}, {"customer_id", std::to_string(saga % 2)}},
                                .stored_at = TimePoint(milliseconds((100 * saga) + (10 * place)))});
    }
  }
  if (random.below(3) == 0)
    facts.streams.push_back(
        {"MIRROR", {}, {random("<GT|%prefix;orders.GT>")}, {{"archive", "", {">"}}}, facts.streams[0].samples});
  for (auto* list : {&facts.buckets, &facts.ephemeral, &facts.unlisted, &facts.unsampled})
    if (random.below(3) == 0) list->push_back(random("<x|y>"));
  return facts;
}

TEST(RandomTraffic, KeepsItsDescription) {
  digests::Digests golden("observations.txt");
  for (unsigned seed = 0; seed < 50; ++seed) {
    RandomText random(seed, {});
    const auto facts = random_facts(random);
    const auto observation = describe(facts, "nats://user@server");
    auto text = row(observation.account.caption, observation.account.notes, observation.account.unread);
    std::string names;
    for (const auto& service : observation.services) {
      text += row(service.file, service.document);
      names += (names.empty() ? " " : ", ") + service.name;
    }
    if (seed % 5 == 0) {
      const auto flows = find_flows(facts);
      text += row(flows.correlation, flows.name_of({"orders.done.k"}, "k"),
                  flows.name_of({"events.payments.failed.7"}, ""));
      const auto input = asyncapi::read_observation(observation);
      if (const auto& design = input.design)
        text += row(design->name, input.account.caption, design->assumed, design->guessed_steps) +
                digests::rows(check_design(*design));
    }
    golden.add(std::to_string(seed), text, names);
  }
  golden.expect_unchanged();
}

TEST(RandomTraffic, KeepsItsMinedSaga) {
  const std::vector<std::string> flows{"a<bc|cb>d",          "a<|bc|bcbc>bd<|e>", "<a|a|a|>b<c|d|ce>",
                                       "ab<cd|dc|cd|cd|c>e", "a<b|bcb|bcbcb>d",   "<ab|eb|b>c",
                                       "a<bcd|bdc|bcbdcd>e"};
  digests::Digests golden("mined-sagas.txt");
  for (unsigned seed = 0; seed < 42; ++seed) {
    RandomText random(seed, {});
    std::vector<SagaRun> runs(4 + seed);
    TimePoint now{};
    for (auto& run : runs) {
      run.key = random(flows[seed % flows.size()]);
      auto at = now += milliseconds(2);
      for (const char letter : run.key) {
        const auto id = run.messages.size() + 1;
        at += milliseconds(1 + random.below(9));
        run.messages.push_back({static_cast<std::size_t>(letter - 'a'), at, id, seed % 4 == 0 ? random.below(id) : 0});
      }
    }
    RunSource source{5,
                     [&](const auto& take) { std::ranges::for_each(runs, take); },
                     {},
                     TimePoint(milliseconds(seed % 11)),
                     now + milliseconds(25)};
    if (seed % 5 == 0) source.evidence = {{{0, 3}, Evidence::sent}, {{1, 2}, Evidence::consumed}};
    const auto saga = mine_saga(source);
    auto text = row(saga.order, saga.counts, saga.usual.count, saga.usual.example, saga.usual_ending);
    for (const auto* counts : {&saga.starts, &saga.endings})
      for (const auto& [type, one] : *counts) text += row(type, one.count, one.example);
    std::ostringstream summary;
    summary << " " << saga.runs << " runs, " << saga.open << " open, " << saga.incomplete << " incomplete,";
    for (const auto& [pair, link] : saga.links) {
      text += row(pair, link.count, link.example, std::chrono::round<milliseconds>(link.median).count(), link.usual,
                  link.loops, link.recorded);
      summary << " " << static_cast<char>('a' + pair.first) << static_cast<char>('a' + pair.second);
    }
    golden.add(flows[seed % flows.size()], text, summary.str());
  }
  golden.expect_unchanged();
}

}  // namespace
}  // namespace quadrille::observe::random_traffic
