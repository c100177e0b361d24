#include "campaigns/faults/watch.hpp"

#include <pqxx/pqxx>

#include <chrono>
#include <map>

namespace quadrille::chaos {

Watch::Watch(Scene& scene) : scene_(scene) {
  thread_ = std::jthread([this](const std::stop_token& stopping) {
    std::map<std::string, std::optional<pqxx::connection>> connections;
    while (!stopping.stop_requested()) {
      for (const auto* participant : {"payment", "inventory"}) look(participant, connections[participant]);
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
  });
}

std::vector<std::string> Watch::violations() {
  const std::scoped_lock lock(mutex_);
  return violations_;
}

void Watch::look(const std::string& participant, std::optional<pqxx::connection>& connection) {
  try {
    if (!connection) connection.emplace(scene_.database(participant));
    pqxx::nontransaction work(*connection);
    const auto wrong = work.exec(
        "SELECT q.resource, q.held, h.held FROM quadrille.quantities q LEFT JOIN "
        "(SELECT resource, sum(amount) AS held FROM quadrille.holds GROUP BY 1) h USING (resource) "
        "WHERE q.held <> coalesce(h.held, 0) OR q.held > q.total");
    ++looks_;
    const std::scoped_lock lock(mutex_);
    for (const auto& row : wrong)
      violations_.push_back(std::string(row[0].c_str()) + " had " + row[1].c_str() + " held, but its holds add up to " +
                            (row[2].is_null() ? "nothing" : row[2].c_str()));
  } catch (const pqxx::failure&) {  // its server is down: the next look tells
    connection.reset();
  }
}

}  // namespace quadrille::chaos
