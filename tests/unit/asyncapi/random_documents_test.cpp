// Whole designs that are read from random AsyncAPI documents and catalogs.
#include "checker/asyncapi/input.hpp"
#include "checker/asyncapi/publish_meaning.hpp"
#include "support/input_files.hpp"
#include "unit/asyncapi/random_text.hpp"
#include "unit/checker/golden.hpp"
#include "unit/checker/rows.hpp"

#include <array>
#include <regex>

namespace quadrille::asyncapi::random_documents {
namespace {

using printed::row;

// A part between ( and ) may stand behind a $ref.
const std::map<std::string, std::string> grammar{
    {"info",
     "info: ({title: %title;<|, description: Sells><|, contact: ({name: red})><||, x-quadrille-owner: blue><|, tags: "
     "([({name: sales}), {name: other}])>})"},
    {"servers", "<|servers: ({one: ({protocol: %protocol;}), two: {protocol: <%protocol;|%protocol;|kafka|ws>}}),>"},
    {"name", "<OrderPlaced|OrderPlaced|order_placed|shop.v1.OrderPlaced|OrderPaid|old.OrderPaid|Message|Refund>"},
    {"address",
     "<orders|orders|orders%dot;eu|orders%dot;eu|orders%dot;{region}|orders%dot;{region}|{region}|orders%dot;<*|+|#|GT|"
     "e*|us>|/orders|$share/g/orders|$SYS%dot;eu|#|billing>"},
    {"payload",
     "<|payload: ({properties: {id: {type: string, format: uuid, description: Its id}, n: {type: [integer, "
     "'null']}}}),|payload: {allOf: [({properties: {a: {items: {type: string}}}}), {properties: {a: {}, b: "
     "{}}}]},|payload: {schema: ({fields: [{name: f, type: long, doc: Avro}]})},|>"},
    {"message",
     "{%payload; <name: %name;|name: %name;|messageId: %name;|title: %name;|name: %name;, messageId: Refund|summary: "
     "Short|traits: ([({name: %name;, description: Long})]), summary: Short|name: Refund, traits: [{name: %name;}]>}"},
    {"amqp",
     "amqp: ({<|exchange: ({name: <orders|shop>, type: <topic|fanout|direct|headers><||, vhost: v>}),|exchange: {type: "
     "default},> <|queue: {name: <orders|billing><||, vhost: v>}>})"},
    {"bindings", "<||bindings: ({%binding;}),>"},
    {"operation", "<|||bindings: ({%routing;}),|traits: [({bindings: {%routing;}})],|x-quadrille-guess: it seems so,>"},
    {"parameters",
     "<|parameters: ({region: ({<enum: [eu, asia]|const: us|schema: ({enum: [us, asia]})|schema: {const: eu}>})}),>"},
    {"channel2",
     "{%bindings; %parameters; <||servers: ([<one|two>]),> <publish|subscribe>: ({%operation; <|operationId: "
     "<work|rest>,> message: <%message;|%message;|{oneOf: [%message;, %message;]}|{$ref: "
     "'#/components/messages/<OrderPlaced|Lost>'}>})}"},
    {"channel3",
     "{<address: '%address;',|address: '%address;',|address: '%address;',|> %bindings; %parameters; <||servers: "
     "[{protocol: %protocol;}],> messages: ({<%name;: %message;|%name;: {}|a: %message;, OrderPaid: {}|OrderPlaced: "
     "{$ref: '#/components/messages/OrderPlaced'}|>})}"},
    {"operation3",
     "({%operation; action: <send|receive|send|receive|send|receive|wait>, channel: {$ref: '#/channels/<c|d>'}<||, "
     "reply: ({channel: {$ref: '#/channels/d'}})|, reply: {address: {location: x}, messages: [%message;]}>})"},
    {"version2",
     "asyncapi: 2.6.0, <|tags: [{name: old}],> channels: ({'%address;': %channel2;, 'orders%dot;<asia|{id}>': "
     "%channel2;})"},
    {"version3",
     "asyncapi: 3.0.0, channels: {c: %channel3;, d: %channel3;}, operations: ({p: %operation3;, q: %operation3;})"},
    {"document",
     "{%info;, %servers; <%version2;|%version3;|%version3;>, components: {messages: {OrderPlaced: {}}}<||||, "
     "x-quadrille-steps: [{name: s, receives: [OrderPlaced], sends: [<OrderPaid|OrderPlaced|>]}]|, chanels: {}>"}};

/// The document with its parts in place, or with each behind a $ref.
std::string with_parts(std::string text, bool referenced) {
  std::string parts;
  for (auto open = text.rfind('('); open != std::string::npos; open = text.rfind('(')) {
    const auto length = text.find(')', open) - open;
    const auto part = text.substr(open + 1, length - 1);
    const auto key = "p" + std::to_string(parts.size());
    parts.append(key).append(": ").append(part).append(",\n");
    text.replace(open, length + 1, referenced ? "{$ref: '#/x-parts/" + key + "'}" : part);
  }
  // A place has only one finding, so each entry gets a line.
  return replaced(text, {{", ", ",\n "}}) + (referenced ? ", x-parts: {" + parts + "}}" : "}");
}

/// Replaces a part or a plain value with something that does not belong there.
std::string damaged(std::string text, RandomText& random) {
  auto from = text.find(": ", random.below(text.size()));
  if (from == std::string::npos) return text;
  from += 2;
  auto to = from;
  for (int depth = 0; to < text.size() && (depth > 0 || std::string_view(",)]}").find(text[to]) == std::string::npos);
       ++to) {
    if (text[to] == '\'') to = text.find('\'', to + 1);
    if (std::string_view("([{").find(text.at(to)) != std::string::npos) ++depth;
    if (std::string_view(")]}").find(text[to]) != std::string::npos) --depth;
  }
  return text.replace(from, to - from,
                      random("<word|null|''|[]|[word]|{}|{key: word}|{$ref: null}|{$ref: '<#/lost|lost.yaml|file:///a|"
                             "a.yaml#/info|b.yaml|#/channels/<c|d>|#/operations/p/channel|#/components/messages>'}>"));
}

std::string fields_of(const Design& design) {
  auto text = row("comments", design.comments) + row("domains", design.domains) + row("protocols", design.protocols) +
              row("assumed", design.assumed, "guessed", design.guessed, design.guessed_steps);
  for (const auto& service : design.model.participants) {
    text += row("service", service.name, "owner", service.owner, "description", service.description);
    for (const auto& step : service.steps)
      text += row(" step", step.name, "receives", step.triggers, "sends", step.emits());
  }
  for (const auto& [name, event] : design.model.events) {
    const auto& origin = design.origins.at(name);
    text += row("event", name, "shown as", event.short_name, "of", event.context, "at", event.subject) +
            row(" is", origin.description);
    if (!event.command_to.empty()) text += row(" commands", event.command_to);
    if (!origin.likely_cause.empty())
      text += row(origin.sender_is_needed ? " needs a sender:" : " has no sender:", origin.likely_cause);
    for (const auto& field : event.fields) text += row(" field", field.name, field.type);
  }
  // Findings are ordered by their places, which a $ref changes.
  std::set<std::string> findings;
  for (const auto& finding : check_design(design)) findings.insert(printed::rows({finding}));
  std::set<std::string> gaps;
  for (const auto& finding : gaps_in_design(design)) gaps.insert(finding.code);
  return text + row(findings, gaps);
}

using Texts = std::set<std::string>;

/// The steps and the events fit together.
void expect_consistent(const Design& design) {
  std::map<std::string, Texts> senders;
  std::map<std::string, Texts> receivers;
  for (const auto& service : design.model.participants)
    for (const auto& step : service.steps) {
      for (const auto& event : step.triggers) receivers[event].insert(service.name);
      for (const auto& event : step.emits()) senders[event].insert(service.name);
    }
  Texts described;
  for (const auto& [name, event] : design.model.events) {
    EXPECT_TRUE(senders.contains(name) || receivers.contains(name)) << name;
    EXPECT_TRUE(senders.contains(name) ? senders[name].contains(event.context) : event.context == "its sender") << name;
    EXPECT_TRUE(event.command_to.empty() || receivers[name].contains(event.command_to)) << name;
    described.insert(name);
    for (const auto& field : event.fields) described.insert(name + "." + field.name);
  }
  for (const auto* users : {&senders, &receivers})
    for (const auto& [name, services] : *users) EXPECT_TRUE(design.model.events.contains(name)) << name;
  for (const auto& [name, comment] : design.comments) EXPECT_TRUE(described.contains(name)) << name;
  for (const auto& [event, service] : design.assumed) EXPECT_TRUE(receivers[event].contains(service)) << event;
  for (const auto& [event, service] : design.guessed) EXPECT_TRUE(senders[event].contains(service)) << event;
}

/// The steps of a service that begin with `prefix`, and the addresses that they send to. No other operation changes
/// these.
Texts own_part(const Design& design, const std::string& service, const std::string& prefix) {
  Texts parts;
  const auto* participant = design.model.find_participant(service);
  if (participant == nullptr) return parts;
  for (const auto& step : participant->steps) {
    if (!step.name.starts_with(prefix)) continue;
    parts.insert(step.name.substr(0, step.name.find(" (")));
    for (const auto& event : step.emits()) parts.insert("sends to " + design.model.events.at(event).subject);
  }
  return parts;
}

std::map<std::string, std::string> amqp_grammar() {
  auto rules = grammar;
  rules.insert({{"protocol", "amqp"}, {"dot", "."}, {"binding", "%amqp;"}, {"routing", "amqp: {cc: [orders.eu]}"}});
  return rules;
}

class RandomDocuments : public InputFiles {
 protected:
  [[nodiscard]] Design design_in(const std::string& folder) const {
    auto design = read_input({at(folder)}, false).design.value_or(Design());
    expect_consistent(design);
    return design;
  }

