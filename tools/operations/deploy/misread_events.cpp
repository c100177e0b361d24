#include "operations/deploy/misread_events.hpp"

#include "contract/shapes.hpp"
#include "jetstream/stream_admin.hpp"
#include "quadrille/error.hpp"
#include "support/deployment/registry.hpp"

namespace quadrille::deploy {
namespace {

/// None before the first event, because a contract may change freely until then.
std::vector<v1::Registration> contracts_in_use(const jetstream::JetStreamSettings& settings) try {
  const auto stream = jetstream::StreamAdmin(settings).stream({}, Topology{}.stream);
  return stream && stream->last > 0 ? read_registry(settings) : std::vector<v1::Registration>();
} catch (const Error&) {
  return {};  // there is no registry yet, or this user may not read it
}

}  // namespace

std::string misread_events(const jetstream::JetStreamSettings& settings, const checker::Contracts& contracts) {
  const auto shapes = contract::shapes_of(contracts.reading().model, contracts.pool());
  for (const auto& registration : contracts_in_use(settings)) {
    const checker::Contracts running(registration.contract(), registration.participant());
    for (const auto& [type, members] : contract::shapes_of(running.reading().model, running.pool()))
      for (const auto& member : members)
        if (auto fault = contract::misreading(type, member, shapes); !fault.empty()) return fault;
  }
  return {};
}

}  // namespace quadrille::deploy
