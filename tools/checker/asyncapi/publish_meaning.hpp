#pragma once

#include "checker/asyncapi/account.hpp"
#include "checker/asyncapi/application.hpp"

#include <optional>

namespace quadrille::asyncapi {

/// Why `publish` and `subscribe` are read as they are in a document of version 2.
struct PublishMeaning {
  enum class Basis : std::uint8_t { specification, option, generator, wording, peers };
  Basis basis = Basis::specification;
  bool publish_sends = false;
  std::string example = {};  ///< of the evidence
};

/// By the root of each document of version 2 that has operations.
using PublishMeanings = std::map<const Node*, PublishMeaning>;

/// The specification takes the client's view, in which a service receives what is under `publish`. Many authors take
/// the service's view. Sets Source::publish_sends to `fixed`, or else by the evidence for each document.
PublishMeanings choose_publish_meanings(Documents& documents, std::vector<Source>& sources, std::optional<bool> fixed);

void explain_publish_meanings(const PublishMeanings& meanings, const std::vector<Source>& sources, Account& account);

}  // namespace quadrille::asyncapi
