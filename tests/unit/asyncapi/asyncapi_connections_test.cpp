#include "support/drawn_edges.hpp"

namespace quadrille {
namespace {

class AsyncApiConnections : public DrawnEdges {
 protected:
  /// An operation with a channel of its own. Both are the contents of YAML flow mappings.
  struct Use {
    std::string action;
    std::string channel;
    std::string operation;
  };

  std::string service(const std::string& title, const std::string& protocol, const std::vector<Use>& uses) const {
    std::string channels = "channels:\n";
    std::string operations = "operations:\n";
    for (std::size_t i = 0; i < uses.size(); ++i) {
      const auto key = title + std::to_string(i);
      channels += replaced("  KEY: {MORE}\n", {{"KEY", key}, {"MORE", uses[i].channel}});
      if (!uses[i].action.empty())
        operations += replaced("  KEY: {action: ACTION, channel: {$ref: '#/channels/KEY'}, MORE}\n",
                               {{"KEY", key}, {"ACTION", uses[i].action}, {"MORE", uses[i].operation}});
    }
    return write(title + ".yaml", "asyncapi: 3.0.0\ninfo: {title: " + title + "}\n" + channels + operations +
                                      (protocol.empty() ? "" : "servers: {s: {protocol: " + protocol + "}}\n"));
  }

