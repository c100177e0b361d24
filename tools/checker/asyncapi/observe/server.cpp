#include "checker/asyncapi/observe/server.hpp"

#include "core/base64.hpp"
#include "core/time_text.hpp"
#include "jetstream/header_block.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <set>

namespace quadrille::observe {
namespace {

using nlohmann::json;

constexpr std::chrono::seconds request_timeout{5};
constexpr std::size_t max_requests = 2000;
constexpr std::size_t max_requests_per_stream = 200;
constexpr std::size_t max_sample_bytes = 64U << 20U;

/// Not an object if the server is silent or the subject is refused.
json ask(const jetstream::ServerApi& api, const std::string& subject, const json& body) {
  return json::parse(api.request({"$JS.API." + subject, {}, body.dump()}, request_timeout).value_or(""), nullptr,
                     false);
}

template <class Value>
Value field(const json& object, const char* name) {
  return object.contains(name) && !object[name].is_null() ? object[name].get<Value>() : Value();
}

/// The entries of all pages. Empty if a page is not answered. An entry that is offline has only its name, and the
/// member `missing`.
std::optional<std::vector<json>> list_all(const jetstream::ServerApi& api, const std::string& subject,
                                          const char* key) {
  std::vector<json> all;
  for (std::size_t offset = 0;;) {
    const auto page = ask(api, subject, {{"offset", offset}});
    if (!page.is_object() || page.contains("error")) return std::nullopt;
    const auto entries = field<std::vector<json>>(page, key);
    std::ranges::copy_if(entries, std::back_inserter(all), [](const json& one) { return one.contains("config"); });
    for (const auto& name : field<std::vector<std::string>>(page, "missing"))
      all.push_back({{"config", {{"name", name}}}, {"missing", true}});
    offset += entries.size();
    if (entries.empty() || offset >= field<std::size_t>(page, "total")) return all;
  }
}

void add_consumers(const jetstream::ServerApi& api, Stream& stream, Facts& facts) {
  const auto listed = list_all(api, "CONSUMER.LIST." + stream.name, "consumers");
  if (!listed || std::ranges::any_of(*listed, [](const json& info) { return info.contains("missing"); })) {
    facts.unlisted.push_back(stream.name);
    return;
  }
  for (const auto& info : *listed) {
    const auto& config = info["config"];
    Durable consumer{field<std::string>(config, "durable_name"),
                     field<std::string>(field<json>(config, "metadata"), "service"),
                     field<std::vector<std::string>>(config, "filter_subjects")};
    if (const auto filter = field<std::string>(config, "filter_subject"); consumer.filters.empty())
      consumer.filters = {filter.empty() ? ">" : filter};
    if (consumer.name.empty())
      facts.ephemeral.push_back(field<std::string>(info, "name"));
    else
      stream.consumers.push_back(std::move(consumer));
  }
  std::ranges::sort(stream.consumers, {}, &Durable::name);
}

/// Gets single messages of one stream, within its share of the limits.
class Sampler {
 public:
  Sampler(const jetstream::ServerApi& api, Stream& stream, std::size_t streams)
      : api_(api),
        stream_(stream),
        requests_left_(std::clamp<std::size_t>(max_requests / streams, 1, max_requests_per_stream)),
        max_bytes_(max_sample_bytes / streams) {}

  /// The newest messages show causation, and the last one of each subject shows the rare types. Returns whether the
  /// server answered.
  bool sample(const json& state) {
    if (field<std::uint64_t>(state, "messages") == 0) return true;
    const auto for_newest = (requests_left_ + 1) / 2;
    for (const auto& subject : subjects_to_sample(state))
      if (requests_left_ > for_newest) get({{"last_by_subj", subject}});
    const auto first = std::max<std::uint64_t>(field<std::uint64_t>(state, "first_seq"), 1);
    if (first > 1) stream_.stored_since = from_rfc3339(field<std::string>(state, "first_ts")).value_or(TimePoint());
    auto sequence = field<std::uint64_t>(state, "last_seq");
    for (; sequence >= first && can_go_on(); --sequence)
      if (!sequences_.contains(sequence)) get({{"seq", sequence}});
    const bool is_partial = sequence >= first && !stream_.samples.empty();
    stream_.sampled_since = is_partial ? stream_.samples.back().stored_at : stream_.stored_since;
    return answers_;
  }

 private:
  [[nodiscard]] bool can_go_on() const { return answers_ && requests_left_ > 0 && bytes_ < max_bytes_; }

  /// Subjects that contain ids are too many to list, so the consumers' filters stand for them.
  [[nodiscard]] std::set<std::string> subjects_to_sample(const json& state) const {
    std::set<std::string> subjects;
    if (field<std::size_t>(state, "num_subjects") <= requests_left_ / 2) {
      const auto info = ask(api_, "STREAM.INFO." + stream_.name, {{"subjects_filter", ">"}});
      for (const auto& [subject, count] : field<std::map<std::string, json>>(field<json>(info, "state"), "subjects"))
        subjects.insert(subject);
    }
    if (subjects.empty())
      for (const auto& consumer : stream_.consumers) subjects.insert(consumer.filters.begin(), consumer.filters.end());
    return subjects;
  }

