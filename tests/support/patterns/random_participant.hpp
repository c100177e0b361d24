#pragma once

#include "contract/model.hpp"
#include "quadrille/participant.hpp"
#include "quadrille/testing/provider.hpp"

#include <functional>

/// The code for the contracts of random_design.hpp.
namespace patterns {

/// `path` names the run of a step that has led to the message. It differs between any two runs that should both happen.
void identify(google::protobuf::Message& message, const std::string& id, const std::string& path = "");

/// What steps do besides emitting events and holding stock.
struct Effects {
  quadrille::testing::FakeProvider& provider;
  /// Writes one row for the path in the step's transaction.
  std::function<void(quadrille::Step&, const std::string& path)> write;
};

/// A participant that decides at random. It has no state and no guard. The arguments outlive it.
[[nodiscard]] std::unique_ptr<quadrille::Participant> random_participant(
    const google::protobuf::DescriptorPool& pool, const quadrille::contract::Participant& declared,
    google::protobuf::MessageFactory& factory, const Effects* effects = nullptr);

}  // namespace patterns
