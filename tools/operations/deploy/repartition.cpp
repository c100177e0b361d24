#include "operations/deploy/repartition.hpp"

#include "jetstream/config.hpp"
#include "jetstream/consumer_begin.hpp"
#include "jetstream/layout_proposal.hpp"
#include "jetstream/limits.hpp"
#include "operations/deploy/stream_requests.hpp"
#include "operations/deploy/worker_process.hpp"
#include "quadrille/error.hpp"

#include <nlohmann/json.hpp>

#include <mutex>
#include <set>
#include <thread>

namespace quadrille::deploy {
namespace {

using nlohmann::json;

/// A stream pauses by giving up its subjects, and the events wait in the outboxes. Lowering a limit instead is unsafe:
/// each replica would enforce it from a different message on.
json paused_subjects(const std::string& stream) { return json::array({"quadrille.paused." + stream}); }

void wait_unless_interrupted() {
  std::this_thread::sleep_for(std::chrono::milliseconds(500));
  if (command_was_interrupted()) throw Error(Disposition::stop, "interrupted, so nothing was changed");
}

class Repartition : StreamRequests {
 public:
  Repartition(const jetstream::ServerApi& api, Broker& broker, const Topology& wanted, std::chrono::seconds patience,
              const std::function<void(const std::string&)>& progress)
      : StreamRequests(api, wanted.layout.streams),
        broker_(broker),
        wanted_(wanted),
        to_(wanted.layout),
        patience_(patience),
        progress_(progress) {}

  void run() {
    if (config_of(wanted_.stream).is_null()) return;  // a first deployment
    const auto turn = await_turn();
    std::set<std::string> running;
    for (const auto& name : consumers_being_read()) running.insert(name.substr(0, name.rfind('-') + 1));
    change();
    await_readers(running);
  }

 private:
  void change() {
    if (to_ != initial_layout) divide_single_partition();
    const auto root = config_of(wanted_.stream);
    auto description = root.value("description", "");
    const auto from = Layout::from_text(description);
    if (to_.partitions < from.partitions || to_.streams < from.streams)
      throw Error(Disposition::stop, "the deployment has " + from.text() + "; these numbers can only be raised");
    // The description records the phase: first the old layout and "changing", then the new one and "drained changing".
    const auto drained = std::string(" drained") + jetstream::layout_changing;
    if (!description.ends_with(drained)) {
      if (description.ends_with(jetstream::layout_changing)) resume(from, description = from.text());
      if (from == to_) return;
      prepare(root, from, jetstream::without_proposal(description));
    } else if (from != to_) {
      throw Error(Disposition::stop,
                  "the change to " + from.text() + " was interrupted; repeat it with those numbers first");
    }
    progress_("changing to " + to_.text());
    if (to_.streams > 1) {
      update(wanted_.stream, {{"description", to_.text() + drained}});
      add_streams(root);
      update(wanted_.stream, {{"subjects", nullptr}, {"sources", jetstream::stream_config(wanted_)["sources"]}});
    }
    open(to_);  // first, because nats-server 2.9 checks a new consumer's filter against the subjects
    const auto moves = plan_moves();
    for (const auto& [name, model] : moves.to_create) create_like(model, name);
    for (const auto& consumer : moves.to_delete) call("CONSUMER.DELETE." + consumer);
    update(wanted_.stream, {{"description", to_.text()}});
  }

  [[nodiscard]] std::set<std::string> consumers_being_read() const {
    const auto layout = Layout::from_text(config_of(wanted_.stream).value("description", ""));
    std::set<std::string> names;
    for (std::uint32_t i = 0; i < layout.streams; ++i)
      for (const auto& info : consumers_of(layout.stream_of(i)))
        if (info.value("num_waiting", 0) + info.value("num_ack_pending", 0) > 0) names.insert(info.value("name", ""));
    return names;
  }

