#include "runtime/work/side_rows.hpp"

#include "runtime/exports/exports.hpp"

namespace quadrille::runtime {

void SideRows::add(const SideRows& later) {
  timers.add(later.timers);
  ended_sagas.insert(ended_sagas.end(), later.ended_sagas.begin(), later.ended_sagas.end());
  ended_holders.insert(ended_holders.end(), later.ended_holders.begin(), later.ended_holders.end());
  for (const auto& [name, call] : later.calls) calls[name] = call;
  retries.insert(retries.end(), later.retries.begin(), later.retries.end());
  exports.insert(exports.end(), later.exports.begin(), later.exports.end());
}

void SideRows::write(const Part& part, Transaction& transaction, TimePoint now) const {
  constexpr std::chrono::minutes for_late_compensations{1};
  timers.write(transaction.deadlines());
  std::vector<CallRecord> records;
  records.reserve(calls.size());
  for (const auto& [name, call] : calls) records.push_back(call);
  if (!records.empty()) transaction.calls().put(records);
  if (!ended_sagas.empty()) transaction.calls().shorten(ended_sagas, now + call_retention);
  if (!ended_holders.empty()) transaction.quantities().shorten(ended_holders, now + for_late_compensations);
  if (!retries.empty()) transaction.pending().add_waiting(timer_queue, retries);
  if (!exports.empty()) transaction.pending().put_waiting(export_queue(part.name()), exports);
}

}  // namespace quadrille::runtime
