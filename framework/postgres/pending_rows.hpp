#pragma once

#include "ports/store.hpp"
#include "postgres/session.hpp"

/// Converts between pending messages and the rows of quadrille.waiting.
namespace quadrille::postgres {

/// A statement that returns the rows of a query on that table in the form that to_pending() reads.
class PendingQuery {
 public:
  enum class Payloads : std::uint8_t { all, none, first_2_mb };
  PendingQuery(const char* name, const char* query, Payloads payloads, Statement::Effect effect = Statement{}.effect);
  PendingQuery(const PendingQuery&) = delete;
  PendingQuery& operator=(const PendingQuery&) = delete;

  [[nodiscard]] Command with(ParameterList parameters) const {
    return {.statement = &statement_, .parameters = std::move(parameters)};
  }

 private:
  std::string text_;
  Statement statement_;
};

[[nodiscard]] std::vector<WaitingMessage> to_pending(const Rows& rows);
[[nodiscard]] std::map<PendingName, std::optional<WaitingMessage>> to_pending(const Rows& rows,
                                                                              std::span<const PendingName> names);
enum class IfStored : std::uint8_t { replace, keep };
void store_pending(Session& session, std::string_view consumer, std::span<const WaitingMessage> messages,
                   IfStored if_stored);

[[nodiscard]] std::string stored_name(PendingKind kind);
[[nodiscard]] std::string stored_name(WaitsFor waits_for);
[[nodiscard]] PendingKind to_kind(std::string_view name);

}  // namespace quadrille::postgres
