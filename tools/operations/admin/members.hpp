#pragma once

#include "jetstream/jetstream_broker.hpp"
#include "ports/broker.hpp"

#include <string>
#include <vector>

namespace quadrille::admin {

/// A participant that has said within the last hour that it runs, or for which the broker still keeps what it has not
/// heard: one that is down for longer is missed as well. `quadrille retire` takes one out.
struct Member {
  std::string participant;
  std::vector<ConsumerSpec> consumers;  ///< name and filter, as the broker has them
  bool is_external = false;             ///< it serves no control API
  std::vector<std::string> declared_consumers{};  ///< `STREAM.NAME`, from the contract of an external participant
};

/// By name. Throws Error where the registry cannot be read.
[[nodiscard]] std::vector<Member> members(const jetstream::JetStreamSettings& settings);

}  // namespace quadrille::admin
