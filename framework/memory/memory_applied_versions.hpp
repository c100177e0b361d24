#pragma once

#include "memory/tables.hpp"
#include "ports/applied_versions.hpp"

namespace quadrille::memory {

class MemoryAppliedVersions final : public AppliedVersions {
 public:
  explicit MemoryAppliedVersions(Tables& tables) : tables_(tables) {}
  [[nodiscard]] std::map<StreamName, std::uint64_t> applied(std::string_view consumer,
                                                            std::span<const StreamName> streams) override;
  void set_applied(std::string_view consumer, const std::map<StreamName, std::uint64_t>& versions) override;

 private:
  Tables& tables_;
};

}  // namespace quadrille::memory
