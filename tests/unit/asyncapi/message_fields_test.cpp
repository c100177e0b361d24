#include "checker/asyncapi/observe/correlation.hpp"

#include <gtest/gtest.h>

#include <deque>

namespace quadrille::observe {
namespace {

/// "TYPE|SENDER|ID|CORRELATION"
std::string attributes_in(const std::string& payload, const std::map<std::string, std::string>& headers = {}) {
  const Message message{"s", headers, payload};
  const auto sample = MessageFields(message).sample();
  return sample.type + "|" + sample.source + "|" + sample.id + "|" + sample.correlation;
}

TEST(MessageFields, EnvelopesCountAndHeadersWin) {
  EXPECT_EQ(attributes_in(R"({"event_type": "A", "producer": "p", "event_id": 1, "correlation_id": "c"})"), "A|p|1|c");
  EXPECT_EQ(attributes_in(R"({"type": "a", "source": "p", "id": "1", "payload": {"type": "b"}})"), "a|p|1|");
  EXPECT_EQ(attributes_in(R"( {"meta": {"eventName": "A", "service": "p", "correlationId": "c"}, "data": {}})"),
            "A|p||c");
  EXPECT_EQ(attributes_in(R"({"event": "order.placed", "id": 7})"), "order.placed|||");
  EXPECT_EQ(attributes_in(R"({"event_type": "A", "producer": "p"})", {{"Type", "B"}}), "B|p||");
}

TEST(MessageFields, BusinessDataIsNoEnvelope) {
  EXPECT_EQ(attributes_in(R"({"id": 7, "type": "credit_card", "source": "web", "service": "express"})"), "|||");
  EXPECT_EQ(attributes_in(R"([{"event_type": "A"}])"), "|||");
}

TEST(MessageFields, TraceIdsOfEveryConventionAreFound) {
  for (const auto& [header, value] : std::map<std::string, std::string>{{"Traceparent", "00-ab12-cd34-01"},
                                                                        {"b3", "ab12-cd34-1"},
                                                                        {"X-B3-TraceId", "ab12"},
                                                                        {"uber-trace-id", "ab12:cd34:0:1"},
                                                                        {"sentry-trace", "ab12-cd34"},
                                                                        {"X-Amzn-Trace-Id", "Self=1;Root=ab12"},
                                                                        {"x-datadog-trace-id", "ab12"}}) {
    EXPECT_EQ(MessageFields({"s", {{header, value}}, ""}).value(trace_name), "ab12") << header;
    EXPECT_EQ(MessageFields({"s", {}, nlohmann::json{{"metadata", {{header, value}}}}.dump()}).value(trace_name),
              "ab12");
  }
}

/// Proposes a key for six orders of two customers. N in a message stands for the order, and C for the customer.
std::string key_proposed_for(const std::vector<std::pair<std::string, std::string>>& subjects_and_payloads) {
  std::deque<Sample> samples;
  std::vector<Sighting> sightings;
  for (char order = '1'; order < '7'; ++order)
    for (const auto& [subject, payload] : subjects_and_payloads) {
      Message message{subject, {}, payload};
      for (auto* text : {&message.subject, &message.payload}) {
        std::ranges::replace(*text, 'N', order);
        std::ranges::replace(*text, 'C', order % 2 == 0 ? '1' : '2');
      }
      const MessageFields fields(message);
      auto& sample = samples.emplace_back(fields.sample());
      sample.identifiers = fields.identifiers();
      for (const auto& [name, value] : sample.identifiers) EXPECT_EQ(fields.value(name), value) << name;
      sightings.push_back({&sample, nullptr, "", {subject, subject}});
    }
  return propose_correlation(sightings);
}

TEST(Correlation, TheKeyOfTheSagaIsProposedWithItsOtherNames) {
  EXPECT_EQ(key_proposed_for({{"orders.placed", R"({"order_id": N, "customer_id": C, "tenant_id": 9})"},
                              {"money.taken", R"({"data": {"orderId": N, "customer_id": C}, "tenant_id": 9})"},
                              {"goods.sent", R"({"order": {"id": N}, "tenant_id": 9})"}}),
            "order_id");
  EXPECT_EQ(key_proposed_for({{"orders.placed", R"({"id": N})"},
                              {"money.taken", R"({"order_id": N, "id": 5N})"},
                              {"goods.sent", R"({"order_id": N})"}}),
            "order_id,id");
  EXPECT_EQ(key_proposed_for({{"users.joined", R"({"id": N})"},
                              {"money.taken", R"({"order_id": N})"},
                              {"goods.sent", R"({"order_id": N})"}}),
            "order_id");
  EXPECT_EQ(key_proposed_for({{"orders.o-N.placed", ""}, {"money.o-N.taken", ""}}), "subject:2");
  EXPECT_EQ(key_proposed_for({{"orders.placed", R"({"id": 1N})"}, {"money.taken", R"({"id": 2N})"}}), "");
}

}  // namespace
}  // namespace quadrille::observe