  /// Whether the message M gets from one channel to another.
  [[nodiscard]] bool reaches(const std::string& protocol, Use from, Use to) const {
    from.channel += ", messages: {M: {}}";
    to.channel += ", messages: {M: {}}";
    service("a", protocol, {from});
    service("b", protocol, {to});
    return edges() == Edges{"a>b M"};
  }
};

TEST_F(AsyncApiConnections, FollowTheAddressRulesOfEachProtocol) {
  struct Case {
    const char* protocol;
    std::string sent;
    std::string received;
    bool connected;
  };
  for (const auto& [protocol, sent, received, connected] : std::vector<Case>{
           {"", "{stage}-loans", "{stage}-fines", false},
           {"", "{stage}-late-loans", "{stage}-loans", false},
           {"", "returns-north", "returns-{branch}", true},
           {"", "a.b", "a/b", false},
           {"", "a/1.5/b", "a/+/b", true},
           {"", "${loans}", "${fines}", false},
           {"nats", "a.b/c", "a.*", true},
           {"nats", "a", "a.>", false},
           {"nats", "a.b", "a.+", false},
           {"nats", "a/{id}/b", "a/{id}", false},
           {"mqtt", "a", "a/#", true},
           {"mqtt", "a//b", "a/+/b", true},
           {"mqtt", "a/b", "a/*", false},
           {"mqtt", "a/b", "$share/workers/a/+", true},
           {"mqtt", "$SYS/load", "#", false},
           {"amqp", "a.z", "a.#.z", true},
           {"amqp", "a.b.c.y", "a.#.z", false},
           {"kafka", "a.b", "a.>", false},
           {"kafka", "a.b.c", "a.*", true},
           {"redis", "user:7:b", "user:?:[a-c]", true},
           {"redis", "user:7:d", "user:*:[^d]", false},
           {"solace", "a/north/b", "a/no*/>", true},
           {"wss", "/live", "live", true},
       })
    EXPECT_EQ(reaches(protocol, {"send", "address: '" + sent + "'"}, {"receive", "address: '" + received + "'"}),
              connected)
        << protocol << " " << sent << " " << received;
}

TEST_F(AsyncApiConnections, UseBindings) {
  const auto bound = [&](const std::string& sent, const std::string& received, const std::string& operation = "") {
    return reaches("", {"send", "address: out, bindings: {" + sent + "}"},
                   {"receive", "address: in, bindings: {" + received + "}", "bindings: {" + operation + "}"});
  };
  EXPECT_TRUE(bound("nats: {subject: rides.eu}", "nats: {subject: rides.*}"));
  EXPECT_TRUE(bound("kafka: {topic: rides}", "kafka: {topic: rides}"));
  EXPECT_FALSE(bound("kafka: {topic: rides}", "nats: {subject: rides}"));
  EXPECT_TRUE(bound("jms: {destination: q}", "ibmmq: {queue: {objectName: q}}"));
  EXPECT_TRUE(bound("amqp: {exchange: {name: x, type: fanout}}", "amqp: {exchange: {name: x}}"));
  EXPECT_TRUE(bound("amqp: {exchange: {name: x}}", "amqp: {exchange: {name: x}}", "amqp: {cc: ['#']}"));
  EXPECT_FALSE(bound("amqp: {exchange: {name: x}}", "amqp: {exchange: {name: y}}", "amqp: {cc: ['#']}"));
  EXPECT_FALSE(bound("amqp: {}", "amqp: {exchange: {name: x, type: direct}}", "amqp: {cc: ['#']}"));
  EXPECT_TRUE(bound("amqp: {exchange: {type: default}}", "amqp: {is: queue, queue: {name: out}}"));
  EXPECT_TRUE(bound("solace: {}", "solace: {}", "solace: {destinations: [{queue: {topicSubscriptions: ['o*']}}]}"));
  EXPECT_TRUE(reaches("", {"send", "address: t", "bindings: {sns: {consumers: [{endpoint: {name: q}}]}}"},
                      {"receive", "address: in, bindings: {sqs: {queue: {name: q}}}"}));
  EXPECT_FALSE(reaches("", {"send", "address: t, bindings: {pulsar: {namespace: x}}"},
                       {"receive", "address: t, bindings: {pulsar: {namespace: y}}"}));
}

TEST_F(AsyncApiConnections, KeepAReceivedMessageThatNobodySends) {
  service(
      "room", "",
      {{"receive", "address: /live, messages: {PlaceBid: {}}"}, {"send", "address: /live, messages: {LotSold: {}}"}});
  EXPECT_EQ(edges(), (Edges{"?>room PlaceBid", "room>? LotSold"}));
  service("board", "", {{"send", "address: /live, messages: {PriceRaised: {}}"}});
  EXPECT_EQ(edges(), (Edges{"?>room PlaceBid", "room>? LotSold", "board>? PriceRaised"}));
  expect_answer(tool({"check", at("")}), 0,
                {"warning QDR101: room receives PlaceBid at /live, but no document",
                 "board sends PriceRaised at /live; if that is the same message"});
}

TEST_F(AsyncApiConnections, JoinTheOnlyMessagesAtAnAddressAndDrawThemAsAssumed) {
  service("a", "", {{"send", "address: loans, messages: {m: {name: Overdue}}"}});
  service("b", "", {{"receive", "address: loans, messages: {m: {name: Late}}"}});
  service("c", "", {{"receive", "address: loans, messages: {m: {name: Overdue}}"}});
  EXPECT_EQ(edges(), (Edges{"a>b Overdue", "a>c Overdue"}));
  expect_answer(tool({"graph", at(""), "--format", "svg"}), 0,
                {"note QDR303", R"(assumed" data-from="a" data-to="b")", R"(forward" data-from="a" data-to="c")",
                 ">assumed connection<"});
  expect_answer(tool({"graph", at(""), "--format", "dot", "--messages"}), 0,
                {R"("a" -> "message:Overdue" [label=""])", R"(-> "b" [label="", style=dashed])"});
  service("d", "", {{"send", "address: loans, messages: {m: {name: Late}}"}});
  EXPECT_EQ(edges(), (Edges{"d>b Late", "a>c Overdue"}));
}

TEST_F(AsyncApiConnections, JoinGeneratedAndLocalKeys) {
  service("a", "amqp",
          {{"send", "address: rides, messages: {Message: {}}"},
           {"send", "address: sums, messages: {requestSum: {}}"},
           {"receive", "address: '{queue}', messages: {receiveResult: {}}"},
           {"send", "address: orders, messages: {OrderPlaced: {}, OrderPaid: {}}"}});
  service("b", "amqp",
          {{"receive", "address: rides, messages: {'b0:SubscribeMessage': {}}"},
           {"receive", "address: sums, messages: {sum: {}}"},
           {"send", "address: '{queue}', messages: {sendResult: {}}"},
           {"receive", "address: orders, messages: {orderEvent: {}}"}});
  EXPECT_EQ(edges(), (Edges{"a>b rides", "a>b requestSum", "b>a sendResult", "a>b OrderPlaced", "a>b OrderPaid"}));
  expect_answer(tool({"check", at(""), "--strict"}), 0,
                {"QDR303: b receives sum at sums (amqp); this is taken to be requestSum"});
}

TEST_F(AsyncApiConnections, SendADynamicReplyToItsRequesterOnly) {
  const auto exchange = [&](const std::string& title, const std::string& action, const std::string& address) {
    service(title, "nats",
            {{action, "address: " + address + ", messages: {" + address + ": {}}",
              "reply: {address: {location: '$message.header#/to'}, channel: {$ref: '#/channels/" + title + "1'}}"},
             {"", "address: null, messages: {Result: {}}"}});
  };
  exchange("a", "send", "Price");
  exchange("b", "receive", "Price");
  exchange("c", "send", "Stock");
  exchange("d", "receive", "Stock");
  EXPECT_EQ(edges(), (Edges{"a>b Price", "b>a Result on b1", "c>d Stock", "d>c Result on d1"}));
}

TEST_F(AsyncApiConnections, ReadAbsentValuesAsTheSpecificationDoes) {
  service("a", "",
          {{"send", "address: x, messages: {None: {}}", "messages: []"},
           {"send", "messages: {Known: {}}"},
           {"send", "address: null, messages: {event: {}}"},
           {"receive", "address: y", "reply: {address: {location: '$message.header#/to'}}"}});
  service("b", "", {{"receive", "address: z, messages: {Known: {}}"}, {"receive", "address: a2"}});
  EXPECT_EQ(edges(), (Edges{"a>b Known", "a>? a2", "?>b a2", "?>a y", "a>? reply to a3"}));
}

TEST_F(AsyncApiConnections, HaveLabelsThatTellMessagesApart) {
  service("a", "",
          {{"send", "address: x, messages: {ride.booked.V1: {}, shop.v1.Paid: {}, shop.v2.Paid: {}, shop.v1.Sent: {}}"},
           {"send", "address: y, messages: {Failed: {}}"},
           {"send", "address: z, messages: {Failed: {}}"}});
  EXPECT_EQ(edges(), (Edges{"a>? ride.booked.V1", "a>? shop.v1.Paid", "a>? shop.v2.Paid", "a>? Sent", "a>? Failed on y",
                            "a>? Failed on z"}));
}

}  // namespace
}  // namespace quadrille
