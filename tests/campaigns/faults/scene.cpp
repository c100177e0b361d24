#include "campaigns/faults/scene.hpp"

#include "support/bookkeeper/bookkeeper.hpp"
#include "support/places.hpp"

#include <pqxx/pqxx>

#include <cstdint>
#include <fstream>
#include <utility>

namespace quadrille::chaos {

Scene::Scene(const Options& options) : folder_(options.folder) {
  if (support::SmallDisk::possible()) {
    postgres_disk_.emplace(postgres_folder());
    nats_disk_.emplace(folder_ / "nats");
  }
  dev::System::Options shop{.folder = folder_,
                            .services = services(),
                            .log_tailing = options.log_tailing,
                            .postgres_settings = {{"max_connections", "120"}},  // soon taken
                            .nats_servers = options.nats_servers};
  for (const auto* participant : participants) {
    set_clock(participant, std::chrono::seconds(0));
    shop.nats_through[participant] = (to_nats_[participant] = std::make_unique<support::TcpLink>())->port();
    shop.postgres_through[participant] = (to_postgres_[participant] = std::make_unique<support::TcpLink>())->port();
  }
  system_.emplace(std::move(shop));
  pqxx::connection connection(system_->owner_url("bookkeeper"));
  pqxx::nontransaction(connection).exec(bookkeeper::schema);
  for (const auto* participant : participants) {
    to_nats(participant).lead_to(system_->nats().port());
    to_postgres(participant).lead_to(system_->postgres().port());
  }
}

std::vector<dev::ServiceSpec> Scene::services() const {
  auto specs = shop::shop_services(binaries());
  specs.push_back({"bookkeeper", binaries() / "bookkeeper", {}});
  for (auto& spec : specs)
    spec.environment = {{"QUADRILLE_LOG_LEVEL", "warn"},
                        {"QUADRILLE_LEASE_TIME", "2s"},
                        {"QUADRILLE_START_TIMEOUT", "180s"},  // a standby under load may need long before it answers
                        {"QUADRILLE_SKEWED_CLOCK", clock_file(spec.participant)},
                        {"LD_PRELOAD", binaries() / "libskewed-clock.so"},
                        {"ASAN_OPTIONS", "verify_asan_link_order=0"}};
  // Some orders time out. In a long run the faults never pause, so most would with the short limit.
  specs.front().environment["QUADRILLE_TIMEOUT"] =
      std::getenv("QUADRILLE_CHAOS_MINUTES") == nullptr ? "GiveUp=8s" : "GiveUp=3m";
  return specs;
}

std::filesystem::path Scene::clock_file(const std::string& participant) const {
  return folder_ / ("clock-of-" + participant);
}

void Scene::set_clock(const std::string& participant, std::chrono::seconds ahead) const {
  const std::int64_t nanoseconds = std::chrono::nanoseconds(ahead).count();
  std::fstream file(clock_file(participant), std::ios::in | std::ios::out);
  if (!file) file.open(clock_file(participant), std::ios::out);
  file.write(reinterpret_cast<const char*>(&nanoseconds), sizeof nanoseconds);
}

void Scene::start(const std::string& participant, int instance) {
  const std::scoped_lock lock(starting_);
  system_->start(participant, instance);
}

std::string Scene::database(const std::string& participant) {
  const std::scoped_lock lock(starting_);
  return system_->owner_url(participant);
}

void Scene::fail_over_to(std::unique_ptr<embedded::PostgresServer> other) {
  const std::scoped_lock lock(starting_);
  for (const auto* participant : participants) to_postgres(participant).lead_to(other->port());
  system_->replace_postgres(std::move(other));
}

void Scene::start_all() {
  for (const auto* participant : participants)
    for (int instance = 0; instance < instances; ++instance) system_->start(participant, instance);
  for (const auto* participant : participants)
    for (int instance = 0; instance < instances; ++instance) system_->await_ready(participant, instance);
}

}  // namespace quadrille::chaos
