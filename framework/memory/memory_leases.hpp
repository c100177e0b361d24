#pragma once

#include "core/clock.hpp"
#include "memory/tables.hpp"
#include "ports/store.hpp"

namespace quadrille::memory {

class MemoryLeases final : public Leases {
 public:
  MemoryLeases(Tables& tables, TimePoint now) : tables_(tables), now_(now) {}
  [[nodiscard]] std::vector<Lease> acquire(std::span<const std::string> names, std::string_view owner,
                                           std::chrono::milliseconds time_to_live) override;
  [[nodiscard]] std::vector<Lease> acquire_some(std::span<const std::string> names, std::string_view owner,
                                                std::chrono::milliseconds time_to_live, std::size_t most) override;
  void give_back(std::span<const std::string> names, std::string_view owner) override;
  [[nodiscard]] std::size_t held(std::string_view prefix) override;
  [[nodiscard]] bool verify(std::span<const Lease> leases, std::string_view owner) override;
  void release(std::string_view owner) override;

 private:
  [[nodiscard]] bool is_for(const std::string& name, std::string_view owner) const;

  Tables& tables_;
  const TimePoint now_;
};

}  // namespace quadrille::memory
