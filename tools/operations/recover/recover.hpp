#pragma once

#include "contract/model.hpp"
#include "jetstream/jetstream_broker.hpp"

#include <ostream>

namespace quadrille::recover {

struct Options {
  jetstream::JetStreamSettings nats;
  std::vector<std::string> database_urls;
  std::vector<std::string> archives;
  std::map<std::string, std::string> programs;  ///< by participant
  std::uint32_t replicas = 1;                   ///< used if no stream is left
  std::uint32_t rate = 0;                       ///< events per second; 0: no limit
  bool apply = false;
  bool accept = false;
  const google::protobuf::DescriptorPool* types = nullptr;  ///< of the contracts
};

/// `quadrille recover`. Returns true if nothing is missing at the end. Throws Error if it cannot compare.
[[nodiscard]] bool run(const contract::Model& model, const Options& options, std::ostream& out);

}  // namespace quadrille::recover
