#include "app/recovery/missed_events.hpp"

#include <algorithm>

namespace quadrille::recovery {
namespace {

constexpr std::string_view request_prefix = "missed-";

std::string name_of(const MissedEvents::Request& request) {
  return request.stream + "-" + std::to_string(request.after) + "-" + std::to_string(request.until);
}

std::string answer_key(const std::string& context, const MissedEvents::Request& request) {
  return "resent-" + context + "-" + name_of(request);
}

/// Removes the last number of a key, with its dash.
std::uint64_t take_number(std::string& key) {
  const auto dash = key.rfind('-');
  if (dash == std::string::npos) return 0;
  const auto number = std::strtoull(&key[dash + 1], nullptr, 10);
  key.erase(dash);
  return number;
}

MissedEvents::Request request_in(const std::string& key) {
  MissedEvents::Request request{key.substr(request_prefix.size())};
  request.until = take_number(request.stream);
  request.after = take_number(request.stream);
  return request;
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

bool MissedEvents::ask(const Request& request) const {
  const auto known = keys();
  if (const auto key = std::string(request_prefix) + name_of(request); !known.contains(key)) write(key);
  return std::ranges::all_of(consumed_,
                             [&](const std::string& context) { return known.contains(answer_key(context, request)); });
}

void MissedEvents::serve(const Resend& resend) {
  const auto known = keys();
  const auto now = std::chrono::steady_clock::now();
  for (const auto& key : known) {
    if (!key.starts_with(request_prefix) || published_.empty()) continue;
    const auto request = request_in(key);
    const auto is_answered = [&](const std::string& context) { return known.contains(answer_key(context, request)); };
    if (std::ranges::all_of(published_, is_answered) || now < next_tries_[request]) continue;
    const bool is_resent = resend(request);
    next_tries_[request] = std::chrono::steady_clock::now() + topology_.duplicate_window;
    if (!is_resent) continue;
    for (const auto& context : published_) write(answer_key(context, request));
  }
}

}  // namespace quadrille::recovery
