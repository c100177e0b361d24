#include "core/sql_shape.hpp"

#include "core/sql_tokens.hpp"

#include <gtest/gtest.h>

#include <random>

namespace quadrille {
namespace {

std::string writes_of(std::string_view statement) {
  std::string text;
  for (const auto& table : shape_of(statement).writes) text += table + ";";
  return text;
}

TEST(SqlShape, IgnoresWordsInCommentsAndQuotes) {
  for (const auto* text :
       {"-- the stock\nSELECT n FROM t", "/* UPDATE t /* SET */ */ SELECT 'insert into t' AS \"delete\" FROM t",
        R"(SELECT E'\' FOR UPDATE', $a$ $$ returning $a$, 'it''s; order by' FROM t; -- into)", "(SELECT 1)"}) {
    const auto shape = shape_of(text);
    EXPECT_TRUE(shape.returns_rows && shape.only_reads() && !shape.has_order_by) << text;
  }
  EXPECT_FALSE(asks_for_rows("UPDATE t SET note = 'returning' -- returning"));
  EXPECT_TRUE(shape_of("SELECT n FROM t ORDER/**/BY n").has_order_by);
  EXPECT_FALSE(shape_of("SELECT border by_hand FROM t").has_order_by);
  EXPECT_EQ(shape_of("SELECT ';' ; -- a comment").end, 10U);
}

TEST(SqlShape, NamesTheTablesThatAreWritten) {
  EXPECT_EQ(writes_of("INSERT INTO public.\"Sales\" (id) VALUES (1) ON CONFLICT DO NOTHING"), "Sales;");
  EXPECT_EQ(writes_of("UPDATE ONLY t x SET n = x.n + f(1, 2), at = now() FROM a, b"), "t;");
  EXPECT_EQ(writes_of("INSERT INTO t VALUES (1) ON CONFLICT (id) DO UPDATE SET n = excluded.n + 1"), "t;");
  EXPECT_EQ(writes_of("WITH a AS (DELETE FROM t RETURNING n) INSERT INTO u TABLE a"), "t;u;");
  EXPECT_EQ(writes_of("MERGE INTO t USING u ON true WHEN MATCHED THEN UPDATE SET n = 1"), "t;");
  EXPECT_EQ(writes_of("SELECT n FROM t FOR NO KEY UPDATE SKIP LOCKED"), "");
  EXPECT_EQ(writes_of("SELECT 1; PREPARE p AS DELETE FROM t"), "t;");
}

TEST(SqlShape, TakesAKeywordForANameWherePostgreSqlDoes) {
  EXPECT_EQ(writes_of("SELECT n, delete FROM t WHERE update IS NULL"), "");
  EXPECT_EQ(writes_of("SELECT t.delete FROM t"), "");
  EXPECT_EQ(writes_of("UPDATE set SET n = 1"), "set;");
  EXPECT_FALSE(asks_for_rows("UPDATE t SET n = t.returning"));
}

TEST(SqlShape, OnlyAWriteWithoutAQueryDoesNotRead) {
  for (const auto* text : {"/* SELECT */ insert INTO t VALUES ('select')", "UPDATE t SET n = t.select RETURNING n",
                           "SET LOCAL a.b = 1", "SAVEPOINT a", "BEGIN"})
    EXPECT_FALSE(may_read(text)) << text;
  for (const auto* text :
       {"SELECT 1", "(SELECT 1)", "TABLE t", "CALL p()", "WITH a AS (DELETE FROM t) VALUES (1)",
        "INSERT INTO t SELECT max(n) + 1 FROM t", "UPDATE t SET n = (select 1)", "DELETE FROM t", ""})
    EXPECT_TRUE(may_read(text)) << text;
}

TEST(SqlTokens, StayWithinAnyText) {
  constexpr std::array pieces{"'",
                              "\"",
                              "E'",
                              "\\",
                              "$",
                              "$a$",
                              "$$",
                              "$1",
                              "/*",
                              "*/",
                              "--",
                              "\n",
                              " ",
                              "(",
                              ")",
                              ";",
                              ".",
                              ",",
                              "a",
                              "\xc3",
                              "=",
                              " set ",
                              "update ",
                              " from ",
                              "delete",
                              "insert into ",
                              " as ",
                              " for ",
                              " for update ",
                              "select "};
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
    ASSERT_LE(shape_of(text).end, text.size()) << text;
  }
}

}  // namespace
}  // namespace quadrille