  /// Waits until every partition is read of the consumers whose names begin with these prefixes.
  void await_readers(const std::set<std::string>& prefixes) const {
    std::set<std::string> unread;
    for (const auto& prefix : prefixes)
      for (std::uint32_t i = 0; i < to_.partitions; ++i) unread.insert(prefix + std::to_string(i));
    for (const auto deadline = std::chrono::steady_clock::now() + patience_; !command_was_interrupted();) {
      for (const auto& name : consumers_being_read()) unread.erase(name);
      if (unread.empty()) return;
      if (std::chrono::steady_clock::now() >= deadline)
        return progress_("the change is complete, but no instance reads " + *unread.begin() +
                         " yet; run `quadrille status`");
      std::this_thread::sleep_for(std::chrono::milliseconds(500));
    }
  }

  /// The worker of a killed command may still run. It responds on this subject until it ends.
  [[nodiscard]] std::unique_ptr<Serving> await_turn() const {
    const std::string subject = "quadrille.repartitioning";
    for (bool first = true; api_.request({subject, {}, ""}, std::chrono::seconds(5)); wait_unless_interrupted())
      if (std::exchange(first, false)) progress_("waiting for another change of the layout to end");
    return broker_.serve(subject, "", [](const std::string&) { return "running"; });
  }

  /// Raises one partition to 16. Subjects do not change, so publishers go on. Every intermediate state delivers each
  /// event at least once, and a repeated command continues from it.
  void divide_single_partition() const {
    const auto& stream = wanted_.stream;
    std::vector<json> undivided;
    std::set<std::string> existing;
    for (const auto& info : consumers_of(stream)) {
      existing.insert(info.value("name", ""));
      if (info["config"].value("filter_subject", "").starts_with("evt.*")) undivided.push_back(info);
    }
    const bool is_single = Layout::from_text(config_of(stream).value("description", "")) == initial_layout;
    if ((!is_single && undivided.empty()) || config_of(stream).contains("sources")) return;
    if (to_.streams == 1) try_consumers();
    progress_("dividing the single partition into 16");
    const auto put = [&](const json& config) {
      const auto name = stream + "." + config.value("durable_name", "");
      try {
        call("CONSUMER.DURABLE.CREATE." + name, {{"stream_name", stream}, {"config", config}});
      } catch (const Error&) {
        // A starting instance may have created it first, from its original start.
        if (call("CONSUMER.INFO." + name)["config"]["filter_subject"] != config["filter_subject"]) throw;
      }
    };
    for (const auto& info : undivided)
      for (std::uint32_t lane = 1; lane < lane_count; ++lane) {
        const auto config = jetstream::divided_config(info, lane);
        if (!existing.contains(config.value("durable_name", ""))) put(config);
      }
    if (is_single) update(stream, {{"description", Layout{}.text()}});
    for (const auto& info : undivided) try {
        put(jetstream::narrowed_config(info, 0));
      } catch (const Error& error) {
        // Early nats-server 2.9 refuses every update of a consumer that has a start time.
        if (std::string_view(error.what()).find("can not be updated") == std::string_view::npos) throw;
        call("CONSUMER.DELETE." + stream + "." + info.value("name", ""));
        put(jetstream::divided_config(info, 0));
      }
    if (to_ == Layout{}) return;
    progress_("the deployment now has 16 partitions; the change to " + to_.text() + " follows, and may be refused");
    // Instances do not follow once the next change has begun, so they first have to read the new consumers.
    // A participant that is just starting looks like a stopped one, so this waits for both.
    const auto deadline = std::chrono::steady_clock::now() + patience_;
    for (const auto& info : undivided) {
      const auto subject =
          "CONSUMER.INFO." + stream + "." + jetstream::divided_config(info, 1).value("durable_name", "");
      while (call(subject)["num_waiting"] < 1 && std::chrono::steady_clock::now() < deadline) wait_unless_interrupted();
    }
  }

