#include "core/envelope.hpp"
#include "core/time_text.hpp"
#include "core/trace_context.hpp"
#include "quadrille/error.hpp"
#include "support/input_files.hpp"

namespace quadrille {
namespace {

const std::string sample_traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

Event event_with_key(const std::string& key) {
  return {.id = "e", .type = "t", .source = "order", .stream = {"order", key}, .version = 1, .saga_id = "s"};
}

TEST(Headers, ValuesArePercentEncoded) {
  const auto message = to_message(event_with_key("Müller \"5%\"/a"));
  EXPECT_EQ(message.headers.at("ce-subject"), "M%C3%BCller%20%225%25%22/a");
  EXPECT_EQ(decoded_header(message, "ce-subject"), "Müller \"5%\"/a");
  EXPECT_FALSE(to_message(event_with_key("o-1")).headers.contains("ce-encoding"));
  for (const auto& key : {std::string("a%41"), std::string("100%"), repeated("ü", 490)})
    EXPECT_EQ(to_event(to_message(event_with_key(key))), event_with_key(key));
}

TEST(Headers, EarlierMessagesKeepTheirKeys) {
  auto message = to_message(event_with_key("o-1"));
  for (const std::string key : {"a%41", "M%C3%BCller", "Müller 1", "100%"}) {
    message.headers["ce-stream"] = "order-" + key;
    EXPECT_EQ(to_event(message).stream.key, key);
  }
}

TEST(Headers, InvalidEncodingIsRefused) {
  auto message = to_message(event_with_key("ü"));
  for (const auto* stream : {"order-%", "order-%4", "order-%zz", "order-%00", "order-%C0%A0"}) {
    message.headers["ce-stream"] = stream;
    EXPECT_THROW(static_cast<void>(to_event(message)), Error) << stream;
  }
}

TEST(Headers, TimesTakeAnyOffset) {
  auto message = to_message(event_with_key("o-1"));
  for (const auto* time : {"2026-12-01T06:15:00+05:45", "2026-11-30T16:30:00-08:00", "2026-12-01T00:30:00-00:00",
                           "2026-12-01t00:30:00.0z", "2026-12-01 01:30:00+01", "2026-12-01T01:30:00+0100"}) {
    message.headers["ce-time"] = time;
    EXPECT_EQ(to_rfc3339(to_event(message).recorded_at), "2026-12-01T00:30:00.000000Z") << time;
  }
  for (const auto* time :
       {"2026-12-01T00:30:00+1", "2026-12-01T00:30:00+01:60", "0001-01-01T00:00:00+01:00", "9999-12-31T23:59:59-01:00"})
    EXPECT_FALSE(from_rfc3339(time)) << time;
}

TEST(Headers, TracestateReachesTheNextEvent) {
  auto message = to_message(event_with_key("o-1"));
  message.headers["traceparent"] = sample_traceparent;
  message.headers["tracestate"] = "a=1 2, broken,,b=%41";
  auto next = event_with_key("ü");
  next.traceparent = next_traceparent(to_event(message).traceparent);
  EXPECT_EQ(trace_id(next.traceparent), trace_id(sample_traceparent));
  EXPECT_EQ(to_message(next).headers.at("traceparent").size(), sample_traceparent.size());
  EXPECT_EQ(to_message(next).headers.at("tracestate"), "a=1 2,b=%41");
  EXPECT_EQ(to_event(to_message(next)), next);
}

TEST(Headers, TracestateIsBoundedAndNeedsAValidParent) {
  EXPECT_EQ(join_trace_context("broken", "a=1"), "broken");
  EXPECT_EQ(occurrences(join_trace_context(sample_traceparent, repeated("a=1,", 50)), "a=1"), 32);
  EXPECT_EQ(join_trace_context(sample_traceparent, "a=" + repeated("x", 600) + ",b=1"), sample_traceparent + " b=1");
}

}  // namespace
}  // namespace quadrille
