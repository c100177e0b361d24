#include "operations/admin/members.hpp"

#include "support/deployment/durables.hpp"
#include "support/deployment/registry.hpp"

#include <map>

namespace quadrille::admin {

std::vector<Member> members(const jetstream::JetStreamSettings& settings) {
  auto consumers = deploy::durables(jetstream::ServerApi(settings));
  for (const auto& registration : deploy::read_registry(settings)) consumers.try_emplace(registration.participant());
  std::vector<Member> all;
  for (auto& [participant, durables] : consumers) all.push_back({participant, std::move(durables)});
  return all;
}

}  // namespace quadrille::admin
