#pragma once

#include "jetstream/jetstream_broker.hpp"
#include "ports/broker.hpp"
#include "quadrille/v1/registration.pb.h"

#include <optional>
#include <string>
#include <vector>

namespace quadrille::deploy {

/// An external participant cannot renew its entry, so `quadrille deploy` also writes it to this bucket, which keeps it.
inline constexpr const char* external_registry = "quadrille_external";
/// Takes the place of the fingerprint, because the events of such a participant name no contract version.
inline constexpr const char* external_version = "external";

[[nodiscard]] inline bool is_external(const v1::Registration& registration) {
  return registration.fingerprint() == external_version;
}

/// Empty if that bucket does not exist, or if the user's permissions predate it.
[[nodiscard]] std::vector<v1::Registration> read_external_registry(const jetstream::JetStreamSettings& settings);

/// What a message of the registry says. Nothing where it is none, or speaks of another participant or contract than its
/// key: the server lets a participant write its own keys only, and the rest is as true as that. When it was renewed is
/// told by the server's clock, not by the participant.
[[nodiscard]] std::optional<v1::Registration> registration_in(const Delivery& delivery);

/// Which contracts run, by participant and fingerprint; of a participant the one renewed last comes first. Throws
/// quadrille::Error where the server cannot be read or has no registry.
[[nodiscard]] std::vector<v1::Registration> read_registry(const jetstream::JetStreamSettings& settings);

/// One set of files of what runs: of each participant its newest contract, each file as its owner has it. Throws
/// quadrille::Error where two participants say that one file is theirs. An external contract that does not fit the
/// others is left out.
[[nodiscard]] google::protobuf::FileDescriptorSet newest_contracts(const std::vector<v1::Registration>& registrations);

}  // namespace quadrille::deploy