  /// All that is read from a folder, without its path.
  [[nodiscard]] std::string read(const std::string& folder) const {
    const auto input = read_input({at(folder)}, {});
    const auto design = input.design.value_or(Design());
    expect_consistent(design);
    const auto account = row(input.account.caption, input.account.notes, input.account.unread, input.damage.empty());
    return replaced(account + fields_of(design), {{at(folder), ""}});
  }
};

TEST_F(RandomDocuments, GiveTheSameDesignWithTheirPartsBehindReferences) {
  const std::vector<std::array<std::string, 4>> protocols{
      {"amqp", ".", "%amqp;", "amqp: {<cc|bcc>: [<orders.eu|billing>]}"},
      {"amqps", ".", "%amqp;", "amqp: {cc: [orders.us, 'orders.*']}"},
      {"kafka-secure", ".", "kafka: {topic: <orders|billing>}", "kafka: {}"},
      {"secure-mqtt", "/", "mqtt: {}", "mqtt: {}"},
      {"NATS", ".", "nats: {subject: orders.eu}", "nats: {}"},
      {"<websocket|https|mercure>", "/", "ws: {}", "http: {}"},
      {"smf", "/", "solace: {}",
       "solace: {destinations: [<{topicSubscriptions: [orders/eu]}|{queue: {topicSubscriptions: ['orders/*']}}|{}>]}"},
      {"<sns|sqs>", ".", "<sns: {name: orders}|sqs: {queue: {name: billing}}>",
       "sns: {consumers: [{endpoint: {name: billing}}]}"},
      {"<redis|pulsar>", ".", "<redis: {channel: 'orders.?u'}|pulsar: {namespace: <n|m>}>", "redis: {}"},
      {"<ibmmq|jms|other>", "/",
       "<ibmmq: {<topic: {<string|objectName>: orders}|queue: {objectName: billing}>}|jms: {destination: orders}>",
       "jms: {}"}};
  for (unsigned seed = 0; seed < 80; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    const auto& [protocol, dot, binding, routing] = protocols[seed % protocols.size()];
    auto rules = grammar;
    rules.insert({{"protocol", protocol}, {"dot", dot}, {"binding", binding}, {"routing", routing}});
    RandomText random(seed, rules);
    for (const std::string name : {"a", "b", "c", "d"}) {
      random.define("title", name == "d" ? "<a|d|d>" : name);
      const auto document = random("%document;");
      write("plain/" + name + ".yaml", with_parts(document, false));
      write("referenced/" + name + ".yaml", with_parts(document, true));
    }
    EXPECT_EQ(read("referenced"), read("plain"));
  }
}

TEST_F(RandomDocuments, HaveAllThatTheyDeclareInTheirDesign) {
  write("shop/orders.yaml", R"(asyncapi: 3.0.0
info: {title: orders, description: Sells, contact: {name: red}, tags: [{name: sales}]}
servers: {one: {protocol: nats}}
channels:
  charge: {address: 'charge.{region}', messages: {Charge: {summary: Asks, payload: {properties: {cents: {type: integer}}}}}}
  charged: {address: charged, messages: {Charged: {}}}
  rates: {address: rates, messages: {Rate: {payload: {properties: {id: {type: string, format: uuid, description: Its id}}}}}}
operations:
  ask: {action: send, channel: {$ref: '#/channels/charge'}, reply: {channel: {$ref: '#/channels/charged'}}}
  convert: {action: receive, channel: {$ref: '#/channels/rates'}}
)");
  write("shop/billing.yaml", R"(asyncapi: 2.6.0
info: {title: billing, x-quadrille-owner: blue}
channels:
  charge.eu: {publish: {operationId: handleCharge, message: {name: Charge}}}
  charged: {subscribe: {operationId: sendCharged, message: {name: shop.v1.Charged}}}
x-quadrille-steps: [{name: book, receives: [Charge], sends: [shop.v1.Charged]}]
)");
  expect_golden("asyncapi-design.txt", read("shop"));
}

TEST_F(RandomDocuments, WithWrongValuesLeaveTheOtherDocumentsWhole) {
  for (unsigned seed = 0; seed < 40; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RandomText random(seed, amqp_grammar());
    random.define("title", "a");
    write("damaged/a.yaml", with_parts(random("%document;"), false));
    std::filesystem::remove(at("damaged/b.yaml"));
    const auto alone = own_part(design_in("damaged"), "a", "");
    random.define("title", "b");
    auto document = random("%document;");
    for (int i = 0; i < 4; ++i) document = damaged(document, random);
    write("damaged/b.yaml", with_parts(document, seed % 4 == 0));
    const auto design = design_in("damaged");
    EXPECT_THAT(own_part(design, "a", ""), testing::IsSupersetOf(alone));
    EXPECT_THAT(printed::rows(check_design(design)), Not(HasSubstr("invalid YAML")));
  }
}

TEST_F(RandomDocuments, WithAWrongValueInAnOperationKeepTheirOtherOperation) {
  int kept = 0;
  for (unsigned seed = 0; seed < 60; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RandomText random(seed, amqp_grammar());
    const auto rest = random(
        "{asyncapi: 3.0.0, info: {title: a}, components: {messages: {OrderPlaced: {}}}, "
        "channels: {c: %channel3;, d: %channel3;}, operations: {q: %operation3;, "
        "sound: {action: send, channel: {$ref: '#/channels/c'}}, ");
    const auto other_operation = [&](const std::string& operation) {
      write("one/a.yaml", with_parts(rest + operation + "}", false));
      return own_part(design_in("one"), "a", "q");
    };
    const auto operation = random("p: %operation3;");
    const auto whole = other_operation(operation);
    EXPECT_EQ(other_operation(damaged(operation, random)), whole);
    kept += whole.empty() ? 0 : 1;
  }
  EXPECT_GT(kept, 30);
}

TEST_F(RandomDocuments, FindingsNameFiveServicesAndCountTheOthers) {
  std::string lists;
  for (const std::string name : {"a", "b", "c", "d", "e", "f", "g"}) {
    write("many/" + name + ".yaml",
          "{asyncapi: 2.6.0, info: {title: " + name + "}, channels: {loans: {subscribe: {message: {name: Asked}}}}}");
    const auto input = read_input({at("many")}, false);
    for (const auto& finding : input.design ? check_design(*input.design) : std::vector<checker::Finding>())
      if (finding.code == "QDR102") lists += finding.message.substr(0, finding.message.find(" send")) + ";";
  }
  EXPECT_EQ(lists,
            "a;a and b;a, b and c;a, b, c and d;a, b, c, d and e;a, b, c, d, e and 1 more;a, b, c, d, e and 2 more;");
}

TEST_F(RandomDocuments, OnlyALoopWithoutAGuessedStepIsAnError) {
  std::string found;
  for (const std::string guess : {"", ", x-quadrille-guess: it seems so"}) {
    write("loop/a.yaml",
          "{asyncapi: 2.6.0, info: {title: a}, channels: {loans: {publish: {message: {name: Asked}}, subscribe: "
          "{message: {name: Asked}}}}, x-quadrille-steps: [{name: s, receives: [Asked], sends: [Asked]" +
              guess + "}]}");
    const auto input = read_input({at("loop")}, false);
    for (const auto& finding : input.design ? check_design(*input.design) : std::vector<checker::Finding>())
      found += row(name_of(finding.severity), finding.message, "|", finding.hint);
  }
  EXPECT_EQ(found,
            " error messages can circle forever through 1 operation | break the cycle, or waive this finding with "
            "--policy if the code limits the rounds\n warning a possible loop: no recorded cause shows that messages "
            "can circle forever through 1 operation | set the header causation-id, or correct the steps with "
            "x-quadrille-guess in the saved documents\n");
}

/// The messages in the line of a page that has this key, without those that they trigger.
Texts listed_under(const std::string& key, const std::string& page) {
  static const std::regex name("Placed|Paid|Charge|Other");
  const auto from = page.find("\n" + key + ": ");
  if (from == std::string::npos) return {};
  const auto to = std::min(page.find('\n', from + 1), page.find("triggers", from));
  const auto line = page.substr(from, to - from);
  return {std::sregex_token_iterator(line.begin(), line.end(), name), std::sregex_token_iterator()};
}

/// The service has the connections, the owner and the summary of its page.
void expect_service_of_page(const Design& design, const std::string& file) {
  const auto page = content(file);
  const auto service = std::ranges::find(design.model.participants, file,
                                         [](const auto& participant) { return participant.location.file; });
  ASSERT_NE(service, design.model.participants.end()) << file;
  Texts sent;
  Texts received;
  for (const auto& step : service->steps) {
    for (const auto& event : step.emits()) sent.insert(design.model.events.at(event).subject);
    for (const auto& event : step.triggers) received.insert(design.model.events.at(event).subject);
  }
  EXPECT_THAT(sent, testing::IsSupersetOf(listed_under("sends", page)));
  EXPECT_THAT(received, testing::IsSupersetOf(listed_under("receives", page)));
  std::smatch owner;
  std::regex_search(page, owner, std::regex("red|blue|green"));
  EXPECT_EQ(service->owner, owner.str());
  EXPECT_EQ(service->description, occurrences(page, "summary") > 0 ? "Sells" : "");
}

TEST_F(RandomDocuments, OfACatalogHaveWhatThePageOfAServiceLists) {
  const std::map<std::string, std::string> rules{
      {"message", "<Placed|Paid|Charge|Other>"},
      {"list", "<[%message;]|[{id: %message;}, %message;]|%message;|[{version: 1}, %message;]>"},
      {"id", "<shop|till|Till Service|shop-1.2.0|till-latest|ghost>"},
      {"service",
       "<|name: <Till Service|Shop>\n><|summary: Sells\n><|owners: <red|[blue, red]|[{id: green}]>\n>version: "
       "<1.9.0|1.10.0>\n<|<sends|sends|outputs|publishes>: %list;\n><|<receives|inputs|Receives>: %list;\n|receives: "
       "[{id: %message;, triggers: %list;}]\n>"},
      {"event", "summary: Happened\n<|producers: [%id;]\n><|consumers: [%id;, %id;]\n>"},
      {"group",
       "<|name: Big\n><|<services|agents|data-products>: [%id;]\n><|systems: [core]\n><||<sends|receives>: %list;\n>"}};
  for (unsigned seed = 0; seed < 50; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::vector<std::string> pages;
    RandomText random(seed, rules);
    const auto folder = std::to_string(seed) + "/";
    for (const auto& [place, page] : std::vector<std::pair<std::string, std::string>>{
             {"<|domains/sales/|systems/core/><services|agents|services/group>/shop", "id: shop\n%service;"},
             {"<services|data-products>/till<|/versioned/2>", "id: till\n%service;"},
             {"services/till/versioned/1", "id: till\n%service;"},
             {"events/Placed", "%event;"},
             {"<commands|queries|events>/Charge", "%event;"},
             {"<domains|subdomains>/sales", "id: sales\n%group;"},
             {"<|domains/sales/>systems/core", "id: core\n%group;"}}) {
      const auto path = folder + random(place);
      pages.push_back(
          write(path + (seed % 2 == 0 ? "/index.md" : "/index.mdx"), "---\n" + random(page) + "---\nText\n"));
      if (random.below(6) == 0)
        write(
            path + "/asyncapi.yaml",
            random(
                "asyncapi: 2.6.0\ninfo: {title: <shop|mail>}\nchannels: {x: {publish: {message: {name: %message;}}}}"));
    }
    const auto design = design_in(folder);
    expect_service_of_page(design, pages.front());
    const bool is_request = pages.at(4).find("/events/") == std::string::npos;
    for (const auto& [name, event] : design.model.events)
      EXPECT_TRUE(event.command_to.empty() || (event.subject == "Charge" && is_request)) << name;
  }
}

/// s or r if the wording shows that the service sends or receives, and - if it does not.
char direction_in(const std::string& channel, const std::string& verb, const std::string& more = "") {
  Documents documents;
  const auto text = R"({"asyncapi": "2.6.0", )" + more + R"("channels": {"loans": {)" + channel + "}}}";
  std::vector<Source> sources{{documents.adopt("a.json", parse_generated_json(text)), "a"}};
  const auto meaning = choose_publish_meanings(documents, sources, {}).begin()->second;
  if (meaning.basis != PublishMeaning::Basis::wording) return '-';
  return meaning.publish_sends == (verb == "publish") ? 's' : 'r';
}

TEST(WordingOfVersion2, GivesTheSameDirectionInEveryFieldAndUnderBothVerbs) {
  const std::vector<std::pair<char, std::string>> clues{
      {'s', "<Publish|Publishes|Emit|Emits|Produce|Produces|Broadcast|Broadcasts|Published|Sent|Emitted|Produced> it"},
      {'r', "<Receive|Receives|Consume|Consumes|Handle|Handles|Process|Processes|Listen|Listens|Subscribes> it"},
      {'r', "<Received|Consumed|Handled|Processed>< daily|>"},
      {'s', "<Send|Sends> an <event|events|command>"},
      {'s', "What <this|the> <service|microservice|application|app|server> <sends|emits>"},
      {'r', "<Data c|C>onsumed by <this|the> <service|app>"},
      {'r', "<Client|Clients|You|Others> <can |may |>send"},
      {'s', "Here you <can |>subscribe"},
      {'-',
       "<Subscribe to it|Send an email|Sent by the bank|The order service sends|A service sends|Sent by this|Late>"}};
  RandomText random(1, {});
  for (const auto& [direction, pattern] : clues) {
    std::set<std::string> texts;
    for (int i = 0; i < 80; ++i) texts.insert(random(pattern));
    for (const auto& text : texts) {
      const auto verb = random("<publish|subscribe>");
      const auto filled = [&](const std::string& json) { return replaced(json, {{"VERB", verb}, {"TEXT", text}}); };
      std::string found;
      for (const auto* channel : {R"("VERB": {"summary": "TEXT"})", R"("VERB": {"description": "TEXT"})",
                                  R"("VERB": {}, "description": "TEXT")"})
        found += direction_in(filled(channel), verb);
      found += direction_in(filled(R"("VERB": {})"), verb, filled(R"("info": {"description": "TEXT"}, )"));
      found += direction_in(filled(R"("publish": {}, "subscribe": {}, "description": "TEXT")"), verb,
                            filled(R"("info": {"description": "TEXT"}, )"));
      EXPECT_EQ(found, std::string(4, direction) + "-") << text << " under " << verb;
    }
  }
}

TEST(WordingOfVersion2, TakesTheFirstFirmClueAndDistrustsThoseOfAnApiForClients) {
  for (const auto& [fields, direction] :
       std::vector<std::pair<std::string, char>>{{R"("summary": "Receive it", "description": "Emits it")", 's'},
                                                 {R"("summary": "Listen to it", "description": "Sent daily")", 'r'},
                                                 {R"("summary": "Handles it", "description": "Emits it")", 'r'},
                                                 {R"("summary": "Send loans", "description": "Handles it")", 'r'},
                                                 {R"("summary": "Sends loans", "description": "Handles it")", 's'},
                                                 {R"("operationId": "sendLoans", "summary": "Handles it")", 's'},
                                                 {R"("operationId": "receiveIt", "summary": "Emits it")", 'r'},
                                                 {R"("operationId": "thisServiceSends")", '-'}})
    EXPECT_EQ(direction_in(R"("publish": {)" + fields + "}", "publish"), direction) << fields;
  for (const std::string protocol : {"WSS", "https", "a-socket", "kafka"}) {
    const auto servers = R"("servers": {"s": {"protocol": ")" + protocol + R"("}}, )";
    EXPECT_EQ(direction_in(R"("publish": {"summary": "Emits it"})", "publish", servers),
              protocol == "kafka" ? 's' : '-');
    EXPECT_EQ(direction_in(R"("subscribe": {"summary": "Emits it"})", "subscribe", servers), 's');
  }
}

}  // namespace
}  // namespace quadrille::asyncapi::random_documents
