#pragma once

#include "ports/pipeline.hpp"
#include "ports/store.hpp"
#include "unit/simulation/flaw.hpp"
#include "unit/simulation/ledger.hpp"

#include <functional>
#include <memory>
#include <string>
#include <utility>

namespace simulation {

/// Stands between the loops and a store: enters in the ledger what they do, and breaks a promise where it is told to.
class WatchedStore final : public quadrille::Store {
 public:
  /// `page`: how many events of a stream load_page() returns.
  /// `owner`: of the leases of the instance that acts; empty: none does.
  WatchedStore(quadrille::Store& inner, Ledger& ledger, const History& history, Flaw flaw, std::size_t page,
               std::function<std::string()> owner)
      : inner_(inner), ledger_(ledger), history_(history), flaw_(flaw), page_(page), owner_(std::move(owner)) {}

  [[nodiscard]] std::unique_ptr<quadrille::Transaction> begin() override;
  [[nodiscard]] quadrille::TimePoint now() override { return inner_.now(); }
  void ring() override { inner_.ring(); }
  bool await_ring(std::chrono::milliseconds longest) override { return inner_.await_ring(longest); }
  void maintain() override { inner_.maintain(); }

 private:
  friend class WatchedTransaction;

  quadrille::Store& inner_;
  Ledger& ledger_;
  const History& history_;
  const Flaw flaw_;
  const std::size_t page_;
  const std::function<std::string()> owner_;
};

}  // namespace simulation
