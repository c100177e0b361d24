#include "operations/deploy/repartition.hpp"

#include "jetstream/config.hpp"
#include "jetstream/consumer_begin.hpp"
#include "quadrille/error.hpp"

#include <nlohmann/json.hpp>

#include <set>
#include <thread>

namespace quadrille::deploy {
namespace {

using nlohmann::json;

/// A stream pauses by giving up its subjects, and the events wait in the outboxes. Lowering a limit instead is unsafe:
/// each replica would enforce it from a different message on.
json paused_subjects(const std::string& stream) { return json::array({"quadrille.paused." + stream}); }

class Repartition {
 public:
  Repartition(const jetstream::ServerApi& api, const Topology& wanted)
      : api_(api), wanted_(wanted), to_(wanted.layout) {}

  void run(std::chrono::seconds patience, const std::function<void(const std::string&)>& progress) {
    const auto root = config_of(wanted_.stream);
    if (root.is_null()) return;  // a first deployment
    const auto description = root.value("description", "");
    const auto from = Layout::from_text(description);
    if (to_.partitions < from.partitions || to_.streams < from.streams)
      throw Error(Disposition::stop, "the deployment has " + from.text() + "; these numbers can only be raised");
    // The description records the phase: first the old layout and "changing", then the new one and "drained changing".
    const auto drained = std::string(" drained") + jetstream::layout_changing;
    if (from == to_ && !description.ends_with(jetstream::layout_changing)) return;
    if (description.ends_with(drained)) {
      if (from != to_)
        throw Error(Disposition::stop,
                    "the change to " + from.text() + " was interrupted; repeat it with those numbers first");
    } else {
      if (from == to_) return resume(from);
      progress("if NATS uses exported permissions, they must cover " + to_.text() + ", or the participants will exit");
      progress("pausing publishers until all consumers have caught up");
      try {
        check_lanes(from);
        pause(from);
        await_consumers(from, patience);
      } catch (const Error&) {
        resume(from);
        throw;
      }
    }
    progress("changing to " + to_.text());
    update(wanted_.stream, {{"description", to_.text() + drained}});
    if (to_.streams > 1) add_streams(root);
    open(to_);  // first, because nats-server 2.9 checks a new consumer's filter against the subjects
    move_consumers();
    update(wanted_.stream, {{"description", to_.text()}});
  }

 private:
  /// Null if the stream or consumer does not exist. Waits for a cluster to elect leaders.
  json call(const std::string& subject, const json& body = nullptr) const {
    constexpr int max_tries = 20;
    const Message request{"$JS.API." + subject, {}, body.is_null() ? "" : body.dump()};
    for (int tries = 1;; ++tries) {
      const bool last = tries == max_tries || api_.refused(request.subject);
      auto answer = json::parse(
          last ? api_.answer(request) : api_.request(request, std::chrono::seconds(5)).value_or(""), nullptr, false);
      const int code = answer.is_object() && answer.value("missing", json()).empty()
                           ? answer.value("/error/code"_json_pointer, 200)
                           : 503;
      if (code == 200) return answer;
      if (code == 404 && subject.find("CREATE") == std::string::npos) return nullptr;
      if (last || (code != 503 && code != 404))
        throw Error(Disposition::stop,
                    request.subject + " failed: " + answer.dump() + "; fix the cause and repeat the command");
      std::this_thread::sleep_for(std::chrono::milliseconds(500));
    }
  }
  json config_of(const std::string& stream) const { return call("STREAM.INFO." + stream)["config"]; }
  void update(const std::string& stream, const json& changes) const {
    auto config = config_of(stream);
    if (config.is_null())
      throw Error(Disposition::stop,
                  "stream " + stream + " is missing; run `quadrille deploy` without --partitions and --streams first");
    config.merge_patch(changes);
    call("STREAM.UPDATE." + stream, config);
  }

  void pause(const Layout& layout) const {
    update(wanted_.stream, {{"description", layout.text() + jetstream::layout_changing}});
    for (std::uint32_t i = 0; i < layout.streams; ++i)
      update(layout.stream_of(i), {{"subjects", paused_subjects(layout.stream_of(i))}});
  }
  void open(const Layout& layout) const {
    for (std::uint32_t i = 0; i < layout.streams; ++i)
      update(layout.stream_of(i), {{"subjects", layout.subjects_of(i)}});
  }
  void resume(const Layout& layout) const {
    open(layout);
    update(wanted_.stream, {{"description", layout.text()}});
  }

  /// The consumers that follow the framework's naming.
  std::vector<json> consumers_of(const std::string& stream) const {
    std::vector<json> found;
    for (std::size_t offset = 0;;) {
      auto page = call("CONSUMER.LIST." + stream, {{"offset", offset}});
      for (const auto& info : page["consumers"]) {
        if (!info.is_object()) continue;
        const auto name = info.value("name", "");
        if (info["config"].value("filter_subject", "") == lane_filter(partition_of_consumer(name), context_of(name)))
          found.push_back(info);
      }
      offset += page["consumers"].size();
      if (page["consumers"].empty() || offset >= page.value("total", std::size_t{0})) return found;
    }
  }
  static std::string context_of(const std::string& consumer) {
    const auto rest = consumer.substr(consumer.find('-') + 1);
    return rest.substr(0, rest.rfind('-'));
  }

