#include "jetstream/wire.hpp"

#include "core/envelope.hpp"
#include "core/lower_case.hpp"
#include "jetstream/translate.hpp"
#include "quadrille/error.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>

namespace quadrille::jetstream {
namespace {

/// Those of core/envelope.hpp, as they begin a line.
constexpr std::array<std::string_view, 18> line_beginnings{
    "Nats-Msg-Id:", "ce-attempt:", "ce-causationid:", "ce-contract:",    "ce-datacontenttype:", "ce-hops:",
    "ce-id:",       "ce-sagaid:",  "ce-source:",      "ce-specversion:", "ce-stream:",          "ce-subject:",
    "ce-time:",     "ce-type:",    "ce-version:",     "traceparent:",    "tracestate:",         "ce-encoding:"};

/// Where nats.c finds an empty value, it takes the line behind it for the value. What begins as one of our headers does
/// is such a line: this is where the name in it ends.
std::size_t end_of_swallowed_name(std::string_view value) {
  if (value.find(':') == std::string_view::npos) return std::string_view::npos;
  const auto found =
      std::ranges::find_if(line_beginnings, [&](auto beginning) { return value.starts_with(beginning); });
  return found == line_beginnings.end() ? std::string_view::npos : found->size() - 1;
}

void add_header(std::string_view name, std::string_view value, Message& message) {
  const auto end = end_of_swallowed_name(value);
  // The CloudEvents binding for NATS ignores the case of its names.
  const bool is_attribute = lower_case(std::string(name.substr(0, 3))) == "ce-";
  message.headers[is_attribute ? lower_case(std::string(name)) : std::string(name)] = end == std::string_view::npos ? value : std::string_view();
  if (end == std::string_view::npos) return;
  const auto begin = value.find_first_not_of(' ', end + 1);
  add_header(value.substr(0, end), value.substr(std::min(begin, value.size())), message);
}

}  // namespace

Message from_nats(natsMsg* message) {
  Message copy{natsMsg_GetSubject(message), {}, {}};
  if (natsMsg_GetDataLength(message) > 0)
    copy.payload.assign(natsMsg_GetData(message), static_cast<std::size_t>(natsMsg_GetDataLength(message)));
  const char** names = nullptr;
  int count = 0;
  if (natsMsgHeader_Keys(message, &names, &count) != NATS_OK) return copy;  // no headers, or none that can be read
  for (int i = 0; i < count; ++i) {
    const char* value = nullptr;
    if (natsMsgHeader_Get(message, names[i], &value) == NATS_OK && value != nullptr) add_header(names[i], value, copy);
  }
  std::free(names);  // NOLINT: the array is ours, allocated by C
  return copy;
}

Message from_nats(natsMsg* message, bool& doubtful) {
  const char* ignored = nullptr;
  const auto status = natsMsgHeader_Get(message, "Status", &ignored);  // only the first access reports a parse error
  auto copy = from_nats(message);
  doubtful = status != NATS_OK && status != NATS_NOT_FOUND;
  for (const auto& [name, value] : copy.headers)
    doubtful = doubtful || value.empty() || std::string_view(value).substr(0, value.find(' ')).ends_with(':');
  return copy;
}

void event_from_nats(natsMsg* message, Event& event) {
  const std::string_view payload(natsMsg_GetData(message), static_cast<std::size_t>(natsMsg_GetDataLength(message)));
  bool swallowed = false;
  const auto header_of = [&](const std::string& name) -> std::optional<std::string_view> {
    const char* value = nullptr;
    if (natsMsgHeader_Get(message, name.c_str(), &value) != NATS_OK || value == nullptr) return std::nullopt;
    swallowed = swallowed || end_of_swallowed_name(value) != std::string_view::npos;
    return value;
  };
  try {
    read_event(natsMsg_GetSubject(message), payload, header_of, event);
  } catch (const Error&) {
    swallowed = true;  // the missing header may be inside one that has not been looked up
  }
  if (swallowed) event = to_event(from_nats(message));
}

Msg to_nats(const Message& message, const char* reply_to) {
  natsMsg* raw = nullptr;
  check(natsMsg_Create(&raw, message.subject.c_str(), reply_to, message.payload.data(),
                       static_cast<int>(message.payload.size())),
        "make a message");
  Msg result(raw);
  for (const auto& [name, value] : message.headers) {
    if (value.empty()) continue;  // which is read as one that is not there; nats.c would lose the next one
    if (const auto status = natsMsgHeader_Set(raw, name.c_str(), value.c_str()); status != NATS_OK)
      check(status, "set header " + name);
  }
  return result;
}

}  // namespace quadrille::jetstream
