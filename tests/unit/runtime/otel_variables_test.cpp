// These tests only read settings, and send nothing.
#include "core/trace_context.hpp"
#include "quadrille/error.hpp"
#include "runtime/config/tracing.hpp"

#include <gmock/gmock.h>

namespace quadrille::runtime {
namespace {

using std::chrono::milliseconds;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;

TraceSettings parsed(std::map<std::string, std::string> variables, const std::string& endpoint_flag = "") {
  Settings settings;
  settings.otlp_endpoint = endpoint_flag;
  return trace_settings(settings, "payment", [&](const std::string& name) { return variables[name]; });
}

std::string target_of(const TraceSettings& settings) {
  if (settings.disabled || !settings.endpoint) return "off";
  return settings.endpoint->text();
}

TEST(OtelVariables, ChooseTheEndpoint) {
  const std::string all = "OTEL_EXPORTER_OTLP_ENDPOINT";
  const std::string traces = "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT";
  EXPECT_EQ(target_of(parsed({})), "off");
  EXPECT_EQ(target_of(parsed({{"OTEL_TRACES_EXPORTER", "otlp"}})), "http://localhost:4318/v1/traces");
  EXPECT_EQ(target_of(parsed({{all, "http://a:1"}, {traces, ""}})), "http://a:1/v1/traces");
  EXPECT_EQ(target_of(parsed({{all, "HTTPS://a:/base/?q=1"}})), "https://a/base/v1/traces?q=1");
  EXPECT_EQ(target_of(parsed({{all, "http://[::1]/v1/traces"}})), "http://[::1]/v1/traces/v1/traces");
  EXPECT_EQ(target_of(parsed({{all, "http://a"}, {traces, "http://b"}})), "http://b/");
  EXPECT_EQ(target_of(parsed({{traces, "http://b/spans/"}})), "http://b/spans/");
  EXPECT_EQ(target_of(parsed({{traces, "http://b"}}, "http://c/v1/traces")), "http://c/v1/traces");
  EXPECT_EQ(target_of(parsed({{all, "http://a"}, {"OTEL_SDK_DISABLED", "TRUE"}}, "http://c")), "off");
  EXPECT_EQ(target_of(parsed({{all, "http://a"}, {"OTEL_TRACES_EXPORTER", "none"}})), "off");
  EXPECT_THROW(parsed({}, "a:4317"), Error);
}

TEST(OtelVariables, ForTracesOverrideThoseForAllSignals) {
  std::map<std::string, std::string> variables;
  const auto set = [&](const std::string& option, const std::string& all, const std::string& traces) {
    variables["OTEL_EXPORTER_OTLP_" + option] = all;
    variables["OTEL_EXPORTER_OTLP_TRACES_" + option] = traces;
  };
  set("HEADERS", "a=1", " Authorization = Basic%20YQ== ,b=x%2Cy+z");
  set("COMPRESSION", "none", "GZIP");
  set("TIMEOUT", "1", "2");
  set("PROTOCOL", "grpc", "http/protobuf");
  for (const auto* file : {"CERTIFICATE", "CLIENT_CERTIFICATE", "CLIENT_KEY"}) set(file, "other", file);
  const auto settings = parsed(variables);
  EXPECT_THAT(settings.warnings, ElementsAre());
  EXPECT_THAT(settings.headers, ElementsAre(Pair("authorization", "Basic YQ=="), Pair("b", "x,y+z")));
  EXPECT_TRUE(settings.gzip);
  EXPECT_EQ(settings.exporter.request_timeout, milliseconds(2));
  EXPECT_EQ(settings.tls.authorities + " " + settings.tls.certificate + " " + settings.tls.key,
            "CERTIFICATE CLIENT_CERTIFICATE CLIENT_KEY");
}

TEST(OtelVariables, SetBatchesLimitsAndTheResource) {
  const auto exporter = parsed({{"OTEL_BSP_SCHEDULE_DELAY", "0"},
                                {"OTEL_BSP_EXPORT_TIMEOUT", "0"},
                                {"OTEL_BSP_MAX_QUEUE_SIZE", "10"},
                                {"OTEL_BSP_MAX_EXPORT_BATCH_SIZE", "20"},
                                {"OTEL_ATTRIBUTE_COUNT_LIMIT", "5"},
                                {"OTEL_SPAN_ATTRIBUTE_COUNT_LIMIT", "3"},
                                {"OTEL_ATTRIBUTE_VALUE_LENGTH_LIMIT", "7"},
                                {"OTEL_SERVICE_NAME", "till"},
                                {"OTEL_RESOURCE_ATTRIBUTES", "service.name=other,region=eu%201"}})
                            .exporter;
  EXPECT_EQ(exporter.delay, milliseconds(0));
  EXPECT_GT(exporter.batch_timeout, std::chrono::days(20));
  EXPECT_EQ(exporter.max_batch, 10U);
  EXPECT_EQ(exporter.limits.attributes, 3U);
  EXPECT_EQ(exporter.limits.value_length, 7U);
  EXPECT_THAT(exporter.resource, Contains(Pair("region", "eu 1")));
  EXPECT_THAT(exporter.resource, Contains(Pair("service.name", "till")));
  EXPECT_THAT(exporter.resource, Contains(::testing::Key("service.name")).Times(1));
}

TEST(OtelVariables, ThatAreInvalidAreIgnoredWithAWarningThatQuotesNoSecret) {
  for (const auto& [name, value] :
       std::multimap<std::string, std::string>{{"OTEL_EXPORTER_OTLP_ENDPOINT", "http://ada:secret@a"},
                                               {"OTEL_EXPORTER_OTLP_ENDPOINT", "a:4317"},
                                               {"OTEL_EXPORTER_OTLP_HEADERS", "a=1,secret"},
                                               {"OTEL_EXPORTER_OTLP_HEADERS", "a=secret%0D%0Ab: 2"},
                                               {"OTEL_EXPORTER_OTLP_TIMEOUT", "-1"},
                                               {"OTEL_EXPORTER_OTLP_TIMEOUT", "5s"},
                                               {"OTEL_EXPORTER_OTLP_PROTOCOL", "grpc"},
                                               {"OTEL_EXPORTER_OTLP_COMPRESSION", "zstd"},
                                               {"OTEL_BSP_MAX_QUEUE_SIZE", "0"},
                                               {"OTEL_RESOURCE_ATTRIBUTES", "a=1,b=%"},
                                               {"OTEL_SDK_DISABLED", "1"},
                                               {"OTEL_TRACES_EXPORTER", "zipkin"},
                                               {"OTEL_TRACES_SAMPLER", "xray"}}) {
    SCOPED_TRACE(value);
    const auto settings = parsed({{name, value}});
    EXPECT_THAT(settings.warnings, ElementsAre(::testing::AllOf(HasSubstr(name), ::testing::Not(HasSubstr("secret")))));
    EXPECT_FALSE(settings.endpoint || settings.disabled || settings.gzip || !settings.headers.empty());
    EXPECT_EQ(settings.exporter.request_timeout, milliseconds(10'000));
    EXPECT_EQ(settings.exporter.resource, parsed({}).exporter.resource);
  }
}

TEST(OtelVariables, ChooseTheSampler) {
  // The flags after a sampled parent with a high id, an unsampled parent with a low id, and no parent.
  const auto flags = [](const std::string& name, const std::string& argument = "") {
    const auto sampler = parsed({{"OTEL_TRACES_SAMPLER", name}, {"OTEL_TRACES_SAMPLER_ARG", argument}}).sampler;
    const auto parent = [](char digit) { return "00-" + std::string(32, digit) + "-" + std::string(16, 'b'); };
    return std::string{sampler.next(parent('5') + "-01").back(), sampler.next(parent('3') + "-00").back(),
                       sampler.next("").back()};
  };
  EXPECT_EQ(flags(""), "101");
  EXPECT_EQ(flags("always_on"), "111");
  EXPECT_EQ(flags("always_off"), "000");
  EXPECT_EQ(flags("parentbased_always_off"), "100");
  EXPECT_EQ(flags("parentbased_traceidratio", "0"), "100");
  EXPECT_EQ(flags("traceidratio", "0.25").substr(0, 2), "01");
  EXPECT_EQ(flags("traceidratio", "-1"), "111");
}

}  // namespace

}  // namespace quadrille::runtime