  /// Does everything that can be undone, and undoes it after a failure.
  void prepare(const json& root, const Layout& from, const std::string& description) {
    check_lanes(from);
    for (std::uint32_t i = 0; i < from.streams; ++i) check_own_permissions(from.stream_of(i));
    try {
      progress_("checking limits and permissions for " + to_.text());
      add_streams(root);
      try_consumers();
      check_participants(from, description);
      progress_("waiting for the consumers to catch up");
      await_consumers(from, false);
      if (to_.streams == 1) return;  // it keeps its subjects and consumers, so no event can stay behind
      progress_("pausing publishers until the last events are handled");
      pause(from);
      await_consumers(from, true);
    } catch (const std::exception&) {
      resume(from, description);
      for (const auto& stream : added_streams_) call("STREAM.DELETE." + stream);
      throw;
    }
  }

  void check_own_permissions(const std::string& stream) const {
    update(stream, json::object());
    call("CONSUMER.DELETE." + stream + "." + trial_name(0));
  }
  static std::string trial_name(std::size_t number) { return "quadrille_trial_" + std::to_string(number); }

  /// A server does not announce its own limit, so this creates and deletes as many consumers as the change adds.
  void try_consumers() const {
    constexpr std::size_t for_readers = 4;  // such as the tracker
    std::set<std::string> names;
    for (const auto& entry : plan_moves().to_create) names.insert(entry.first);
    for (const auto& consumer : wanted_.consumers) names.insert(consumer.name);
    for (std::uint32_t i = 0; i < to_.streams; ++i) {
      const auto stream = to_.stream_of(i);
      check_own_permissions(stream);
      for (const auto& info : consumers_of(stream))
        if (to_.stream_of_consumer(info["name"]) == stream) names.erase(info.value("name", ""));
      std::size_t needed = to_.streams == 1 ? for_readers : 0;
      for (const auto& name : names) needed += to_.stream_of_consumer(name) == stream ? 1 : 0;
      try_consumers(stream, needed);
    }
  }
  void try_consumers(const std::string& stream, std::size_t needed) const {
    json config{{"ack_policy", "explicit"},
                {"deliver_policy", "new"},
                {"mem_storage", true},
                {"num_replicas", 1},
                {"inactive_threshold", std::chrono::nanoseconds(std::chrono::minutes(5)).count()}};
    std::size_t created = 0;
    std::string refusal;
    try {
      for (; created < needed; ++created) {
        config["durable_name"] = trial_name(created);
        call("CONSUMER.DURABLE.CREATE." + stream + "." + trial_name(created),
             {{"stream_name", stream}, {"config", config}});
      }
    } catch (const Error& error) {
      refusal = error.what();
    }
    for (std::size_t i = 0; i < created; ++i) call("CONSUMER.DELETE." + stream + "." + trial_name(i));
    if (created < needed)
      throw Error(Disposition::stop, "stream " + stream + " needs " + std::to_string(needed) +
                                         " more consumers and accepts " + std::to_string(created) +
                                         ", so nothing was changed: " + refusal);
  }

