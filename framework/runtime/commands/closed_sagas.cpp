#include "runtime/commands/closed_sagas.hpp"

#include "core/uuid.hpp"
#include "runtime/engine/jobs/job_rows.hpp"

namespace quadrille::runtime {
namespace {

IdempotencyKeys::Name mark_of_saga(const std::string& saga_id) { return {"/closed-saga", name_uuid(saga_id)}; }

bool exists(Transaction& transaction, const IdempotencyKeys::Name& mark) {
  return !transaction.idempotency().find(std::span(&mark, 1)).empty();
}

}  // namespace

IdempotencyKeys::Name closed_mark(const std::string& key) { return {"/closed", name_uuid(key)}; }

bool is_closed(Transaction& transaction, const IdempotencyKeys::Entries& read, const std::string& key,
               const std::string& saga_id) {
  return read.contains(closed_mark(key)) && exists(transaction, mark_of_saga(saga_id));
}

void close_saga(Transaction& transaction, const std::string& key, const std::string& saga_id) {
  for (const auto& mark : {closed_mark(key), mark_of_saga(saga_id)})
    if (!exists(transaction, mark)) transaction.idempotency().put({{mark, {"", 410, ""}}}, delivery_retention);
}

}  // namespace quadrille::runtime
