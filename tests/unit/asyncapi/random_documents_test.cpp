// Whole designs that are read from random AsyncAPI documents and catalogs.
#include "checker/asyncapi/input.hpp"
#include "checker/asyncapi/publish_meaning.hpp"
#include "support/input_files.hpp"
#include "unit/asyncapi/random_text.hpp"
#include "unit/checker/digests.hpp"

#include <array>

namespace quadrille::asyncapi::random_documents {
namespace {

using digests::row;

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

class RandomDocuments : public InputFiles {
 protected:
  [[nodiscard]] std::string read(const std::string& folder, std::optional<bool> publish_sends = {}) const {
    std::string text;
    try {
      const auto input = read_input({at(folder)}, publish_sends);
      text = row(input.account.caption, input.account.notes, input.account.unread, input.damage.empty());
      if (input.design) text += fields_of(*input.design);
    } catch (const InputError& error) {
      text = error.problem;
    } catch (const std::runtime_error& error) {
      text = error.what();
    }
    return replaced(text, {{at(folder), ""}});
  }

 private:
  static std::string fields_of(const Design& design) {
    auto text =
        row(design.comments, design.domains, design.protocols, design.assumed, design.guessed, design.guessed_steps);
    for (const auto& service : design.model.participants) {
      text += row(service.name, service.service, service.owner, service.description, service.external);
      for (const auto& step : service.steps) {
        text +=
            row(" step", step.full_name(), step.rpc, step.input, step.start, step.triggers, step.trigger_fields.size());
        for (const auto& group : step.outcomes) text += row("  sends", group.events);
      }
    }
    for (const auto& [name, event] : design.model.events) {
      const auto& origin = design.origins.at(name);
      text += row(name, event.short_name, event.context, event.subject, event.command_to, origin.description,
                  origin.likely_cause, origin.sender_is_needed);
      for (const auto& field : event.fields) text += row(" field", field.name, field.type);
    }
    // Findings are ordered by their places, which a $ref changes.
    std::set<std::string> findings;
    for (const auto& finding : check_design(design)) findings.insert(digests::rows({finding}));
    std::set<std::string> gaps;
    for (const auto& finding : gaps_in_design(design)) gaps.insert(finding.code);
    return text + row(findings, gaps);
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
  digests::Digests golden("documents.txt");
  for (unsigned seed = 0; seed < 120; ++seed) {
    const auto& [protocol, dot, binding, routing] = protocols[seed % protocols.size()];
    auto rules = grammar;
    rules.insert({{"protocol", protocol}, {"dot", dot}, {"binding", binding}, {"routing", routing}});
    RandomText random(seed, rules);
    const bool compares = seed % 3 == 0;
    for (const std::string name : {"a", "b", "c", "d"}) {
      random.define("title", name == "d" ? "<a|d|d>" : name);
      const auto document = random("%document;");
      write("plain/" + name + ".yaml", with_parts(document, false));
      if (compares) write("referenced/" + name + ".yaml", with_parts(document, true));
    }
    const auto design = read("plain");
    EXPECT_EQ(compares ? read("referenced") : design, design) << "seed " << seed;
    golden.add(std::to_string(seed), design, " " + std::to_string(occurrences(design, " step ")) + " steps");
  }
  golden.expect_unchanged();
}

TEST_F(RandomDocuments, WithWrongValuesLoseOnlyThoseParts) {
  auto rules = grammar;
  rules.insert({{"protocol", "amqp"}, {"dot", "."}, {"binding", "%amqp;"}, {"routing", "amqp: {cc: [orders.eu]}"}});
  digests::Digests golden("damaged-documents.txt");
  for (unsigned seed = 0; seed < 80; ++seed) {
    RandomText random(seed, rules);
    for (const std::string name : {"a", "b"}) {
      random.define("title", name);
      auto document = random("%document;");
      for (int i = 0; i < 4; ++i) document = damaged(document, random);
      write("damaged/" + name + ".yaml", with_parts(document, seed % 4 == 0));
    }
    const auto text = read("damaged");
    EXPECT_THAT(text, Not(HasSubstr("invalid YAML"))) << "seed " << seed;
    golden.add(std::to_string(seed), text, " " + std::to_string(occurrences(text, " step ")) + " steps");
  }
  golden.expect_unchanged();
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

TEST_F(RandomDocuments, OfACatalogKeepTheirDesign) {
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
  digests::Digests golden("catalogs.txt");
  for (unsigned seed = 0; seed < 50; ++seed) {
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
      write(path + (seed % 2 == 0 ? "/index.md" : "/index.mdx"), "---\n" + random(page) + "---\nText\n");
      if (random.below(6) == 0)
        write(
            path + "/asyncapi.yaml",
            random(
                "asyncapi: 2.6.0\ninfo: {title: <shop|mail>}\nchannels: {x: {publish: {message: {name: %message;}}}}"));
    }
    const auto design = read(folder);
    golden.add(std::to_string(seed), design, " " + std::to_string(occurrences(design, " step ")) + " steps");
  }
  golden.expect_unchanged();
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
