#include "operations/recover/removal_lock.hpp"

#include "operations/recover/catch_up.hpp"
#include "postgres/plain_connection.hpp"

namespace quadrille::recover {

RemovalLock::RemovalLock(const Deployment& deployment)
    : connection_(std::make_unique<postgres::PlainConnection>(postgres::PostgresSettings{
          .url = deployment.databases.begin()->second.url, .application_name = "quadrille-removal"})) {
  await_progress([&]() -> std::string {
    const auto locked = connection_->run("SELECT WHERE pg_try_advisory_lock(hashtext('quadrille.removal'))",
                                         "exclude other runs", PGRES_TUPLES_OK);
    if (PQntuples(locked.get()) == 1) return "";
    const std::string running = "another `quadrille erase` or `quadrille archive expire` is running";
    deployment.print_once(running);
    return running + "; wait for its end";
  });
}

RemovalLock::~RemovalLock() = default;

}  // namespace quadrille::recover
