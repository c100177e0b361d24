#include "contract/durations.hpp"

#include <algorithm>

namespace quadrille::contract {
namespace {

constexpr std::int64_t max_duration_seconds = 100LL * 365 * 24 * 3600;

}  // namespace

std::chrono::milliseconds to_milliseconds(const google::protobuf::Duration& duration) {
  const auto seconds = std::clamp(duration.seconds(), -max_duration_seconds, max_duration_seconds);
  return std::chrono::milliseconds(seconds * 1000 + duration.nanos() / 1'000'000);
}

std::vector<Fault> durations_out_of_range(const google::protobuf::FileDescriptor& file) {
  using google::protobuf::FileDescriptorProto;
  std::vector<Fault> faults;
  std::vector<int> path;  // in the source information, of the declaration being checked
  const auto check = [&](const std::string& name, const google::protobuf::Duration& duration) {
    if (duration.seconds() >= -max_duration_seconds && duration.seconds() <= max_duration_seconds) return;
    Location location{std::string(file.name())};
    if (google::protobuf::SourceLocation source; file.GetSourceLocation(path, &source))
      location = {std::string(file.name()), source.start_line + 1, source.start_column + 1};
    faults.push_back({location, name + " of " + std::to_string(duration.seconds()) + " seconds is out of range",
                      "use at most " + std::to_string(max_duration_seconds) + " seconds (100 years)"});
  };
  const auto& options = file.options();
  path = {FileDescriptorProto::kOptionsFieldNumber, v1::participant.number()};
  for (const auto& consumer : options.GetExtension(v1::participant).consumer()) check("ack_wait", consumer.ack_wait());
  for (int i = 0; i < options.ExtensionSize(v1::saga); ++i) {
    path = {FileDescriptorProto::kOptionsFieldNumber, v1::saga.number(), i};
    check("deadline", options.GetExtension(v1::saga, i).deadline());
  }
  for (int i = 0; i < options.ExtensionSize(v1::broker_stream); ++i) {
    path = {FileDescriptorProto::kOptionsFieldNumber, v1::broker_stream.number(), i};
    check("max_age", options.GetExtension(v1::broker_stream, i).max_age());
    check("duplicate_window", options.GetExtension(v1::broker_stream, i).duplicate_window());
  }
  for (int i = 0; i < file.service_count(); ++i)
    for (int m = 0; m < file.service(i)->method_count(); ++m) {
      path = {FileDescriptorProto::kServiceFieldNumber, i, google::protobuf::ServiceDescriptorProto::kMethodFieldNumber,
              m};
      const auto& step = file.service(i)->method(m)->options().GetExtension(v1::step);
      check("timeout.after", step.timeout().after());
      check("timeout.every", step.timeout().every());
      check("objective", step.objective());
      check("patience", step.patience());
      check("resend_within", step.resend_within());
    }
  return faults;
}

}  // namespace quadrille::contract
