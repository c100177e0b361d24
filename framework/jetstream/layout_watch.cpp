#include "jetstream/layout_watch.hpp"

#include "jetstream/config.hpp"
#include "jetstream/layout_proposal.hpp"

#include <nlohmann/json.hpp>

namespace quadrille::jetstream {

bool LayoutWatch::differs(const Connection& connection, const Topology& topology) try {
  const auto ask = [&](const std::string& subject) {
    return nlohmann::json::parse(connection.request("$JS.API." + subject, "", std::chrono::seconds(2)), nullptr, false);
  };
  const auto stream = ask("STREAM.INFO." + topology.stream);
  if (!stream.contains("config")) return false;
  const auto description = stream.value("/config/description"_json_pointer, "");
  if (replies_ && replied_to_ != description) {
    reply_to_proposal(connection, topology, description);
    replied_to_ = description;
  }
  if (description.ends_with(layout_changing)) return false;
  if (Layout::from_text(description) != topology.layout) return true;
  // `quadrille deploy` may have replaced the participant's lost consumer with one for each partition.
  const auto count = stream.value("/state/consumer_count"_json_pointer, 0);
  for (const auto& consumer : topology.consumers)
    if (count != consumer_count_ && consumer.reads_all_lanes() &&
        ask("CONSUMER.INFO." + topology.stream + "." + consumer.name)
            .value("/config/filter_subject"_json_pointer, "")
            .starts_with("evt.0."))
      return true;
  consumer_count_ = count;
  return false;
} catch (const std::exception&) {
  return false;  // the caller asks again
}

}  // namespace quadrille::jetstream
