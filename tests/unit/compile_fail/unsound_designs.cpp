// Without a macro this compiles: code may fill a saga's data.
#include "bounded_pivot.steps.hpp"
#include "ledger_of_refunds.steps.hpp"
#include "refund_fans_out.steps.hpp"
#include "relayed_amount.steps.hpp"
#include "unfilled_data.steps.hpp"
#include "voucher_first.steps.hpp"

#ifdef UNSOUND
struct BoundedPivot : polls::steps::Shipping {};
struct LedgerOfRefunds : topup::steps::Payment {};
struct RefundFansOut : fan::steps::Payment {};
struct RelayedAmount : relay::steps::Payment {};
struct VoucherFirst : opt::steps::Payment {};
#endif

struct Sale : unfilled::steps::Sale {
#ifndef UNFILLED
  unfilled::Basket begin(const unfilled::Buy& command) const override {
    unfilled::Basket basket;
    basket.set_cents(command.amount());
    return basket;
  }
#endif
};

int main(int argc, char** argv) { return quadrille::run<Sale>(argc, argv); }
