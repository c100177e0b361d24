#include "app/recovery/missed_events.hpp"

#include <algorithm>

namespace quadrille::recovery {
namespace {

constexpr std::string_view request_prefix = "missed-";

std::string name_of(const MissedEvents::Request& request) {
  return request.stream + "-" + std::to_string(request.after);
}

std::string answer_prefix(const std::string& context, const MissedEvents::Request& request) {
  return "resent-" + context + "-" + name_of(request) + "-";
}

std::uint64_t last_number(const std::string& key) { return std::strtoull(&key[key.rfind('-') + 1], nullptr, 10); }

/// The sequence that the publisher of the context has answered with, or 0.
std::uint64_t answer_in(const std::set<std::string>& keys, const std::string& context,
                        const MissedEvents::Request& request) {
  const auto prefix = answer_prefix(context, request);
  const auto key = keys.lower_bound(prefix);
  return key != keys.end() && key->starts_with(prefix) ? last_number(*key) : 0;
}

}  // namespace

MissedEvents::MissedEvents(std::string participant, std::set<std::string> published, std::vector<std::string> consumed,
                           const jetstream::StreamAdmin& admin, const Topology& topology)
    : participant_(std::move(participant)),
      published_(std::move(published)),
      consumed_(std::move(consumed)),
      admin_(admin),
      topology_(topology) {}

std::set<std::string> MissedEvents::keys() const {
  std::set<std::string> all;
  if (const auto found = admin_.subjects("KV_" + topology_.registry, bucket_subject(topology_.registry, "*.*")))
    for (const auto& subject : found->subjects) all.insert(subject.substr(subject.rfind('.') + 1));
  return all;
}

void MissedEvents::write(const std::string& key) const {
  constexpr int max_attempts = 20;  // other participants write to the registry too
  const auto subject = bucket_subject(topology_.registry, participant_ + "." + key);
  for (int attempt = 0; attempt < max_attempts; ++attempt)
    if (const auto found = admin_.subjects("KV_" + topology_.registry, subject);
        !found || admin_.mark(subject, found->last))
      return;
}

std::uint64_t MissedEvents::ask(const Request& request) const {
  const auto known = keys();
  if (const auto key = std::string(request_prefix) + name_of(request); !known.contains(key)) write(key);
  auto until = UINT64_MAX;
  for (const auto& context : consumed_) until = std::min(until, answer_in(known, context, request));
  return std::max(until, request.after);
}

void MissedEvents::serve(const Resend& resend) {
  const auto known = keys();
  const auto now = std::chrono::steady_clock::now();
  for (const auto& key : known) {
    if (!key.starts_with(request_prefix) || published_.empty()) continue;
    const Request request{key.substr(0, key.rfind('-')).substr(request_prefix.size()), last_number(key)};
    const auto is_answered = [&](const std::string& context) { return answer_in(known, context, request) > 0; };
    if (std::ranges::all_of(published_, is_answered) || now < next_tries_[request]) continue;
    const auto until = resend(request);
    next_tries_[request] = std::chrono::steady_clock::now() + topology_.duplicate_window;
    if (!until) continue;
    for (const auto& context : published_) write(answer_prefix(context, request) + std::to_string(*until));
  }
}

}  // namespace quadrille::recovery
