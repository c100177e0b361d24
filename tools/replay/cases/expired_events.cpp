#include "replay/cases/expired_events.hpp"

#include "core/key.hpp"
#include "core/sha256.hpp"
#include "quadrille/error.hpp"

namespace quadrille::cases {
namespace {

std::uint64_t key_fingerprint(const std::string& key) { return std::stoull(sha256(key).substr(0, 16), nullptr, 16); }

}  // namespace

ExpiredEvents::ExpiredEvents(const std::vector<std::filesystem::path>& paths) {
  for (const auto& path : paths)
    for (const auto& file : archive::files_at(path)) {
      const archive::Archive archive(file);
      if (archive.header().source() != archive_source) continue;
      for (std::uint32_t number = 0; const auto& frame : archive.directory().frame())
        frames_.emplace(std::chrono::microseconds(frame.first_us()), std::pair(file, number++));
    }
}

std::map<std::string, std::string> ExpiredEvents::read_keys(const HistoryClient& history,
                                                            const std::set<std::string>& participants) {
  std::map<std::string, std::string> errors;
  for (const auto& name : participants) try {
      control::v1::HistoryQuery query;
      query.set_archived_keys(true);
      for (auto page = history.ask(name, query); page.next() != 0; page = history.ask(name, query)) {
        for (const auto key : page.archived_key()) is_read_[name].emplace(key, false);
        query.set_after(page.next());
      }
    } catch (const Error& error) {
      errors[name] = error.what();
    }
  return errors;
}

void ExpiredEvents::read_until(TimePoint end, const std::function<void(const Event&)>& take) {
  for (;;) {
    const auto next = events_.empty() ? end : std::min(end, events_.begin()->first);
    if (!frames_.empty() && frames_.begin()->first <= next) {
      const auto [file, number] = frames_.extract(frames_.begin()).mapped();
      for (const auto& event : archive::Archive(file).frame(number)) events_.emplace(event.recorded_at, event);
      continue;
    }
    if (events_.empty() || events_.begin()->first > end) return;
    const auto event = std::move(events_.extract(events_.begin()).mapped());
    // An archive also has copies of events that are still stored, and those may have been erased since.
    auto& keys = is_read_[event.source];
    if (!keys.contains(key_fingerprint(event.stream.key))) continue;
    for (const auto& key : {event.stream.key, index_key(event.stream.key)}) keys[key_fingerprint(key)] = true;
    take(event);
  }
}

std::map<std::string, std::size_t> ExpiredEvents::missing() const {
  std::map<std::string, std::size_t> counts;
  for (const auto& [participant, keys] : is_read_)
    for (const auto& [key, is_read] : keys)
      if (!is_read) ++counts[participant];
  return counts;
}

}  // namespace quadrille::cases
