#include "core/sql_shape.hpp"

#include "core/sql_locks.hpp"
#include "core/sql_tokens.hpp"

#include <gtest/gtest.h>

#include <random>

namespace quadrille {
namespace {

std::string writes_of(std::string_view statement) {
  constexpr std::array kinds{"inserts", "adjusts", "overwrites", "upserts"};
  std::string text;
  for (const auto& write : shape_of(statement).writes)
    text += std::string(kinds.at(static_cast<std::size_t>(write.kind))) + " " + write.table + ";";
  return text;
}

std::string sources_of(std::string_view statement) {
  std::string text;
  for (const auto& source : shape_of(statement).sources) text += source.table + " " + source.alias + ";";
  return text;
}

TEST(SqlShape, IgnoresWordsInCommentsAndQuotes) {
  for (const auto* text :
       {"-- the stock\nSELECT n FROM t", "/* UPDATE t /* SET */ */ SELECT 'insert into t' AS \"delete\" FROM t",
        R"(SELECT E'\' FOR UPDATE', $a$ $$ returning $a$, 'it''s; order by' FROM t; -- into)", "(SELECT 1)"}) {
    const auto shape = shape_of(text);
    EXPECT_EQ(shape.kind, SqlShape::Kind::query) << text;
    EXPECT_TRUE(shape.returns_rows && shape.only_reads() && !shape.has_order_by) << text;
  }
  EXPECT_FALSE(asks_for_rows("UPDATE t SET note = 'returning' -- returning"));
  EXPECT_TRUE(shape_of("DELETE FROM t RETURNING 1; -- a comment").only_confirms);
  EXPECT_TRUE(shape_of("SELECT n FROM t ORDER/**/BY n").has_order_by);
  EXPECT_FALSE(shape_of("SELECT border by_hand FROM t").has_order_by);
  EXPECT_EQ(shape_of("SELECT ';' ; -- a comment").end, 10U);
}

TEST(SqlShape, TellsHowEachTableIsWritten) {
  EXPECT_EQ(writes_of("INSERT INTO public.\"Sales\" (id) VALUES (1) ON CONFLICT DO NOTHING"), "inserts Sales;");
  EXPECT_EQ(writes_of("UPDATE ONLY t x SET n = x.n + f(1, 2), at = now() FROM a, b"), "adjusts t;");
  EXPECT_EQ(writes_of("UPDATE t SET n = n - 1, m = n + 1"), "overwrites t;");
  EXPECT_EQ(writes_of("INSERT INTO t VALUES (1) ON CONFLICT (id) DO UPDATE SET n = t.n + excluded.n"), "adjusts t;");
  EXPECT_EQ(writes_of("INSERT INTO t VALUES (1) ON CONFLICT (id) DO UPDATE SET n = excluded.n + 1"), "upserts t;");
  EXPECT_EQ(writes_of("WITH a AS (DELETE FROM t RETURNING n) INSERT INTO u TABLE a"), "overwrites t;inserts u;");
  EXPECT_EQ(writes_of("MERGE INTO t USING u ON true WHEN MATCHED THEN UPDATE SET n = 1"), "upserts t;");
  EXPECT_EQ(writes_of("SELECT n FROM t FOR NO KEY UPDATE SKIP LOCKED"), "");
  EXPECT_EQ(writes_of("BEGIN SELECT n INTO v FROM t; INSERT INTO u VALUES (v); UPDATE t SET n = v; END"),
            "inserts u;overwrites t;");
}

TEST(SqlShape, FindsTheTablesThatAreRead) {
  EXPECT_EQ(sources_of("SELECT stock, (a, b) FROM s.products WHERE a IS DISTINCT FROM b ORDER BY c, d"),
            "products products;");
  EXPECT_EQ(sources_of("SELECT FROM (a JOIN \"B\" AS x USING (id)), (SELECT k, l FROM c) y, ONLY d z, f(m, n)"),
            "a a;B x;c c;d z;");
  EXPECT_EQ(sources_of("DELETE FROM t USING u WHERE id IN (TABLE v)"), "u u;v v;");
}

TEST(SqlLocks, AreDerivedFromQueriesAndWrites) {
  EXPECT_EQ(with_row_locks("SELECT n FROM a, t x; -- why", "t"), "SELECT n FROM a, t x FOR NO KEY UPDATE OF x");
  EXPECT_EQ(lock_targets("UPDATE s.t SET n = $2, m = $1 FROM a JOIN b USING (k) WHERE id >= $1 RETURNING $3"),
            "SELECT count(*) FROM (SELECT 1, $2::text, $3::text FROM  s.t,  a JOIN b USING (k) WHERE  id >= $1 "
            "FOR NO KEY UPDATE OF t) AS t");
  EXPECT_EQ(lock_targets("DELETE FROM t x USING u;"),
            "SELECT count(*) FROM (SELECT 1 FROM  t x,  u FOR NO KEY UPDATE OF x) AS t");
  EXPECT_EQ(lock_targets("INSERT INTO t VALUES (1)"), "");
}

TEST(SqlTokens, StayWithinAnyText) {
  constexpr std::array pieces{
      "'",    "\"",   "E'", "\\", "$", "$a$", "$$",   "$1", "/*",    "*/",      "--",     "\n",     " ",
      "(",    ")",    ";",  ".",  ",", "a",   "\xc3", "=",  " set ", "update ", " from ", "delete", "insert into ",
      " as ", " for "};
  std::mt19937 random(92);
  for (int i = 0; i < 20'000; ++i) {
    std::string text;
    for (auto count = random() % 10; count > 0; --count) text += pieces.at(random() % pieces.size());
    const SqlTokens tokens(text);
    const char* rest = text.data();
    for (std::size_t n = 0; n < tokens.size(); ++n) {
      const auto token = tokens[n].text;
      ASSERT_TRUE(!token.empty() && token.data() >= rest) << text;
      rest = token.data() + token.size();
    }
    ASSERT_LE(rest, text.data() + text.size()) << text;
    ASSERT_EQ(lock_targets(text).empty(), !tokens[0].is_any({"update", "delete"})) << text;
    ASSERT_LE(shape_of(text).end, text.size()) << text;
  }
}

}  // namespace
}  // namespace quadrille
