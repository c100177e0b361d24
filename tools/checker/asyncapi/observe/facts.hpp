#pragma once

#include "checker/asyncapi/observe/sample.hpp"

#include <vector>

namespace quadrille::observe {

/// Stands for the subjects that a stream copies from another account or domain.
inline constexpr const char* unknown_subjects = ">";

struct Durable {
  std::string name;
  std::string service;               ///< from the metadata key `service`; usually empty
  std::vector<std::string> filters;  ///< at least one
};

struct Stream {
  std::string name;
  std::vector<std::string> subjects;         ///< that it takes from publishers
  std::vector<std::string> stored_subjects;  ///< those, and the ones that it copies from other streams
  std::vector<Durable> consumers = {};
  std::vector<Sample> samples = {};
  bool removes_handled = false;  ///< a work queue, or a stream with interest retention
  TimePoint stored_since = {};   ///< older messages may have expired
  TimePoint sampled_since = {};  ///< the sample has all later messages
};

/// What a JetStream server shows of the system that uses it.
struct Facts {
  std::vector<Stream> streams;
  std::vector<std::string> buckets;    ///< key-value and object stores
  std::vector<std::string> ephemeral;  ///< consumers
  std::vector<std::string> unlisted;   ///< streams whose consumers the server did not list
  std::vector<std::string> unsampled;  ///< streams whose messages the server did not hand out
};

}  // namespace quadrille::observe
