#include "jetstream/mismatch.hpp"

#include "jetstream/config.hpp"
#include "jetstream/layout_proposal.hpp"
#include "jetstream/limits.hpp"

#include <nlohmann/json.hpp>

namespace quadrille::jetstream {
namespace {

using nlohmann::json;

/// Every wanted field has to be there, because nats-server 2.9 silently drops those that it does not know.
std::optional<Mismatch> compare(const std::string& what, const json& wanted, const json& found, const char* remedy) {
  std::string differences;
  for (const auto& [field, value] : wanted.items()) {
    const auto there = found.value(field, json());
    const bool zero_left_out = there.is_null() && (value == json(0) || value == json(false) || value == json(""));
    if (there == value || zero_left_out || is_lowered_to_limit(field, value, there)) continue;
    differences += (differences.empty() ? "" : "; ") + field + ": wanted " + value.dump() + ", found " + there.dump();
    if (field == "deliver_policy") differences += " (start_from in the contract)";
  }
  if (differences.empty()) return std::nullopt;
  return Mismatch{what + " does not match the contract and the settings: " + differences, remedy};
}

}  // namespace

std::optional<Mismatch> stream_mismatch(json wanted, json found) {
  const auto name = wanted.value("name", "");
  wanted.erase("max_age");  // operators choose it by how long an outage may last
  if (found["duplicate_window"] == forgetting_window.count()) wanted.erase("duplicate_window");
  found["description"] = without_proposal(found.value("description", ""));
  return compare("stream " + name, wanted, found,
                 name.starts_with("KV_")
                     ? "fix it with `nats stream edit`, or delete it: the running instances recreate and refill it"
                     : "fix the settings (such as replicas), or the stream with `nats stream edit`. Do not delete it: "
                       "undelivered messages would be lost");
}

std::optional<Mismatch> consumer_mismatch(const std::string& stream, const ConsumerSpec& consumer, const json& found) {
  auto wanted = accepted_config(consumer, found);
  // A consumer that was restored or rewound has a start of its own.
  if (found.value("deliver_policy", "").starts_with("by_start_")) wanted.erase("deliver_policy");
  return compare("consumer " + consumer.name + " of stream " + stream, wanted, found,
                 "fix it with `nats consumer edit`, or delete it and let it be created again at the next start (a "
                 "deleted consumer loses its position; the inbox drops duplicates)");
}

std::optional<Mismatch> external_mismatch(const std::string& filter,
                                          const std::map<std::string, std::string>& retentions) {
  if (retentions.empty())
    return Mismatch{"no stream stores the external subjects " + filter,
                    "create it, or correct the subject in the contract"};
  const auto& [stream, retention] = *retentions.begin();
  if (retentions.size() > 1)
    return Mismatch{"the external subjects " + filter + " are spread over the streams " + stream + " and " +
                        retentions.rbegin()->first,
                    "give each event its own subject option"};
  if (retention != "workqueue") return std::nullopt;
  return Mismatch{
      "stream " + stream + " is a work queue, so consuming " + filter + " would take messages away from its workers",
      "use limits or interest retention"};
}

std::optional<Mismatch> unfinished_repartitioning(const std::string& description) {
  if (!description.ends_with(layout_changing)) return std::nullopt;
  return Mismatch{"stream EVT is being repartitioned and has " + Layout::from_text(description).text(),
                  "new events may wait in the outboxes; if that was interrupted, repeat `quadrille deploy --partitions "
                  "N --streams N`"};
}

}  // namespace quadrille::jetstream
