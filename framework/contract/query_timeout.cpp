#include "contract/query_timeout.hpp"

#include "contract/durations.hpp"
#include "contract/orchestration.hpp"

#include <algorithm>

namespace quadrille::contract {
namespace {

const google::protobuf::MethodDescriptor* query_before_pivot(const google::protobuf::FileDescriptor& file,
                                                             const std::string& command) {
  for (int s = 0; s < file.service_count(); ++s) {
    const auto& service = *file.service(s);
    for (int m = 0; service.options().HasExtension(v1::orchestration) && m < service.method_count(); ++m) {
      const auto kind = service.method(m)->options().GetExtension(v1::step).kind();
      if (kind == v1::PIVOT) break;
      if (kind == v1::QUERY && service.method(m)->input_type()->full_name() == command) return service.method(m);
    }
  }
  return nullptr;
}

}  // namespace

std::optional<std::chrono::milliseconds> query_timeout(const google::protobuf::FileDescriptor& file,
                                                       const std::string& command) {
  const auto* query = query_before_pivot(file, command);
  if (query == nullptr) return std::nullopt;
  const auto& option = query->options().GetExtension(v1::step);
  for (int m = 0; !option.group().empty() && m < query->service()->method_count(); ++m)
    if (const auto& other = query->service()->method(m)->options().GetExtension(v1::step);
        other.kind() == v1::PIVOT && other.group() == option.group())
      return std::nullopt;  // it is resent like the pivot
  const auto timeout = to_milliseconds(option.timeout().after());
  return timeout.count() > 0 ? timeout : usual_timeout;
}

std::optional<std::chrono::milliseconds> reply_timeout(const google::protobuf::FileDescriptor& file,
                                                       const Participant& participant, const Step& step) {
  std::optional<std::chrono::milliseconds> longest;
  for (const auto& opener : participant.steps) {
    if (const auto events = opener.emits(); std::ranges::find_first_of(events, step.continues) == events.end())
      continue;
    const auto timeout = opener.triggers.size() == 1 ? query_timeout(file, opener.triggers.front()) : std::nullopt;
    if (!timeout) return std::nullopt;
    const auto& reply = *query_before_pivot(file, opener.triggers.front())->output_type();
    const auto is_reply = [&](const std::string& name) {
      return reply.full_name() == name || field_of_type(reply, name) != nullptr;
    };
    if (std::ranges::none_of(step.emits(), is_reply) || std::ranges::any_of(step.continues, is_reply))
      return std::nullopt;
    longest = std::max(longest, timeout);
  }
  return longest;
}

}  // namespace quadrille::contract
