#pragma once

#include "checker/asyncapi/observe/facts.hpp"

#include <map>
#include <set>

namespace quadrille::observe {

/// The words of a consumer's or a service's name that are neither in `inputs` nor as common as "worker".
[[nodiscard]] std::vector<std::string> own_words(const std::string& name, const std::string& inputs);

/// A server knows consumers and messages, but no services. This finds them from sources and consumer names.
class ServiceNames {
 public:
  /// The facts must outlive it.
  explicit ServiceNames(const Facts& facts);

  /// The service that a source names, or "stream NAME" for a message without one.
  [[nodiscard]] std::string sender(const Stream& stream, const Sample& sample) const;
  /// The sender that the consumer is named after, the name that it shares with other consumers, or else its own.
  [[nodiscard]] std::string receiver(const Stream& stream, const Durable& consumer) const;

 private:
  const Facts& facts_;
  std::map<std::string, std::string> by_source_;
  std::map<std::string, std::vector<std::string>> words_;  ///< of each sender
  std::map<std::string, std::string> shared_names_;        ///< by consumer
};

}  // namespace quadrille::observe
