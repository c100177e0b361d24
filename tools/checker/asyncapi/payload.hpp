#pragma once

#include "checker/asyncapi/documents.hpp"

namespace quadrille::asyncapi {

struct Payload {
  std::vector<contract::Field> fields;
  std::map<std::string, std::string> descriptions;  ///< of every field, by name
};

/// Reads the top-level fields of JSON Schema and Avro payloads. The flow does not depend on them, so every problem
/// becomes a finding and none throws.
class PayloadReader {
 public:
  explicit PayloadReader(Documents& documents) : documents_(documents) {}
  [[nodiscard]] Payload read(const Value& payload, const std::string& message);

 private:
  void add_fields(const Value& payload, const std::string& message, Payload& to);
  void count(const Value& at);

  Documents& documents_;
};

}  // namespace quadrille::asyncapi
