#include "checker/subject_pattern.hpp"
#include "contract/external.hpp"
#include "contract/topology.hpp"
#include "core/time_text.hpp"
#include "jetstream/config.hpp"
#include "jetstream/mismatch.hpp"
#include "operations/inspect/inspect.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <set>

namespace quadrille::inspect {
namespace {

using checker::Finding;
using checker::Severity;
using nlohmann::json;
using std::chrono::milliseconds;

milliseconds time_in(const json& config, const char* field) {
  return std::chrono::duration_cast<milliseconds>(std::chrono::nanoseconds(config.value(field, std::int64_t{0})));
}

class Judge {
 public:
  Judge(const BrokerFacts& facts, const checker::Graph& graph) : facts_(facts), graph_(graph) {
    for (const auto& [name, config] : facts.streams) streams_[name] = json::parse(config);
    if (const auto root = streams_.find(Topology{}.stream); root != streams_.end())
      layout_ = Layout::from_text(root->second.value("description", ""));
  }

  void participants() {
    std::set<std::string> asked_for;
    for (const auto& participant : graph_.model().participants) {
      for (const auto& consumer : participant.consumers) asked_for.insert(consumer.stream + "/" + consumer.name);
      const auto topology = contract::topology_of(participant, layout_, std::bind_front(filter_of, std::cref(facts_)));
      for (const auto& consumer : topology.consumers) {
        asked_for.insert(layout_.stream_of_consumer(consumer.name) + "/" + consumer.name);
        if (!participant.external) one_consumer(layout_.stream_of_consumer(consumer.name), consumer, participant);
      }
      for (const auto& consumer : contract::external_consumers(graph_.model(), participant))
        asked_for.insert(external_consumer(consumer, participant) + "/" + consumer.name);
    }
    for (const auto& [stream, consumers] : facts_.consumers)
      for (const auto& [name, config] : consumers)
        if (!asked_for.contains(stream + "/" + name) && json::parse(config).contains("durable_name") &&
            of_our_streams(stream) && !is_of_another_team(name))
          add("QDR194", Severity::warning, {}, stream + "/" + name,
              "consumer " + name + " of stream " + stream + " exists, but no contract declares it",
              "remove it if its participant is gone, or give its contract to the check");
  }

  /// A consumer's name begins with that of its participant.
  [[nodiscard]] bool is_of_another_team(const std::string& consumer) const {
    const auto participant = consumer.substr(0, consumer.find('-'));
    return facts_.registered.contains(participant) && graph_.model().find_participant(participant) == nullptr;
  }

  void stream_configurations() {
    const Topology wanted{.replicas = facts_.replicas, .layout = layout_};
    if (!facts_.exceeded_limit.empty())
      report(jetstream::Mismatch{facts_.exceeded_limit, "then run quadrille deploy CONTRACTS"}, {}, "limits");
    std::vector<json> configs{jetstream::bucket_config(wanted), jetstream::stream_config(wanted)};
    for (std::uint32_t i = 0; layout_.streams > 1 && i < layout_.streams; ++i)
      configs.push_back(jetstream::shard_config(wanted, i));
    for (const auto& config : configs) {
      const auto found = streams_.find(config.value("name", ""));
      if (found == streams_.end()) continue;
      const auto unfinished = jetstream::unfinished_repartitioning(found->second.value("description", ""));
      report(unfinished ? unfinished : jetstream::stream_mismatch(config, found->second), {}, found->first);
    }
  }

  void framework_stream(const std::vector<checker::SagaView>& sagas) {
    const Topology wanted;
    const bool used =
        std::ranges::any_of(graph_.all_events(), [&](auto node) { return graph_.event(node).subject.empty(); });
    if (!used) return;
    const auto found = streams_.find(wanted.stream);
    if (found == streams_.end()) {
      add("QDR193", Severity::error, {}, wanted.stream, "stream " + wanted.stream + " is missing",
          "create it: quadrille deploy CONTRACTS");
      return;
    }
    stream_times(wanted.stream, found->second, sagas);
    for (std::uint32_t i = 0; layout_.streams > 1 && i < layout_.streams; ++i) {
      const auto name = layout_.stream_of(i);
      if (streams_.contains(name))
        stream_times(name, streams_[name], sagas);
      else
        add("QDR193", Severity::error, {}, name, "stream " + name + " is missing", "run quadrille deploy CONTRACTS");
    }
    for (const auto node : graph_.all_events())
      if (layout_.streams == 1 || !graph_.event(node).subject.empty()) kept_once(graph_.event(node));
  }

  std::vector<Finding> findings;