  void get(const json& request) {
    if (!can_go_on()) return;
    --requests_left_;
    const auto answer = ask(api_, "STREAM.MSG.GET." + stream_.name, request);
    answers_ = answer.is_object() && field<int>(field<json>(answer, "error"), "code") < 500;
    if (!answer.contains("message")) return;
    const auto& message = answer["message"];
    const auto headers = from_base64(field<std::string>(message, "hdrs")).value_or("");
    const auto payload = from_base64(field<std::string>(message, "data")).value_or("");
    bytes_ += headers.size() + payload.size();
    if (!sequences_.insert(field<std::uint64_t>(message, "seq")).second) return;
    const Message stored{field<std::string>(message, "subject"), jetstream::parse_header_block(headers), payload};
    const MessageFields fields(stored);
    auto& sample = stream_.samples.emplace_back(fields.sample());
    sample.identifiers = fields.identifiers();
    sample.stored_at = from_rfc3339(field<std::string>(message, "time")).value_or(TimePoint());
  }

  const jetstream::ServerApi& api_;
  Stream& stream_;
  std::size_t requests_left_;
  std::size_t max_bytes_;
  std::size_t bytes_ = 0;
  bool answers_ = true;
  std::set<std::uint64_t> sequences_;
};

std::vector<json> origins_of(const json& config) {
  auto origins = field<std::vector<json>>(config, "sources");
  if (config.contains("mirror")) origins.push_back(config["mirror"]);
  return origins;
}

/// A mirror or an aggregate has the subjects of its origins. Those in other accounts or domains are unknown.
std::vector<std::string> stored_subjects(const json& config, const std::map<std::string, json>& infos) {
  auto subjects = field<std::vector<std::string>>(config, "subjects");
  for (const auto& origin : origins_of(config)) {
    const auto known = infos.find(field<std::string>(origin, "name"));
    std::vector<std::string> copied;
    if (known != infos.end() && !origin.contains("external"))
      copied = field<std::vector<std::string>>(known->second["config"], "subjects");
    if (const auto filter = field<std::string>(origin, "filter_subject"); !filter.empty()) copied = {filter};
    if (copied.empty()) copied = {unknown_subjects};
    subjects.insert(subjects.end(), copied.begin(), copied.end());
  }
  return subjects;
}

bool lacks_stream(const jetstream::ServerApi& api, const std::string& name) {
  constexpr int stream_not_found = 10059;
  return field<int>(field<json>(ask(api, "STREAM.INFO." + name, json::object()), "error"), "err_code") ==
         stream_not_found;
}

std::map<std::string, json> message_streams(const jetstream::ServerApi& api, std::vector<std::string>& buckets) {
  const auto listed = list_all(api, "STREAM.LIST", "streams");
  if (!listed)
    throw std::runtime_error(
        "the server has no contracts, and does not list its streams; allow this NATS user to publish to "
        "$JS.API.STREAM.LIST");
  std::map<std::string, json> infos;
  for (const auto& info : *listed) {
    const auto name = field<std::string>(info["config"], "name");
    const auto subjects = field<std::vector<std::string>>(info["config"], "subjects");
    const bool reserved = subjects.empty() || subjects.front().starts_with('$');
    if (reserved && (name.starts_with("KV_") || name.starts_with("OBJ_")))
      buckets.push_back(name);
    else
      infos[name] = info;
  }
  return infos;
}

}  // namespace

bool lacks_contracts(const jetstream::ServerApi& api) { return lacks_stream(api, "KV_" + Topology{}.registry); }

std::optional<std::vector<std::string>> foreign_streams(const jetstream::ServerApi& api) {
  if (!lacks_contracts(api) || !lacks_stream(api, Topology{}.stream)) return std::nullopt;
  std::vector<std::string> buckets;
  const auto infos = message_streams(api, buckets);
  const auto is_listed = [&](const json& origin) {
    return !origin.contains("external") && infos.contains(field<std::string>(origin, "name"));
  };
  std::vector<std::string> names;
  for (const auto& [name, info] : infos)
    if (info.contains("missing") || info["config"].contains("subjects") ||
        !std::ranges::all_of(origins_of(info["config"]), is_listed))
      names.push_back(name);
  return names;
}

Facts read_server(const jetstream::ServerApi& api) {
  Facts facts;
  const auto infos = message_streams(api, facts.buckets);
  for (const auto& [name, info] : infos) {
    const auto& config = info["config"];
    Stream stream{name, field<std::vector<std::string>>(config, "subjects"), stored_subjects(config, infos)};
    stream.removes_handled = config.value("retention", "limits") != "limits";
    add_consumers(api, stream, facts);
    if (!Sampler(api, stream, infos.size()).sample(field<json>(info, "state"))) facts.unsampled.push_back(name);
    facts.streams.push_back(std::move(stream));
  }
  return facts;
}

}  // namespace quadrille::observe
