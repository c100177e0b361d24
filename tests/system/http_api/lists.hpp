#pragma once

#include "system/http_api/stall.hpp"

#include <gmock/gmock.h>

namespace stall {

inline void add_orders(quadrille::Edge& edge) {
  edge.list<OrderQuery, OrderRow>(
      "/orders", "SELECT id, cents FROM orders WHERE account = $1 AND cents >= coalesce($2::bigint, 0) ORDER BY id");
}

class Lists : public Stall {
 protected:
  Lists() {
    add_orders(edge_);
    edge_.list<EveryParameter, EveryParameter>(
        "/echo",
        "SELECT $1::text AS text, $2::int AS small, $3::numeric AS large, $4::float8 AS ratio, $5::bool AS flag, "
        "$6::text AS colour, $7::timestamptz AS time ORDER BY 1 -- one row");
  }

  void expect_problem(const std::string& address, int status, const std::string& detail) {
    const auto response = get(address);
    EXPECT_EQ(response.status, status) << address;
    EXPECT_EQ(response.get_header_value("Content-Type"), "application/problem+json") << address;
    EXPECT_THAT(response.body, ::testing::HasSubstr(detail)) << address;
  }

  /// With one server session, the second list and the step see whatever the first list leaves behind.
  void expect_clean_session() {
    edge_.list<Text, Text>("/untidy",
                           "SELECT concat(set_config('role', 'quadrille_service', false), pg_advisory_lock(81), "
                           "set_config('work_mem', '77MB', false), 1 / length($1)) AS text "
                           "FROM orders WHERE pg_try_advisory_lock(82) AND 1 / (id - length($1)) < 9 ORDER BY id");
    edge_.list<Text>(
        "/session",
        "SELECT concat_ws(' ', current_user, current_setting('work_mem') = '77MB', "
        "current_setting('transaction_read_only'), current_setting('statement_timeout')) AS text ORDER BY 1");
    start();
    for (const auto& [text, status] : std::map<std::string, int>{{"xx", 500}, {std::string(200, 'x'), 200}}) {
      EXPECT_EQ(get("/untidy?text=" + text).status, status);
      EXPECT_EQ(as_owner("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND objid IN (81, 82)"), "0");
      EXPECT_EQ(body_of("/session")["items"][0]["text"], "tester f on 5s");
      EXPECT_EQ(store_->begin()->sql("SHOW statement_timeout", {}).at(0).at(0), "30s");
      EXPECT_EQ(order(std::to_string(status)).status, 201);
    }
    stop();
  }
};

}  // namespace stall
