#include "operations/recover/deployment.hpp"

#include "contract/origin.hpp"
#include "contract/topology.hpp"
#include "core/envelope.hpp"
#include "core/redact.hpp"
#include "jetstream/stream_follower.hpp"
#include "postgres/postgres_store.hpp"
#include "replay/traffic/sources.hpp"
#include "runtime/inbox/beginning.hpp"
#include "support/terminal/progress.hpp"
#include "support/terminal/table.hpp"

#include <thread>

namespace quadrille::recover {
namespace {

Database open_database(const contract::Model& model, const std::string& url) {
  auto store = postgres::connect({.url = url,
                                  .application_name = "quadrille-recover",
                                  .connections = 1,
                                  .connect_timeout = std::chrono::seconds(5)});
  const auto name = query_text(*store, "SELECT participant FROM quadrille.identity");
  const auto* participant = model.find_participant(name);
  if (participant == nullptr)
    throw Error(Disposition::stop,
                "--database-url " + without_password(url) +
                    (name.empty() ? " has no owner yet: run `quadrille migrate --participant NAME` on it"
                                  : " belongs to " + name + ": add that participant's contract"));
  return {*participant, url, std::move(store)};
}

}  // namespace

Deployment::Deployment(const contract::Model& contracts, const Options& given, std::ostream& output)
    : model(contracts), options(given), out(output), admin(given.nats), broker(jetstream::connect(given.nats)) {
  auto& layout = topology.layout;
  if (!options.database_urls.empty()) layout = initial_layout;
  for (const auto& url : options.database_urls) {
    auto database = open_database(model, url);
    const auto known = Layout::from_text(
        query_text(*database.store, "SELECT layout FROM quadrille.checkpoints ORDER BY taken_at DESC LIMIT 1"));
    layout = {std::max(layout.partitions, known.partitions), std::max(layout.streams, known.streams)};
    const auto& name = database.participant.name;
    if (!databases.emplace(name, std::move(database)).second)
      throw Error(Disposition::stop, "two databases belong to " + name + ": pass only the one that it will run on");
  }
  for (const auto& [name, program] : options.programs)
    if (!databases.contains(name))
      throw Error(Disposition::stop, "--program " + name + " needs that participant's --database-url");
  if (admin.stream(topology, topology.stream)) layout = broker->layout();
  topology.replicas = options.replicas;
  auto survivors = streams();
  survivors.push_back("KV_" + topology.registry);
  for (const auto& name : survivors)
    if (const auto stream = admin.stream(topology, name)) topology.replicas = stream->replicas;
  topology.begin_with_young_stream = true;
  for (const auto& participant : model.participants) {
    // A participant without a database may be in another language.
    auto own = contract::topology_of(participant, layout, std::bind_front(&Broker::filter_of, broker.get()),
                                     databases.contains(participant.name) ? layout : Layout{});
    if (const auto database = databases.find(participant.name); database != databases.end())
      runtime::begin_where_it_did(*database->second.store, own);
    topology.consumers.insert(topology.consumers.end(), own.consumers.begin(), own.consumers.end());
  }
}

Texts Deployment::streams() const {
  Texts names;
  for (std::uint32_t shard = 0; shard < topology.layout.streams; ++shard)
    names.push_back(topology.layout.stream_of(shard));
  if (names.size() > 1) names.push_back(topology.stream);
  return names;
}

void Deployment::read_stream(const std::string& name,
                             const std::function<void(std::span<const Delivery>)>& take) const {
  const auto stream = admin.stream(topology, name);
  if (!stream || stream->messages == 0) return;
  terminal::Progress progress("messages of " + name, stream->messages);
  jetstream::StreamFollower follower(options.nats, name, ">");
  std::uint64_t count = 0;
  follower.receive_all({stream->first, stream->last}, [&](std::span<const Delivery> batch) {
    take(batch);
    pace(batch.size());
    progress.at(count += batch.size());
  });
}

void Deployment::read_events(const std::string& name, const std::function<void(const Delivery&, Event&)>& take) const {
  read_stream(name, [&](std::span<const Delivery> batch) {
    for (const auto& delivery : batch) {
      Event event;
      try {
        event = to_event(delivery.message);
      } catch (const Error&) {
        continue;
      }
      take(delivery, event);
    }
  });
}

void Deployment::read_copies(const std::function<void(const Event&)>& take) const {
  const auto take_valid = [&](const Event& event) {
    if (!contract::wrong_origin(model, event)) take(event);
  };
  for (const auto& archive : options.archives) traffic::read({.archive = archive}, take_valid);
  for (const auto& name : streams()) read_events(name, [&](const Delivery&, const Event& event) { take_valid(event); });
}

void Deployment::pace(std::uint64_t events) const { throttle_.pace(events); }

void Deployment::print(const std::string& line) const { out << terminal::printable(line) << std::endl; }

void Deployment::print_once(const std::string& line) const {
  if (printed_.insert(line).second) print(line);
}

}  // namespace quadrille::recover