  /// The unread events of a lost consumer would stay behind in the old stream.
  void check_lanes(const Layout& layout) const {
    const auto prefix_of = [](const std::string& name) { return name.substr(0, name.rfind('-')); };
    std::set<std::string> names;
    std::set<std::string> prefixes;
    for (std::uint32_t i = 0; i < layout.streams; ++i)
      for (const auto& info : consumers_of(layout.stream_of(i)))
        prefixes.insert(prefix_of(*names.insert(info.value("name", "")).first));
    for (const auto& consumer : wanted_.consumers)
      if (partition_of_consumer(consumer.name) < layout.partitions && !names.contains(consumer.name) &&
          prefixes.contains(prefix_of(consumer.name)))
        throw Error(Disposition::stop, "consumer " + consumer.name +
                                           " is missing, so nothing was changed; run `quadrille deploy` without "
                                           "--partitions and --streams first");
  }

  void await_consumers(const Layout& layout, std::chrono::seconds patience) const {
    auto progressed_at = std::chrono::steady_clock::now();
    // Two clean rounds, because events that were being stored at the pause may be missing from the first.
    for (std::uint64_t before = 1;; std::this_thread::sleep_for(std::chrono::milliseconds(500))) {
      std::uint64_t open = 0;
      std::string behind;
      for (std::uint32_t i = 0; i < layout.streams; ++i)
        for (const auto& info : consumers_of(layout.stream_of(i))) {
          const auto count = info.value("num_pending", 0ULL) + info.value("num_ack_pending", 0ULL);
          if (count > 0) behind = info.value("name", "");
          open += count;
        }
      if (open == 0 && before == 0) return;
      if (open != before) progressed_at = std::chrono::steady_clock::now();
      before = open;
      if (std::chrono::steady_clock::now() > progressed_at + patience)
        throw Error(Disposition::stop, "consumer " + behind +
                                           " does not catch up, so nothing was changed; run `quadrille status` to find "
                                           "a stopped participant or a hanging step, then repeat the command");
    }
  }

  void add_streams(const json& root) const {
    for (std::uint32_t i = 0; i < to_.streams; ++i) {
      const auto name = to_.stream_of(i);
      if (!config_of(name).is_null()) continue;
      auto config = jetstream::shard_config(wanted_, i);
      config.update(
          {{"subjects", paused_subjects(name)}, {"max_age", root["max_age"]}, {"num_replicas", root["num_replicas"]}});
      call("STREAM.CREATE." + name, config);
    }
    update(wanted_.stream, {{"subjects", nullptr}, {"sources", jetstream::stream_config(wanted_)["sources"]}});
  }

  void move_consumers() const {
    auto all = consumers_of(wanted_.stream);
    for (std::uint32_t i = 0; to_.streams > 1 && i < to_.streams; ++i)
      for (auto& info : consumers_of(to_.stream_of(i))) all.push_back(std::move(info));
    const auto in_place = [this](const json& info) {
      return info["stream_name"] == to_.stream_of_consumer(info["name"]);
    };
    std::map<std::string, json> by_name;
    for (const auto& info : all)
      if (in_place(info) || !by_name.contains(info["name"])) by_name[info["name"]] = info;
    for (const auto& [first, first_info] : by_name)
      for (std::uint32_t partition = 0; first.ends_with("-0") && partition < to_.partitions; ++partition) {
        const auto name = first.substr(0, first.size() - 1) + std::to_string(partition);
        const auto old = by_name.find(name);
        if (old == by_name.end())
          create_like(first_info, name);
        else if (!in_place(old->second))
          create_like(old->second, name);
      }
    for (const auto& info : all)
      if (!in_place(info)) call("CONSUMER.DELETE." + info.value("stream_name", "") + "." + info.value("name", ""));
  }
  /// The new consumer has the model's start time, which its participant has recorded.
  void create_like(const json& model, const std::string& name) const {
    auto config = model["config"];
    if (config["deliver_policy"] != "all")
      config.update(jetstream::begin_at(config.value("opt_start_time", model.value("created", ""))));
    config.merge_patch({{"durable_name", name},
                        {"name", nullptr},
                        {"opt_start_seq", nullptr},
                        {"metadata", nullptr},
                        {"filter_subject", lane_filter(partition_of_consumer(name), context_of(name))}});
    const auto stream = to_.stream_of_consumer(name);
    call("CONSUMER.DURABLE.CREATE." + stream + "." + name, {{"stream_name", stream}, {"config", config}});
  }

  const jetstream::ServerApi& api_;
  const Topology& wanted_;
  const Layout to_;
};

}  // namespace

void repartition(const jetstream::ServerApi& api, const Topology& wanted, std::chrono::seconds patience,
                 const std::function<void(const std::string&)>& progress) {
  Repartition(api, wanted).run(patience, progress);
}

}  // namespace quadrille::deploy
