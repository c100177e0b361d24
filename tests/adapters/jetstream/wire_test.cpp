// What the messages and statuses of nats.c mean.
#include "jetstream/wire.hpp"

#include "adapters/failure.hpp"
#include "core/envelope.hpp"
#include "jetstream/ack_subject.hpp"
#include "jetstream/header_block.hpp"
#include "jetstream/translate.hpp"
#include "support/happened.hpp"

#include <gmock/gmock.h>

namespace quadrille::jetstream {
namespace {

using HeaderMap = std::map<std::string, std::string>;

TEST(AckSubject, IsReadInBothItsForms) {
  for (const auto* subject :
       {"$JS.ACK.EVT.c-3.2.17.9.1796122091000000000.5", "$JS.ACK._.hash.EVT.c-3.2.17.9.1796122091000000000.5",
        "$JS.ACK._.hash.EVT.c-3.2.17.9.1796122091000000000.5.random"}) {
    const auto read = parse_ack_subject(subject).value_or(AckSubject{});
    EXPECT_THAT(read, ::testing::FieldsAre("c-3", 2U, 17U, 9U, 5U, 1'796'122'091'000'000'000)) << subject;
  }
  for (const auto* other : {"", "$JS.NAK.EVT.c.2.17.9.1.5", "$JS.ACK.too.short", "$JS.ACK.a.b.EVT.c.2.17.9.1",
                            "$JS.ACK.EVT.c.x.17.9.1.5", "$JS.ACK.EVT.c.2.17x.9.1.5", "$JS.ACK.EVT.c.2.17..1.5",
                            "$JS.ACK.EVT.c.2.17.9.x.5", "$JS.ACK.EVT.c.2.17.9.1.-5"})
    EXPECT_FALSE(parse_ack_subject(other)) << other;
}

TEST(NatsWire, StatusesSayWhatToDoNext) {
  for (const auto status :
       {NATS_NOT_PERMITTED, NATS_CONNECTION_AUTH_FAILED, NATS_SECURE_CONNECTION_REQUIRED, NATS_SECURE_CONNECTION_WANTED,
        NATS_SSL_ERROR, NATS_INVALID_ARG, NATS_ADDRESS_MISSING, NATS_INVALID_SUBJECT})
    EXPECT_EQ(disposition_of(status), Disposition::stop) << status;
  EXPECT_EQ(FAILURE_IN(check(NATS_OK, "go")), "none");
  EXPECT_EQ(FAILURE_IN(check(NATS_TIMEOUT, "go")), "retry technical: NATS: failed to go: Timeout");
  EXPECT_THAT(FAILURE_IN(check(NATS_SSL_ERROR, "go")), ::testing::StartsWith("retry "));
  EXPECT_THAT(FAILURE_IN(check(NATS_MAX_PAYLOAD, "go")), ::testing::StartsWith("park "));
  EXPECT_THAT(FAILURE_IN(check(NATS_INVALID_ARG, "go")), ::testing::StartsWith("stop "));

  EXPECT_EQ(meaning_of(NATS_NOT_PERMITTED, 0, false, 0), Published::refused);
  EXPECT_EQ(meaning_of(NATS_MAX_PAYLOAD, 0, false, 0), Published::rejected);
  EXPECT_EQ(meaning_of(NATS_INVALID_SUBJECT, 0, false, 0), Published::rejected);
  for (const int code : {10002, 10023, 10054, 10077, 10097, 10109})
    EXPECT_EQ(meaning_of(NATS_ERR, code, false, 0), Published::rejected) << code;
  EXPECT_EQ(meaning_of(NATS_OK, 10008, false, 1), Published::unknown);
  EXPECT_EQ(meaning_of(NATS_TIMEOUT, 0, false, 1), Published::unknown);
}

TEST(NatsWire, HeaderThatAnEmptyOneHasSwallowedIsRestored) {
  nats_Open(-1);  // otherwise only a connection does that, and freeing a message crashes
  for (const auto& [sent, read, is_doubtful] : std::vector<std::tuple<HeaderMap, HeaderMap, bool>>{
           {{}, {}, false},
           {{{"a", "x:y z"}, {"empty", ""}}, {{"a", "x:y z"}}, false},
           {{{"a", "Foreign: 1"}, {"b", "2"}}, {{"a", "Foreign: 1"}, {"b", "2"}}, true},
           {{{"a", "ce-hops:ce-id:  7"}}, {{"a", ""}, {"ce-hops", ""}, {"ce-id", "7"}}, true}}) {
    bool doubtful = !is_doubtful;
    const auto message = from_nats(to_nats({"s", sent, "x"}).get(), doubtful);
    EXPECT_EQ(std::tie(message.subject, message.headers, message.payload, doubtful),
              std::tuple("s", read, "x", is_doubtful));
  }
  const auto event = support::happened("a", 3);
  for (const std::string name : {"ce-id", "traceparent"}) {
    auto expected = event;
    expected.traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    auto message = to_message(expected);
    message.headers["ce-causationid"] = name + ": " + message.headers.at(name);
    message.headers.erase(name);
    Event read;
    event_from_nats(to_nats(message).get(), read);
    EXPECT_EQ(read, expected) << name;
  }
  EXPECT_EQ(parse_header_block("NATS/1.0\r\na: \r\nb:\t1 2 \r\nb: 3\r\nc:4\r\n\r\n"),
            (HeaderMap{{"b", "1 2"}, {"c", "4"}}));
}

TEST(NatsWire, IgnoresTheCaseOfCloudEventsNames) {
  nats_Open(-1);
  const auto event = support::happened("a", 3);
  auto message = to_message(event);
  for (const auto& [name, value] : std::exchange(message.headers, {}))
    message.headers[name.starts_with("ce-") ? "CE-" + name.substr(3) : name] = value;
  Event read;
  event_from_nats(to_nats(message).get(), read);
  EXPECT_EQ(read, event);
}

}  // namespace
}  // namespace quadrille::jetstream
