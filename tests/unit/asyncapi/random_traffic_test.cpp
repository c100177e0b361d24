// All that is concluded from random messages on a server without contracts.
#include "checker/asyncapi/observe/describe.hpp"
#include "checker/asyncapi/observe/flows.hpp"
#include "checker/asyncapi/observe/mined_saga.hpp"
#include "unit/asyncapi/random_text.hpp"
#include "unit/checker/golden.hpp"
#include "unit/checker/rows.hpp"

#include <gmock/gmock.h>

namespace quadrille::observe::random_traffic {
namespace {

using printed::row;
using std::chrono::milliseconds;

/// Nothing is made up, and each identifier can be asked for by its name.
void expect_own_values(const Message& message) {
  const MessageFields fields(message);
  const auto sample = fields.sample();
  const auto text = row(message.subject, message.headers, message.payload);
  for (const auto& value : {sample.type, sample.source, sample.id, sample.cause, sample.key, sample.correlation})
    EXPECT_THAT(text, testing::HasSubstr(value));
  for (const auto& [name, value] : fields.identifiers()) {
    EXPECT_THAT(text, testing::HasSubstr(value));
    EXPECT_THAT(text, testing::HasSubstr(fields.value(name)));
    EXPECT_NE(fields.value(name), "") << name << " in" << text;
  }
  EXPECT_EQ(fields.has_in_bytes("o-17"), message.payload.ends_with("x o-17 y")) << text;
}

/// A header of a known convention decides its attribute, whatever the payload says.
void expect_headers_to_win(Message message, RandomText& random) {
  const auto trace =
      split_at(' ', random("<traceparent 00-t1-s-01|X-Amzn-Trace-Id <Self=1;|>Root=t1|b3 t1-s|uber-trace-id t1<:s:0:1|"
                           "GT3As>|sentry-trace t1-s-1|X-B3-TraceId t1|x-datadog-trace-id t1>"));
  auto context = trace.at(1);
  std::ranges::replace(context, '>', '%');
  message.headers = {{trace.at(0), context},
                     {random("<ce-type|event-type|X-Message-Type|type>"), "Paid"},
                     {random("<ce-source|producer|X-Service-Name>"), "till"},
                     {random("<ce-id|event-id|Nats-Msg-Id>"), "m2"},
                     {random("<ce-causationid|causation-id>"), "m1"},
                     {random("<ce-sagaid|X-Correlation-Id|saga_id>"), "s1"}};
  if (message.payload.find("specversion") != std::string::npos) return;  // a CloudEvent's members count as headers
  const auto sample = MessageFields(message).sample();
  EXPECT_EQ(row(sample.type, sample.source, sample.id, sample.cause, sample.correlation, sample.trace),
            " Paid till m2 m1 s1 t1\n")
      << row(message.headers, message.payload);
}

TEST(RandomTraffic, HasTheAttributesThatEachMessageStates) {
  RandomText random(1,
                    {{"name",
                      "<type|event|eventName|event_type|messageType|detail-type|source|service|serviceName|producer|id|"
                      "eventId|messageId|causationId|correlationId|saga_id|orderId|order_no|ref|traceId|subject|note>"},
                     {"text",
                      "<OrderPlaced|order.placed|order_placed|credit_card|book|Big "
                      "Book|o-17|17|2024-01-02|abc12345|abc1234|ab12cdef|>"},
                     {"member", R"("%name;": <"%text;"|"%text;"|"%text;"|17|2.0|true|null>)"},
                     {"object", "{%member;, \"userKey\": \"%text;\"}"}});
  for (int i = 0; i < 300; ++i) {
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
    expect_own_values(message);
    expect_headers_to_win(message, random);
  }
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

bool matches(const std::string& filter, const std::string& subject) {
  const auto wanted = split_at('.', filter);
  const auto tokens = split_at('.', subject);
  const auto fits = [](const std::string& one, const std::string& token) { return one == "*" || one == token; };
  const auto [rest, left] = std::ranges::mismatch(wanted, tokens, fits);
  return rest == wanted.end() ? left == tokens.end() : *rest == ">" && left != tokens.end();
}

/// Each consumer belongs to one service, and each sampled message has a sender.
void expect_all_traffic(const Facts& facts, const Flows& flows) {
  std::set<std::string> consumers;
  std::set<std::string> sent;
  for (const auto& [name, service] : flows.services) {
    consumers.insert(service.consumers.begin(), service.consumers.end());
    for (const auto& use : service.sends) sent.insert(use.address);
  }
  std::set<std::string> durables;
  for (const auto& stream : facts.streams) {
    for (const auto& consumer : stream.consumers) {
      durables.insert(consumer.name);
      if (consumer.service.empty()) continue;
      EXPECT_THAT(flows.services.at(consumer.service).consumers, testing::Contains(consumer.name));
    }
    for (const auto& sample : stream.samples) {
      const auto has_it = [&](const std::string& address) { return matches(address, sample.subject); };
      EXPECT_TRUE(std::ranges::any_of(sent, has_it)) << sample.subject;
    }
  }
  EXPECT_EQ(consumers, durables);
}

TEST(RandomTraffic, IsDescribedCompletelyInDocumentsThatCanBeRead) {
  for (unsigned seed = 0; seed < 30; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RandomText random(seed, {});
    auto facts = random_facts(random);
    if (seed % 5 == 0) facts.unlisted = facts.unsampled = {"x"};
    expect_all_traffic(facts, find_flows(facts));
    const auto observation = describe(facts, "nats://user@server");
    std::set<std::string> unread(facts.unlisted.begin(), facts.unlisted.end());
    unread.insert(facts.unsampled.begin(), facts.unsampled.end());
    EXPECT_THAT(observation.account.unread, testing::UnorderedElementsAreArray(unread));
    EXPECT_EQ(observation.account.caption.size(),
              1 + facts.buckets.size() + facts.ephemeral.size() + facts.unlisted.size() + facts.unsampled.size());
    if (seed % 3 != 0) continue;
    const auto design = asyncapi::read_observation(observation).design.value_or(asyncapi::Design());
    EXPECT_EQ(design.model.participants.size(), observation.services.size());
    for (const auto& finding : design.notices) EXPECT_NE(finding.code, "QDR301") << finding.message;
  }
}

TEST(RandomTraffic, HasTheServicesThatItsNamesSuggest) {
  std::string text;
  for (unsigned seed = 0; seed < 6; ++seed) {
    RandomText random(seed, {});
    const auto flows = find_flows(random_facts(random));
    text += "seed " + std::to_string(seed) + ", correlated by " + flows.correlation + "\n";
    for (const auto& [name, service] : flows.services) {
      std::set<std::string> sent;
      for (const auto& use : service.sends) sent.insert(use.name + (service.guesses.contains(use) ? "?" : ""));
      text += row(name, "consumes as", service.consumers, "sends", sent);
    }
  }
  expect_golden("observed-services.txt", text);
}

/// The key of each run spells its types, as a for 0 and b for 1.
std::vector<SagaRun> random_runs(const std::string& flow, unsigned seed) {
  RandomText random(seed, {});
  std::vector<SagaRun> runs(4 + seed);
  TimePoint now{};
  for (auto& run : runs) {
    run.key = random(flow);
    auto at = now += milliseconds(2);
    for (const char letter : run.key) {
      const auto id = run.messages.size() + 1;
      at += milliseconds(1 + random.below(9));
      run.messages.push_back({static_cast<std::size_t>(letter - 'a'), at, id, seed % 4 == 0 ? random.below(id) : 0});
    }
  }
  return runs;
}

char letter_of(std::size_t type) { return static_cast<char>('a' + type); }

/// Each run is counted once, and has one ending unless it is open.
void expect_counts(const MinedSaga& saga, std::size_t runs) {
  EXPECT_EQ(saga.runs + saga.incomplete, runs);
  std::size_t ended = 0;
  for (const auto& [type, ending] : saga.endings) {
    ended += ending.count;
    EXPECT_THAT(ending.example, testing::Contains(letter_of(type)));
  }
  EXPECT_EQ(ended + saga.open, saga.runs);
  EXPECT_LE(saga.usual.count, ended);
  std::size_t started = 0;
  for (const auto& [type, start] : saga.starts) started += start.count;
  EXPECT_GE(started, saga.runs);
  EXPECT_EQ(saga.order.size(), saga.counts.size());
}

/// A link's example has the cause before the effect, and only a loop or a second start leads back in the order.
void expect_links(const MinedSaga& saga, bool has_causation_ids) {
  for (const auto& [pair, link] : saga.links) {
    const auto& [cause, effect] = pair;
    SCOPED_TRACE(std::string({letter_of(cause), letter_of(effect)}));
    EXPECT_LT(link.example.find(letter_of(cause)), link.example.rfind(letter_of(effect)));
    const bool leads_back = std::ranges::find(saga.order, effect) <= std::ranges::find(saga.order, cause);
    EXPECT_TRUE(link.loops == leads_back || (leads_back && saga.starts.size() > 1));
    EXPECT_GE(link.median, std::chrono::microseconds(990));
    EXPECT_LE(link.median, milliseconds(64));
    EXPECT_TRUE(has_causation_ids || !link.recorded);
    EXPECT_TRUE(!link.usual || link.count >= saga.usual.count);
  }
}

TEST(RandomTraffic, GivesASagaThatAccountsForEveryRun) {
  const std::vector<std::string> flows{"a<bc|cb>d",          "a<|bc|bcbc>bd<|e>", "<a|a|a|>b<c|d|ce>",
                                       "ab<cd|dc|cd|cd|c>e", "a<b|bcb|bcbcb>d",   "<ab|eb|b>c",
                                       "a<bcd|bdc|bcbdcd>e"};
  std::string summaries;
  for (unsigned seed = 0; seed < 42; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    const auto& flow = flows[seed % flows.size()];
    const auto runs = random_runs(flow, seed);
    RunSource source{5,
                     [&](const auto& take) { std::ranges::for_each(runs, take); },
                     {},
                     TimePoint(milliseconds(seed % 11)),
                     TimePoint(milliseconds((2 * runs.size()) + 25))};
    if (seed % 5 == 0) source.evidence = {{{0, 3}, Evidence::sent}, {{1, 2}, Evidence::consumed}};
    const auto saga = mine_saga(source);
    expect_counts(saga, runs.size());
    expect_links(saga, seed % 4 == 0);
    std::string links;
    for (const auto& [pair, link] : saga.links) links += {' ', letter_of(pair.first), letter_of(pair.second)};
    summaries += flow + ":" + row(saga.runs, "runs,", saga.open, "open,", saga.incomplete, "incomplete," + links);
  }
  expect_golden("mined-sagas.txt", summaries);
}

}  // namespace
}  // namespace quadrille::observe::random_traffic
