#include "operations/admin/members.hpp"

#include "operations/deploy/permissions.hpp"
#include "support/deployment/durables.hpp"
#include "support/deployment/registry.hpp"

#include <map>

namespace quadrille::admin {

std::vector<Member> members(const jetstream::JetStreamSettings& settings) {
  std::map<std::string, Member> by_name;
  for (const auto& registration : deploy::read_registry(settings)) {
    const auto [entry, is_newest] = by_name.try_emplace(registration.participant());
    if (!is_newest || !deploy::is_external(registration)) continue;
    entry->second.is_external = true;
    for (const auto& file : registration.contract().file())
      if (const auto& option = file.options().GetExtension(v1::participant); option.name() == entry->first)
        for (const auto& consumer : option.consumer())
          if (deploy::can_be_granted(consumer.stream(), consumer.name()))
            entry->second.declared_consumers.push_back(consumer.stream() + "." + consumer.name());
  }
  for (auto& [name, durables] : deploy::durables(jetstream::ServerApi(settings))) by_name[name].consumers = std::move(durables);
  std::vector<Member> all;
  for (auto& [name, member] : by_name) all.emplace_back(std::move(member)).participant = name;
  return all;
}

}  // namespace quadrille::admin