 private:
  void add(const char* code, Severity severity, const contract::Location& location, const std::string& about,
           std::string message, std::string hint) {
    findings.push_back({code,
                        severity,
                        location.file.empty() ? contract::Location{"server", 0, 0} : location,
                        std::move(message),
                        std::move(hint),
                        {},
                        {about},
                        ""});
  }

  void report(const std::optional<jetstream::Mismatch>& mismatch, const contract::Location& location,
              const std::string& about) {
    if (mismatch) add("QDR193", Severity::error, location, about, mismatch->problem, mismatch->remedy);
  }

  /// Returns the stream that it belongs on.
  std::string external_consumer(const ConsumerSpec& wanted, const contract::Participant& participant) {
    std::map<std::string, std::string> retentions;
    for (const auto& [name, config] : streams_)
      for (const auto& subject : config.value("subjects", std::vector<std::string>{}))
        if (checker::overlap(subject, wanted.filter)) retentions[name] = config.value("retention", "");
    report(jetstream::external_mismatch(wanted.filter, retentions), participant.location, wanted.name);
    if (retentions.size() != 1) return "";
    one_consumer(retentions.begin()->first, wanted, participant);
    return retentions.begin()->first;
  }

  [[nodiscard]] bool of_our_streams(const std::string& stream) const {
    return stream == Topology{}.stream || (layout_.streams > 1 && stream.starts_with(Topology{}.stream + "_")) ||
           std::ranges::find(graph_.model().streams, stream, &contract::BrokerStream::name) !=
               graph_.model().streams.end();
  }

  void stream_times(const std::string& name, const json& config, const std::vector<checker::SagaView>& sagas) {
    constexpr std::chrono::seconds relay_retries_within{60};
    const auto window = time_in(config, "duplicate_window");
    if (window < relay_retries_within)
      add("QDR190", Severity::warning, {}, name,
          "stream " + name + " detects duplicates for " + duration_text(window) + " only",
          "set duplicate_window to two minutes or more");
    // Participants on the framework ask each other for events that have expired.
    if (std::ranges::none_of(graph_.model().participants, &contract::Participant::external)) return;
    const auto age = time_in(config, "max_age");
    for (const auto& saga : sagas)
      if (age.count() > 0 && saga.declared != nullptr && saga.declared->deadline > age)
        add("QDR191", Severity::error, saga.declared->location, name + "/" + saga.name,
            "stream " + name + " retains events for " + duration_text(age) + ", but saga " + saga.name + " may take " +
                duration_text(saga.declared->deadline),
            "raise max_age of the stream");
  }

  void kept_once(const contract::EventType& event) {
    std::vector<std::string> keepers;
    for (const auto& [name, config] : streams_)
      for (const auto& subject : config.value("subjects", std::vector<std::string>{}))
        if (checker::covers(subject, event.subject_pattern())) {
          keepers.push_back(name);
          break;
        }
    if (keepers.size() == 1) return;
    add("QDR106", Severity::error, event.location, event.name,
        event.name + " on " + event.subject_pattern() + " is stored by " +
            (keepers.empty() ? "no stream of the server" : keepers[0] + " and by " + keepers[1]),
        "let exactly one stream keep it");
  }

  void one_consumer(const std::string& stream, const ConsumerSpec& wanted, const contract::Participant& participant) {
    const auto consumers = facts_.consumers.find(stream);
    if (consumers == facts_.consumers.end()) return;  // told of the stream
    const auto found = consumers->second.find(wanted.name);
    if (found == consumers->second.end()) {
      add("QDR193", Severity::error, participant.location, stream + "/" + wanted.name,
          "consumer " + wanted.name + " of stream " + stream + " is missing: " + participant.name +
              " receives nothing through it",
          "create it: quadrille deploy CONTRACTS");
      return;
    }
    const auto config = json::parse(found->second);
    if (config.value("max_deliver", std::int64_t{-1}) > 0)
      add("QDR192", Severity::error, participant.location, stream + "/" + wanted.name,
          "consumer " + wanted.name + " gives up after " +
              std::to_string(config.value("max_deliver", std::int64_t{0})) + " deliveries",
          "set max_deliver to -1: the participant parks what cannot be handled");
    else
      report(jetstream::consumer_mismatch(stream, wanted, config), participant.location, stream + "/" + wanted.name);
  }

  const BrokerFacts& facts_;
  const checker::Graph& graph_;
  std::map<std::string, json> streams_;
  Layout layout_;
};

}  // namespace

std::vector<Finding> judge_broker(const BrokerFacts& facts, const checker::Graph& graph,
                                  const std::vector<checker::SagaView>& sagas) {
  Judge judge(facts, graph);
  judge.stream_configurations();
  judge.framework_stream(sagas);
  judge.participants();
  return std::move(judge.findings);
}

}  // namespace quadrille::inspect