  /// Waits until each participant that is pulling messages has tested its permissions for the new layout.
  void check_participants(const Layout& from, const std::string& description) const {
    std::mutex mutex;
    std::set<std::string> replies;
    const auto listening = broker_.serve(jetstream::proposal_reply_subject("*"), "", [&](const std::string& reply) {
      const std::scoped_lock lock(mutex);
      replies.insert(reply);
      return "received";
    });
    update(wanted_.stream, {{"description", jetstream::with_proposal(description, to_)}});
    const auto deadline = std::chrono::steady_clock::now() + patience_;
    std::map<std::string, bool> silent;  // true if it is running
    do {
      wait_unless_interrupted();
      silent.clear();
      for (const auto& info : consumers_of(from.stream_of(0))) {
        const auto name = info.value("name", "");
        silent[name.substr(0, name.find('-'))] |= info.value("num_waiting", 0) > 0;
      }
      const std::scoped_lock lock(mutex);
      for (const auto& reply : replies) {
        if (const auto space = reply.find(' '); space != std::string::npos)
          throw Error(Disposition::stop,
                      reply.substr(0, space) + " may not publish to" + reply.substr(space) +
                          ", so nothing was changed; load the output of `quadrille export --format nats-permissions` "
                          "with the new --partitions and --streams into the servers first");
        silent.erase(reply);
      }
    } while (std::ranges::any_of(silent, [](const auto& one) { return one.second; }) &&
             std::chrono::steady_clock::now() < deadline);
    update(wanted_.stream, {{"description", description}});
    for (const auto& entry : silent)
      progress_(entry.first + " is stopped or did not reply; if NATS uses exported permissions, they must cover " +
                to_.text());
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
  void resume(const Layout& layout, const std::string& description) const {
    open(layout);
    update(wanted_.stream, {{"description", description}});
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

  /// Waits until the consumers have handled the messages that the streams have now.
  void await_consumers(const Layout& layout, bool is_paused) const {
    std::vector<std::uint64_t> last(layout.streams, UINT64_MAX);
    for (std::uint32_t i = 0; !is_paused && i < layout.streams; ++i)
      last[i] = call("STREAM.INFO." + layout.stream_of(i))["state"]["last_seq"];
    auto progressed_at = std::chrono::steady_clock::now();
    // Two clean rounds, because events that were being stored at the pause may be missing from the first.
    for (std::optional<std::map<std::string, std::uint64_t>> before;; wait_unless_interrupted()) {
      std::map<std::string, std::uint64_t> behind;
      for (std::uint32_t i = 0; i < layout.streams; ++i)
        for (const auto& info : consumers_of(layout.stream_of(i)))
          if (const auto handled = info.value("/ack_floor/stream_seq"_json_pointer, 0ULL);
              handled < last[i] && info.value("num_pending", 0ULL) + info.value("num_ack_pending", 0ULL) > 0)
            behind[info.value("name", "")] = handled;
      if (std::exchange(before, behind) != behind)
        progressed_at = std::chrono::steady_clock::now();
      else if (behind.empty())
        return;
      else if (std::chrono::steady_clock::now() > progressed_at + patience_)
        throw Error(Disposition::stop, "consumer " + behind.begin()->first +
                                           " does not catch up, so nothing was changed; run `quadrille status` to find "
                                           "a stopped participant or a hanging step, then repeat the command");
    }
  }

  void add_streams(const json& root) {
    for (std::uint32_t i = 0; i < to_.streams; ++i) {
      const auto name = to_.stream_of(i);
      if (!config_of(name).is_null()) continue;
      auto config = jetstream::shard_config(wanted_, i);
      config.update(
          {{"subjects", paused_subjects(name)}, {"max_age", root["max_age"]}, {"num_replicas", root["num_replicas"]}});
      call("STREAM.CREATE." + name, config);
      added_streams_.push_back(name);
    }
  }

  struct Moves {
    std::map<std::string, json> to_create;  ///< by name, the consumer that each is modelled on
    std::vector<std::string> to_delete;     ///< STREAM.NAME
  };
  [[nodiscard]] Moves plan_moves() const {
    Moves moves;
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
          moves.to_create[name] = first_info;
        else if (!in_place(old->second))
          moves.to_create[name] = old->second;
      }
    for (const auto& info : all)
      if (!in_place(info)) moves.to_delete.push_back(info.value("stream_name", "") + "." + info.value("name", ""));
    return moves;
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

  Broker& broker_;
  const Topology& wanted_;
  const Layout to_;
  const std::chrono::seconds patience_;
  const std::function<void(const std::string&)>& progress_;
  std::vector<std::string> added_streams_;
};

}  // namespace

void require_room(const jetstream::ServerApi& api, const Topology& wanted) {
  if (const auto limit = jetstream::exceeded_limit(api, wanted); !limit.empty()) throw Error(Disposition::stop, limit);
}

void repartition(const jetstream::ServerApi& api, Broker& broker, const Topology& wanted, std::chrono::seconds patience,
                 const std::function<void(const std::string&)>& progress) {
  Repartition(api, broker, wanted, patience, progress).run();
}

}  // namespace quadrille::deploy
