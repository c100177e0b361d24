#include "quadrille/detail/provider_stand_in.hpp"

#include <algorithm>
#include <mutex>
#include <set>
#include <thread>

namespace quadrille::detail {
namespace {

struct StandInList {
  struct Entry {
    const ProviderStandIn* owner;
    ProviderStandIn::Answer answer;
    std::thread::id thread = std::this_thread::get_id();
    std::set<const void*> providers{};
  };

  static StandInList& of_this_process() {
    static StandInList list;
    return list;
  }

  ProviderStandIn::Answer newest(const std::function<bool(const Entry&)>& matches) {
    const std::scoped_lock lock(mutex);
    const auto found = std::find_if(entries.rbegin(), entries.rend(), matches);
    return found == entries.rend() ? ProviderStandIn::Answer() : found->answer;
  }

  std::mutex mutex;
  std::vector<Entry> entries;
};

}  // namespace

ProviderStandIn::ProviderStandIn(Answer answer) {
  auto& list = StandInList::of_this_process();
  const std::scoped_lock lock(list.mutex);
  list.entries.push_back({.owner = this, .answer = std::move(answer)});
}

ProviderStandIn::~ProviderStandIn() {
  auto& list = StandInList::of_this_process();
  const std::scoped_lock lock(list.mutex);
  std::erase_if(list.entries, [this](const auto& entry) { return entry.owner == this; });
}

void ProviderStandIn::serve(const void* provider) {
  auto& list = StandInList::of_this_process();
  const std::scoped_lock lock(list.mutex);
  std::ranges::find(list.entries, this, &StandInList::Entry::owner)->providers.insert(provider);
}

ProviderStandIn::Answer ProviderStandIn::serving(const void* provider) {
  return StandInList::of_this_process().newest([&](const auto& entry) { return entry.providers.contains(provider); });
}

ProviderStandIn::Answer ProviderStandIn::of_this_thread() {
  return StandInList::of_this_process().newest(
      [](const auto& entry) { return entry.thread == std::this_thread::get_id(); });
}

}  // namespace quadrille::detail
