#pragma once

#include "transfer.steps.hpp"

namespace transfer {

using quadrille::from;

inline bool is_account(const std::string& name) {
  constexpr const char* allowed = "abcdefghijklmnopqrstuvwxyz0123456789";
  return !name.empty() && name.size() <= 64 && name.find_first_not_of(allowed) == std::string::npos;
}

struct Transfers : steps::Transfers {
  void routes(quadrille::Edge& edge) const override {
    edge.command<RequestTransfer>("/request", "Request", [](const auto& transfer) -> std::optional<std::string> {
      if (is_account(transfer.source()) && is_account(transfer.target())) return std::nullopt;
      return "source and target consist of lower-case letters and digits";
    });
  }
};

struct Account {
  bool is_open = false;
  std::int64_t cents = 0;

  void apply(const AccountOpened& event) {
    is_open = true;
    cents = event.cents();
  }
  void apply(const Debited& event) { cents -= event.cents(); }
  void apply(const Credited& event) { cents += event.cents(); }
  void apply(const Refunded& event) { cents += event.cents(); }
  void apply(const DebitRefused&) {}
  void apply(const CreditRefused&) {}
};

struct Accounts : steps::AccountsWith<Account> {
  AccountOpened open(const OpenAccount& command, Step& step, const Account& account) override {
    if (account.is_open) return step.already_recorded();
    return from<AccountOpened>(command);
  }
  DebitResult debit(const TransferRequested& transfer, Step&, const Account& source) override {
    if (source.cents < transfer.cents()) return from<DebitRefused>(transfer);
    return from<Debited>(transfer);
  }
  CreditResult credit(const Debited& transfer, Step&, const Account& target) override {
    if (!target.is_open) return from<CreditRefused>(transfer);
    return from<Credited>(transfer);
  }

  void routes(quadrille::Edge& edge) const override {
    edge.view<Folded>("/accounts", [](const std::string&, const Account& account) {
      AccountView view;
      view.set_cents(account.cents);
      return view;
    });
  }
};

}  // namespace transfer
