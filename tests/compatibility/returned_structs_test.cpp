// Programs unpack the structs that the API returns or passes to their callbacks, as in `auto [number, last] =
// step.round()`. A structured binding must name every member, so one more member would break those programs, and it
// breaks this file first. Do not add the member here: offer the new value through a function. Add every new struct of
// this kind here.
#include "quadrille/edge.hpp"
#include "quadrille/rerun.hpp"
#include "quadrille/runtime.hpp"
#include "quadrille/step.hpp"
#include "quadrille/testing/explore.hpp"
#include "quadrille/testing/provider.hpp"

namespace quadrille {
namespace {

[[maybe_unused]] void unpack(const Step::Round& value) { [[maybe_unused]] const auto& [number, last] = value; }

[[maybe_unused]] void unpack(const RecordedCall& value) { [[maybe_unused]] const auto& [key, request, answer] = value; }

[[maybe_unused]] void unpack(const StandingCall& value) { [[maybe_unused]] const auto& [key, request, answer] = value; }

[[maybe_unused]] void unpack(const Runtime::Receipt& value) {
  [[maybe_unused]] const auto& [key, saga_id, replayed] = value;
}

[[maybe_unused]] void unpack(const Runtime::Result& value) { [[maybe_unused]] const auto& [completed, event] = value; }

[[maybe_unused]] void unpack(const rerun::Rerun& value) { [[maybe_unused]] const auto& [saga_id, same, text] = value; }

[[maybe_unused]] void unpack(const Webhook::Request& value) { [[maybe_unused]] const auto& [headers, body] = value; }

[[maybe_unused]] void unpack(const Edge::CommandRoute& value) {
  [[maybe_unused]] const auto& [path, step, make, complaint, webhook] = value;
}

[[maybe_unused]] void unpack(const Edge::ViewRoute& value) { [[maybe_unused]] const auto& [path, show, type] = value; }

[[maybe_unused]] void unpack(const Edge::ListRoute& value) {
  [[maybe_unused]] const auto& [path, statement, query, row] = value;
}

[[maybe_unused]] void unpack(const Webhook& value) { [[maybe_unused]] const auto& [id, data, verify] = value; }

[[maybe_unused]] void unpack(const testing::FakeProvider::Entry& value) {
  [[maybe_unused]] const auto& [key, request, amount, is_charge, reversals, id] = value;
}

[[maybe_unused]] void unpack(const testing::FakeProvider::Limits& value) {
  [[maybe_unused]] const auto& [key_lifetime, max_key_length, repeats_errors, compares_requests, refunds_by_id] = value;
}

[[maybe_unused]] void unpack(const testing::CallExploration& value) {
  [[maybe_unused]] const auto& [runs, violations] = value;
}

[[maybe_unused]] void unpack(const testing::Explored& value) {
  [[maybe_unused]] const auto& [runs, is_complete] = value;
}

}  // namespace
}  // namespace quadrille
