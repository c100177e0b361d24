#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace quadrille::asyncapi {

/// The address rules of a protocol. The defaults apply if a document names none, or leaves the rules to its broker.
struct Protocol {
  std::string_view name;
  std::string_view system;              ///< protocols of different systems never meet; empty for any system
  std::string_view separators = "./";   ///< between the segments of an address
  std::string_view wildcards = "*+>#";  ///< as whole segments: * and + are one, > is one or more, # is any number
  std::string_view globs;               ///< special characters that may stand anywhere
  bool brokered = true;                 ///< if not, an application never receives what it sends
  bool by_name = false;                 ///< there are no addresses, and equal names prove a connection, as in a catalog
};

/// The allowed values of those parameters that have an `enum`.
using Parameters = std::map<std::string, std::vector<std::string>>;

/// One address at which an operation sends or receives.
struct Route {
  const Protocol* protocol = nullptr;
  std::string address;        ///< empty if it is unknown
  std::string scope;          ///< AMQP exchange or Pulsar namespace; empty if it is unknown
  bool whole_scope = false;   ///< the address does not matter within the scope, as in a fanout exchange
  bool no_wildcards = false;  ///< as in a direct exchange
  std::shared_ptr<const Parameters> parameters;

  [[nodiscard]] bool is_unknown() const { return address.empty(); }
  /// Equal for routes that reach the same peers.
  [[nodiscard]] std::string identity() const {
    return std::string(protocol->name) + '\0' + address + '\0' + scope + '\0' + (whole_scope ? 'w' : '-') +
           (no_wildcards ? 'n' : '-') + std::to_string(reinterpret_cast<std::uintptr_t>(parameters.get()));
  }
};

}  // namespace quadrille::asyncapi
