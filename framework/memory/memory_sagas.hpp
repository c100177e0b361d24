#pragma once

#include "memory/tables.hpp"

namespace quadrille::memory {

class MemorySagaRecords final : public SagaRecords {
 public:
  explicit MemorySagaRecords(Tables& tables) : tables_(tables) {}

  [[nodiscard]] std::size_t count_others(const std::string& join, const std::string& slot) override {
    const auto rows = tables_.arrivals->find(join);
    return rows == tables_.arrivals->end() ? 0 : rows->second->size() - rows->second->count(slot);
  }
  [[nodiscard]] std::vector<Arrival> arrivals(const std::string& join) override {
    std::vector<Arrival> found;
    if (const auto rows = tables_.arrivals->find(join); rows != tables_.arrivals->end())
      for (const auto& [slot, arrival] : *rows->second) found.push_back(arrival);
    return found;
  }
  void add_arrival(const std::string& join, const Arrival& arrival) override {
    tables_.arrivals.change()[join].change().emplace(arrival.slot, arrival);
  }
  void remove_arrivals(const std::string& join) override { tables_.arrivals.change().erase(join); }

  [[nodiscard]] bool correlate(const std::string& field, const std::string& value, const std::string& key) override {
    return tables_.correlations.change({field, value}).try_emplace({field, value}, key).first->second == key;
  }
  [[nodiscard]] std::map<std::string, std::string> correlated_keys(const std::string& field,
                                                                   std::span<const std::string> values) override {
    std::map<std::string, std::string> keys;
    for (const auto& value : values)
      if (const auto* key = tables_.correlations.find({field, value})) keys[value] = *key;
    return keys;
  }

 private:
  Tables& tables_;
};

}  // namespace quadrille::memory
