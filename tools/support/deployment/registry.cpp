#include "support/deployment/registry.hpp"

#include "core/envelope.hpp"
#include "core/timestamp.hpp"
#include "jetstream/server_api.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <map>

namespace quadrille::deploy {
namespace {

std::optional<v1::Registration> registration_in(const Delivery& delivery, const std::string& bucket) {
  const auto& message = delivery.message;
  v1::Registration registration;
  if (message.subject.size() > longest_header || !registration.ParseFromString(message.payload)) return std::nullopt;
  const auto key = registration.participant() + "." + registration.fingerprint();
  if (message.subject != bucket_subject(bucket, key)) return std::nullopt;
  *registration.mutable_renewed_at() = to_timestamp(delivery.published_at);
  return registration;
}

std::vector<v1::Registration> read_bucket(const jetstream::JetStreamSettings& settings, const std::string& bucket) {
  std::map<std::string, v1::Registration> by_key;
  jetstream::read_stream(settings, "KV_" + bucket, bucket_subject(bucket, ">"), [&](const Delivery& delivery) {
    if (auto registration = registration_in(delivery, bucket))
      by_key[delivery.message.subject] = std::move(*registration);
  });
  std::vector<v1::Registration> all;
  for (auto& [key, registration] : by_key) all.push_back(std::move(registration));
  return all;
}

}  // namespace

std::optional<v1::Registration> registration_in(const Delivery& delivery) {
  return registration_in(delivery, Topology{}.registry);
}

std::vector<v1::Registration> read_external_registry(const jetstream::JetStreamSettings& settings) {
  const auto answer = jetstream::ServerApi(settings).request(
      {std::string("$JS.API.STREAM.INFO.KV_") + external_registry, {}, ""}, std::chrono::seconds(5));
  if (!nlohmann::json::parse(answer.value_or(""), nullptr, false).contains("config")) return {};
  return read_bucket(settings, external_registry);
}

std::vector<v1::Registration> read_registry(const jetstream::JetStreamSettings& settings) {
  auto all = read_bucket(settings, Topology{}.registry);
  for (auto& external : read_external_registry(settings)) {
    std::erase_if(all, [&](const auto& copy) { return is_external(copy) && copy.participant() == external.participant(); });
    all.push_back(std::move(external));
  }
  std::ranges::stable_sort(all, [](const v1::Registration& one, const v1::Registration& other) {
    if (one.participant() != other.participant()) return one.participant() < other.participant();
    return to_time(one.renewed_at()) > to_time(other.renewed_at());
  });
  return all;
}

}  // namespace quadrille::deploy
