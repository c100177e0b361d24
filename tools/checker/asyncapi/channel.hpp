#pragma once

#include "checker/asyncapi/documents.hpp"
#include "checker/asyncapi/route.hpp"

namespace quadrille::asyncapi {

/// A channel as one operation uses it.
struct Channel {
  std::string key;      ///< in the document
  std::string address;  ///< the one to show; empty if it is unknown
  std::vector<Route> routes;
  std::string identity;  ///< equal for channels that reach the same peers

  /// The address, or the key if there is none.
  [[nodiscard]] const std::string& label() const { return address.empty() ? key : address; }
  [[nodiscard]] bool is_in_catalog() const { return routes.front().protocol->by_name; }
  /// Separated by commas; empty if they are unknown.
  [[nodiscard]] std::string protocol_names() const;
  /// For findings: "at orders (kafka)".
  [[nodiscard]] std::string describe() const;
};

/// Combines the address of a channel with its parameters, servers and bindings.
class ChannelReader {
 public:
  ChannelReader(Documents& documents, const Value& root, bool version_2);
  /// `operation` is null for a reply, to which the operation's bindings do not apply.
  [[nodiscard]] Channel read(const Value& channel, const std::string& key, const WithTraits* operation, bool sends);

 private:
  using Protocols = std::set<const Protocol*>;
  struct Shared {
    Protocols protocols;
    std::shared_ptr<const Parameters> parameters;
  };
  const Shared& shared_by_operations(const Value& channel);

  Documents& documents_;
  bool version_2_;
  Value servers_;
  Protocols all_protocols_;
  std::unordered_map<const Node*, Shared> channels_;
};

}  // namespace quadrille::asyncapi
