#pragma once

#include "bookkeeper.steps.hpp"

#include <algorithm>
#include <functional>
#include <iterator>
#include <set>

/// A participant beside the shop, written with `steps::Name` and SQL of its own, for the fault tests.
namespace bookkeeper {

inline constexpr const char* schema =
    "CREATE TABLE counter AS SELECT 0::bigint AS number; CREATE TABLE entries (entry text NOT NULL, number bigint);"
    "GRANT ALL ON counter, entries TO PUBLIC";

struct Bookkeeper : steps::Bookkeeper {
  Written write(const shop::order::v1::OrderPlaced&, Step& step) override {
    step.query("UPDATE counter SET number = number + 1");
    return enter<Written>(step, std::nullopt);
  }
  Drawn draw(const shop::payment::v1::PaymentAuthorized&, Step& step) override {
    return enter<Drawn>(step, number(step, "UPDATE counter SET number = number + 1 RETURNING number"));
  }
  Locked lock(const shop::inventory::v1::StockReserved&, Step& step) override {
    return enter<Locked>(step, read_and_write(step, true));
  }
  Copied read(const shop::order::v1::OrderConfirmed&, Step& step) override {
    return enter<Copied>(step, read_and_write(step, false));
  }
  /// The first statement finds no row.
  Probed probe(const shop::order::v1::OrderRejected&, Step& step) override {
    if (step.query("UPDATE counter SET number = 0 WHERE number < 0 RETURNING 1").empty())
      step.query("UPDATE counter SET number = number + 1");
    return enter<Probed>(step, std::nullopt);
  }

 private:
  static std::int64_t number(Step& step, std::string_view query) {
    return std::get<0>(step.query<std::int64_t>(query).at(0));
  }
  static std::int64_t read_and_write(Step& step, bool locks) {
    const auto next = number(step, locks ? "SELECT number FROM counter FOR UPDATE" : "SELECT number FROM counter") + 1;
    step.query("UPDATE counter SET number = $1", next);
    return next;
  }
  template <class Event>
  static Event enter(Step& step, std::optional<std::int64_t> number) {
    step.query("INSERT INTO entries VALUES ($1, $2)", std::string(Event::descriptor()->full_name()) + " " + step.key(),
               number);
    return {};
  }
};

/// Where the tables differ from the recorded events, which are given as "TYPE KEY". `column` runs a query of one
/// column.
inline std::vector<std::string> audit(const std::multiset<std::string>& events,
                                      const std::function<std::multiset<std::string>(const std::string&)>& column) {
  std::vector<std::string> findings;
  std::ranges::set_symmetric_difference(events, column("SELECT entry FROM entries"), std::back_inserter(findings));
  for (auto& finding : findings) finding = "the entries and the events differ in " + finding;
  if (const auto counter = *column("SELECT number FROM counter").begin(); counter != std::to_string(events.size()))
    findings.push_back("the counter is " + counter + " after " + std::to_string(events.size()) + " events");
  for (const auto& number : column("SELECT number FROM entries GROUP BY 1 HAVING count(number) > 1"))
    findings.push_back("several steps have got the number " + number);
  return findings;
}

}  // namespace bookkeeper
