#include "operations/deploy/retire.hpp"

#include "operations/deploy/external_contracts.hpp"
#include "quadrille/error.hpp"
#include "support/deployment/durables.hpp"
#include "support/deployment/registry.hpp"

#include <nlohmann/json.hpp>

namespace quadrille::deploy {
namespace {

// How NATS's key-value buckets say that a key is gone.
constexpr const char* operation = "KV-Operation";
constexpr const char* deleted = "DEL";
constexpr std::string_view mark = ".retired";

class Api {
 public:
  explicit Api(const jetstream::JetStreamSettings& settings) : api_(settings) {}

  [[nodiscard]] const jetstream::ServerApi& server() const { return api_; }
  /// Throws Error(stop) where it is not done.
  nlohmann::json call(const Message& message) const {
    const auto answer = api_.answer(message);
    auto told = nlohmann::json::parse(answer, nullptr, false);
    if (!told.is_object() || told.contains("error")) throw Error(Disposition::stop, message.subject + ": " + answer);
    return told;
  }
  void remove(const std::string& key) const {
    static_cast<void>(call({bucket_subject(Topology{}.registry, key), {{operation, deleted}}, ""}));
  }

 private:
  jetstream::ServerApi api_;
};

}  // namespace

Retired retire(const jetstream::JetStreamSettings& settings, const std::string& participant) {
  const Api api(settings);
  const auto layout = layout_of(api.server());
  Retired retired;
  const auto all = durables(api.server());
  const auto kept = all.find(participant);
  if (kept != all.end()) {
    for (const auto& consumer : kept->second)
      if (api.call({"$JS.API.CONSUMER.INFO." + layout.stream_of_consumer(consumer.name) + "." + consumer.name, {}, ""})
              .value("num_waiting", 0) > 0)
        throw Error(Disposition::stop,
                    participant + " still reads through consumer " + consumer.name + ": stop its instances first");
    for (const auto& consumer : kept->second) {
      api.call({"$JS.API.CONSUMER.DELETE." + layout.stream_of_consumer(consumer.name) + "." + consumer.name, {}, ""});
      ++retired.consumers;
    }
  }
  for (const auto& registration : read_registry(settings)) {
    if (registration.participant() != participant) continue;
    api.remove(participant + "." + registration.fingerprint());
    retired.registered = true;
  }
  unregister_external(settings, participant);
  api.remove(participant + std::string(mark));
  return retired;
}

std::optional<std::string> retired_in(const Delivery& delivery) {
  const auto& [subject, headers, payload] = delivery.message;
  const auto bucket = bucket_subject(Topology{}.registry, "");
  const auto done = headers.find(operation);
  if (done == headers.end() || done->second != deleted || !subject.starts_with(bucket) || !subject.ends_with(mark))
    return std::nullopt;
  return subject.substr(bucket.size(), subject.size() - bucket.size() - mark.size());
}

}  // namespace quadrille::deploy
