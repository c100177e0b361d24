#pragma once

#include "ports/store.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <variant>
#include <vector>

/// Private to this folder.
namespace quadrille::memory {

/// A value that its copies share until one of them changes it. Used by one thread at a time, with all its copies.
template <class Value>
class Shared {
 public:
  const Value& operator*() const { return *value_; }
  const Value* operator->() const { return value_.get(); }
  Value& change() {
    if (value_.use_count() > 1) value_ = std::make_shared<Value>(*value_);
    return *value_;
  }

 private:
  std::shared_ptr<Value> value_ = std::make_shared<Value>();
};

/// A table that grows with every saga, and is read only by key. A change copies one of its parts instead of all rows.
template <class Key, class Row>
class KeyedRows {
 public:
  /// Null if there is none.
  [[nodiscard]] const Row* find(const Key& key) const {
    const auto part = parts_->find(part_of(key));
    if (part == parts_->end()) return nullptr;
    const auto row = part->second->find(key);
    return row == part->second->end() ? nullptr : &row->second;
  }
  /// The part in which that key belongs.
  std::map<Key, Row>& change(const Key& key) { return parts_.change()[part_of(key)].change(); }
  Row& operator[](const Key& key) { return change(key)[key]; }
  void erase_if(const auto& matches) {
    for (auto& [number, part] : parts_.change()) std::erase_if(part.change(), matches);
  }

 private:
  static std::size_t part_of(const std::string& text) { return std::hash<std::string>()(text) % 64; }
  static std::size_t part_of(const StreamName& stream) { return part_of(stream.key); }
  template <class Second>
  static std::size_t part_of(const std::pair<std::string, Second>& key) {
    return part_of(key.second);
  }

  Shared<std::map<std::size_t, Shared<std::map<Key, Row>>>> parts_;
};

/// Everything a MemoryStore remembers, copied for a transaction and put back at its commit.
struct Tables {
  Shared<std::vector<std::shared_ptr<const Event>>> events;        ///< by position, from 1; never changed, so shared
  KeyedRows<StreamName, std::vector<std::size_t>> streams;         ///< positions
  Shared<std::set<std::uint64_t>> outbox;
  struct SnapshotRow {
    Snapshot snapshot;
    std::string shape;
  };
  Shared<std::map<StreamName, SnapshotRow>> snapshots;
  KeyedRows<std::pair<std::string, std::string>, std::monostate> inbox;  ///< consumer, message id
  KeyedRows<std::pair<std::string, StreamName>, std::uint64_t> applied;
  Shared<std::map<std::pair<std::string, std::string>, WaitingMessage>> waiting;
  Shared<std::map<std::string, std::string>> beginnings;  ///< durable, when it was made
  Shared<std::map<std::string, OperatorLimit>> step_limits;
  struct VersionRow {
    std::string consumer;
    std::string fingerprint;
    std::vector<std::string> types;
  };
  Shared<std::vector<VersionRow>> versions;  ///< in the order in which they were first noted
  Shared<std::map<std::string, Deadline>> deadlines;
  Shared<std::map<std::string, Quantities::Quantity>> quantities;
  Shared<std::map<std::pair<std::string, std::string>, Quantities::Hold>> holds;  ///< resource, holder
  struct LeaseRow {
    std::string owner;
    std::uint64_t epoch = 0;
    TimePoint expires_at{};
  };
  Shared<std::map<std::string, LeaseRow>> leases;
  struct KeyRow {
    IdempotencyKeys::Entry entry;
    TimePoint expires_at{};
  };
  KeyedRows<std::pair<std::string, std::string>, KeyRow> keys;  ///< scope, key
  Shared<std::map<std::string, KeyLocks::Attempt>> attempts;
  Shared<std::map<std::string, Shared<std::map<std::string, SagaRecords::Arrival>>>> arrivals;  ///< join, slot
  KeyedRows<std::pair<std::string, std::string>, std::string> correlations;
  Shared<std::vector<AuditTrail::Entry>> audit;
  Shared<std::vector<Shared<CallRecord>>> calls;  ///< oldest first
  std::string refused_key;                        ///< a fault of the test
};

}  // namespace quadrille::memory
