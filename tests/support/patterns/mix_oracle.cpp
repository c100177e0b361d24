#include "support/patterns/mix_oracle.hpp"

#include <algorithm>

namespace patterns {
namespace {

class Auditor {
 public:
  Auditor(const RandomMix& mix, const MixBank& bank, const MixEvidence& evidence, Violations& violations)
      : mix_(mix),
        bank_(bank),
        evidence_(evidence),
        violations_(violations),
        rows_(evidence.rows),
        resources_(evidence.resources) {}

  void audit() {
    for (const auto& [saga, order] : evidence_.orders) audit_end(order);
    for (const auto& message : evidence_.pending_messages) expect(false, "a message is still pending: " + message);
    for (const auto& call : evidence_.listed_calls) audit_listing(call);
    for (const auto& [request, times] : bank_.applied)
      expect(times == 1, "the call " + request.second + " " + request.first + " was applied more than once");
    for (const auto& [path, payment] : bank_.payments) audit_money(path, payment);
    std::set<std::string> paths;
    for (const auto& seen : evidence_.events)
      if (seen.is_success() || seen.name == "Pending" || is_decline(seen)) paths.insert(seen.path);
    for (const auto& path : paths) subtract_effects(path);
    for (const auto& [mark, surplus] : rows_)
      expect(surplus == 0, "the rows of " + mark + " are off by " + std::to_string(surplus));
    for (const auto& [name, surplus] : resources_)
      expect(surplus == 0, "the resource " + name + " is off by " + std::to_string(surplus));
  }

 private:
  void expect(bool holds, const std::string& violation) {
    if (!holds) violations_.push_back(violation);
  }
  static bool is_decline(const MixEvidence::Seen& seen) { return seen.name == "Declined" && seen.reason == "declined"; }
  bool is_sold(const std::string& path) const {
    return evidence_.count("Charged", path) > 0 && evidence_.count("DeskCancelled", order_of(path)) == 0;
  }
  bool is_at_most_once(const std::string& path) const {
    return mix_.station_of(path).keys == Station::Keys::at_most_once;
  }

  void audit_end(const std::string& order) {
    const auto completions = evidence_.count("DeskCompleted", order);
    const auto ends = completions + evidence_.count("DeskCancelled", order);
    expect(ends == 1, order + " has " + std::to_string(ends) + " ends");
    for (const auto& station : mix_.stations) {
      const auto charges = std::ranges::count_if(evidence_.events, [&](const auto& seen) {
        return seen.order == order && seen.name == "Charged" && seen.event.source == station.participant();
      });
      if (station.is_pivot || (completions > 0 && station.shape != Station::Shape::fan_out))
        expect(charges == completions, order + " has " + std::to_string(completions) + " completions, but " +
                                           std::to_string(charges) + " charges at " + station.participant());
    }
  }

  /// The guides name two cases: an unknown call with `at_most_once`, and a refused withdrawal whose payment has no
  /// result.
  void audit_listing(const quadrille::CallRecord& call) {
    const auto found = bank_.requests.find(call.key());
    if (found == bank_.requests.end()) return expect(false, "the listed call " + call.request + " was never sent");
    const auto& [verb, path, reply] = found->second;
    listed_.emplace(path, verb);
    const bool awaits_result =
        verb == "withdraw" && bank_.payments.at(path).has_refused_withdrawal && !bank_.payments.at(path).sends_notices;
    expect(awaits_result || (is_at_most_once(path) && call.is_unknown()),
           "the call " + verb + " " + path + " is left to an operator");
  }

  void audit_money(const std::string& path, const MixBank::Payment& payment) {
    const bool is_paid = payment.status == "succeeded";
    expect(is_paid || !payment.refunded_at, path + " is refunded, but was not paid");
    if (is_sold(path)) return expect(is_paid && !payment.refunded_at, path + " is sold, but not paid");
    if (listed_.contains({path, "charge"}) || listed_.contains({path, "refund"})) return;
    // Without a notice, only a withdrawal can tell the shop of the payment.
    const bool is_unnoticed = !payment.sends_notices && evidence_.count("Pending", path) > 0;
    if (is_unnoticed && (mix_.body("withdraw", path).calls == 0 || listed_.contains({path, "withdraw"}))) return;
    expect(payment.status != "pending" && (!is_paid || payment.refunded_at),
           path + " is not sold, but its payment is neither withdrawn, refunded nor listed");
  }

