#pragma once

#include "checker/asyncapi/observe/facts.hpp"

#include <map>
#include <set>
#include <tuple>

namespace quadrille::observe {

/// A kind of message, and the subjects on which a service sends or receives it.
struct Use {
  std::string name;  ///< its type, or else the sender's subject
  std::string address;

  bool operator<(const Use& other) const { return std::tie(name, address) < std::tie(other.name, other.address); }
};

struct ServiceFlows {
  std::set<Use> sends;
  std::set<Use> receives;
  std::map<std::string, std::set<std::string>> effects;  ///< the names of the messages that a received one has caused
  std::set<std::string> consumers;
};

/// By the name of the service.
[[nodiscard]] std::map<std::string, ServiceFlows> find_flows(const Facts& facts);

}  // namespace quadrille::observe
