#pragma once

#include "checker/asyncapi/observe/facts.hpp"

#include <map>

namespace quadrille::observe {

/// Whether a part of a subject or a source looks like a number, a UUID or another generated id.
[[nodiscard]] bool is_identifier(std::string_view token);

/// A server knows consumers and messages, but no services. This finds them from sources and consumer names.
class ServiceNames {
 public:
  /// The facts must outlive it.
  explicit ServiceNames(const Facts& facts);

  /// The service that a source names, or "stream NAME" for a message without one.
  [[nodiscard]] std::string sender(const Stream& stream, const Sample& sample) const;
  /// The sender that the consumer is named after, or else the consumer's own name.
  [[nodiscard]] std::string receiver(const Stream& stream, const Durable& consumer) const;

 private:
  const Facts& facts_;
  std::map<std::string, std::string> by_source_;
  std::map<std::string, std::vector<std::string>> words_;  ///< of each sender
};

}  // namespace quadrille::observe
