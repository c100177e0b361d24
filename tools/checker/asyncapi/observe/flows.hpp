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
  std::map<std::string, std::set<std::string>> guessed_effects;  ///< those that have only followed it
  std::set<std::string> consumers;
  std::map<Use, std::string> guesses;  ///< why it is taken to send a message that names no sender
};

struct Flows {
  std::map<std::string, ServiceFlows> services;  ///< by name
  std::string correlation;                       ///< see propose_correlation()

  /// The type of a message, or else its subject with * for ids, as in the uses. `key` is its correlation id.
  [[nodiscard]] std::string name_of(const Sample& sample, const std::string& key) const;
};

/// A sampled message, once its sender and its kind are known.
struct Sighting {
  const Sample* sample = nullptr;
  const Stream* stream = nullptr;
  std::string sender;
  Use use;
};

[[nodiscard]] Flows find_flows(const Facts& facts);

}  // namespace quadrille::observe
