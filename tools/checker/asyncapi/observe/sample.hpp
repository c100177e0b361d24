#pragma once

#include "core/clock.hpp"
#include "core/message.hpp"

#include <nlohmann/json.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace quadrille::observe {

/// The names under which MessageFields knows these attributes, whichever convention a message follows.
inline constexpr const char* correlation_name = "correlation-id";
inline constexpr const char* trace_name = "trace-id";

/// What a stored message says about itself. Each attribute is short text, and empty if the message lacks it.
struct Sample {
  std::string subject;
  std::string type = {};
  std::string source = {};
  std::string id = {};
  std::string cause = {};  ///< the id of the message that caused it
  std::string key = {};    ///< the subject of a CloudEvent
  std::string correlation = {};
  std::string trace = {};
  std::map<std::string, std::string> identifiers = {};  ///< see MessageFields::identifiers()
  TimePoint stored_at = {};
};

/// The headers, the JSON members and the subject tokens of a message, which must outlive this.
class MessageFields {
 public:
  explicit MessageFields(const Message& message);

  /// From the headers, or else from a CloudEvent or another envelope in the payload. Without identifiers and time.
  [[nodiscard]] Sample sample() const;
  /// The values that could identify a saga, by names that value() accepts.
  [[nodiscard]] std::map<std::string, std::string> identifiers() const;
  /// The first value that one of the names has, or empty. `names` is separated by commas. A name is a header, a dotted
  /// path or JSON pointer in the payload or its data, or subject:N for the Nth token of the subject.
  [[nodiscard]] std::string value(const std::string& names) const;
  /// Whether a payload that is not JSON, such as Protobuf, has this text as a whole value.
  [[nodiscard]] bool has_in_bytes(const std::string& id) const;

 private:
  /// By name without case, punctuation and the prefix X-. The attributes of a CloudEvent have the prefix ce.
  using Attributes = std::map<std::string, std::string>;

  [[nodiscard]] std::string attribute(std::initializer_list<const char*> names, std::size_t max_bytes = 200) const;
  [[nodiscard]] std::string trace() const;
  [[nodiscard]] std::string single_value(const std::string& name) const;

  const Message& message_;
  nlohmann::json document_;
  Attributes headers_;
  Attributes envelope_;
};

/// The JSON in a payload; for a CloudEvent, its data. A discarded value if the payload is not JSON.
[[nodiscard]] nlohmann::json read_content(std::string_view payload);

/// The value whose name equals `name` apart from case and punctuation, or empty.
[[nodiscard]] std::string find_identifier(const std::map<std::string, std::string>& identifiers,
                                          const std::string& name);

/// Whether a value or a part of a subject looks like a number, a UUID or another generated id.
[[nodiscard]] bool is_identifier(std::string_view token);

[[nodiscard]] std::vector<std::string> split_at(char separator, const std::string& text);

}  // namespace quadrille::observe
