#pragma once

#include "contract/model.hpp"

#include <google/protobuf/descriptor.h>

#include <string>
#include <vector>

/// What the generated headers need to know about a participant's steps.
namespace quadrille {

using MessageTypes = std::vector<const google::protobuf::Descriptor*>;

/// The events that the participant's steps emit, each once, and then its deprecated events, which may still be stored.
[[nodiscard]] MessageTypes recorded_events(const contract::Participant& participant,
                                           const google::protobuf::FileDescriptor& file);

struct StepTypes {
  StepTypes(const google::protobuf::ServiceDescriptor& service, const contract::Model& model,
            const contract::Participant& participant, const contract::Step& step);

  const google::protobuf::MethodDescriptor& method;
  std::string function;
  std::string place;  ///< FILE:LINE
  /// The arguments of quadrille::Result: the outcome and its members. Empty if the step returns its one event.
  MessageTypes result;
  const google::protobuf::Descriptor* undone = nullptr;  ///< the event that a compensation can take
  std::string left_empty;                                ///< the C++ list for StepEntry::left_empty
  std::string reason;                                    ///< the option, as a C++ literal; empty if it is not set
};

}  // namespace quadrille