  /// Subtracts what the functions of this payment should have left, so that nothing remains in the end.
  void subtract_effects(const std::string& path) {
    const auto successes = evidence_.count("Charged", path) + evidence_.count("ChargedLate", path);
    const auto declines = std::ranges::count_if(
        evidence_.events, [&](const auto& seen) { return seen.path == path && is_decline(seen); });
    const auto payment = bank_.payments.find(path);
    const bool is_second_try = payment != bank_.payments.end() && payment->second.is_second_try;
    expect(successes <= 1 && declines <= 1, path + " has one result twice");
    expect(successes + declines <= 1 || is_second_try, path + " has two results");
    subtract("charge", path, 1);
    subtract("book", path, successes);
    const bool has_failure_notice = payment != bank_.payments.end() && payment->second.sends_notices &&
                                    payment->second.status != "succeeded" && !listed_.contains({path, "charge"});
    // Of a withdrawal and a later failure, only the first that changes something keeps its changes.
    const bool is_closed_by_failure = has_failure_notice && has_marks("decline", path);
    subtract("decline", path, has_failure_notice && !has_marks("withdraw", path) ? 1 : declines);
    subtract("refund", path, is_sold(path) ? 0 : successes);
    if (evidence_.count("Pending", path) > 0 && evidence_.count("Charged", path) + declines == 0)
      subtract_withdrawal(path, is_closed_by_failure ? 0 : 1);
    if (!is_sold(path) || !mix_.body("book", path).counts) return;
    ++resources_["stock"];
    ++resources_["credit " + order_of(path)];
  }
  /// A withdrawal that the bank has applied runs to its end once. A refused one keeps what it wrote before its call.
  void subtract_withdrawal(const std::string& path, std::int64_t kept_runs) {
    const auto body = mix_.body("withdraw", path);
    const bool may_have_written = body.calls == 0 || body.writes_first || is_at_most_once(path);
    const bool is_applied = bank_.applied.contains({path, "withdraw"});
    if (is_applied) expect_calls("withdraw", path);
    if (is_applied || (may_have_written && has_marks("withdraw", path))) subtract_marks("withdraw", path, kept_runs);
  }
  bool has_marks(const std::string& function, const std::string& path) {
    return rows_[function + " " + path] + resources_[function + " " + path] > 0;
  }
  void subtract_marks(const std::string& function, const std::string& path, std::int64_t runs) {
    const auto body = mix_.body(function, path);
    if (body.sql != Body::Sql::none) rows_[function + " " + path] -= runs;
    if (body.counts) resources_[function + " " + path] -= runs;
  }
  void subtract(const std::string& function, const std::string& path, std::int64_t runs) {
    subtract_marks(function, path, runs);
    if (runs > 0) expect_calls(function, path);
  }
  void expect_calls(const std::string& function, const std::string& path) {
    const auto body = mix_.body(function, path);
    if (body.calls == 0) return;
    const std::pair last{path, body.calls > 1 ? "mail-after-" + function : function};
    expect(bank_.applied.contains(last) || listed_.contains(last),
           "the call " + last.second + " " + path + " is neither applied nor listed");
  }

  const RandomMix& mix_;
  const MixBank& bank_;
  const MixEvidence& evidence_;
  Violations& violations_;
  std::map<std::string, std::int64_t> rows_;
  std::map<std::string, std::int64_t> resources_;
  std::set<std::pair<std::string, std::string>> listed_;  ///< paths and verbs
};

}  // namespace

std::int64_t MixEvidence::count(const std::string& name, const std::string& subject) const {
  return std::ranges::count_if(
      events, [&](const Seen& seen) { return seen.name == name && (seen.path == subject || seen.order == subject); });
}

void audit_books(const RandomMix& mix, const MixBank& bank, const MixEvidence& evidence, Violations& violations) {
  Auditor(mix, bank, evidence, violations).audit();
}

}  // namespace patterns
