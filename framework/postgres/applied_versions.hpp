#pragma once

#include "ports/applied_versions.hpp"
#include "postgres/session.hpp"

namespace quadrille::postgres {

class PostgresAppliedVersions final : public AppliedVersions {
 public:
  explicit PostgresAppliedVersions(Session& session) : session_(session) {}
  [[nodiscard]] std::map<StreamName, std::uint64_t> applied(std::string_view consumer,
                                                            std::span<const StreamName> streams) override;
  void set_applied(std::string_view consumer, const std::map<StreamName, std::uint64_t>& versions) override;

 private:
  Session& session_;
};

}  // namespace quadrille::postgres
