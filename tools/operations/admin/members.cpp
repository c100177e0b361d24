#include "operations/admin/members.hpp"

#include "operations/deploy/durables.hpp"
#include "operations/deploy/registry.hpp"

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
