#pragma once

#include "contract/model.hpp"

#include <google/protobuf/descriptor.h>

#include <functional>

namespace quadrille::contract {

template <class Described>
Location locate(const Described& described, const google::protobuf::FileDescriptor& file) {
  google::protobuf::SourceLocation source;
  if (!described.GetSourceLocation(&source)) return {std::string(file.name()), 0, 0};
  return {std::string(file.name()), source.start_line + 1, source.start_column + 1};
}

/// The place of the nth value of a repeated option of a file.
[[nodiscard]] Location locate_option(const google::protobuf::FileDescriptor& file, int extension, int nth);

/// Called for each event that a step consumes or emits.
using EventFound = std::function<void(const google::protobuf::Descriptor&)>;

/// Reads one rpc of a choreographed participant.
[[nodiscard]] Step read_step(const google::protobuf::MethodDescriptor& method, const Participant& participant,
                             const EventFound& found, std::vector<Fault>& faults);

}  // namespace quadrille::contract
