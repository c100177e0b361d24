// What PostgreSQL's errors mean to the caller and to the operator.
#include "postgres/translate.hpp"

#include "adapters/failure.hpp"

#include <gtest/gtest.h>

namespace quadrille::postgres {
namespace {

TEST(SqlStates, DecideTheDispositionTheClassAndTheAdvice) {
  const std::string migrate = "; the schema is missing or old: run `quadrille migrate` on this database";
  struct Case {
    std::vector<std::string> states;
    std::string kind;
    bool is_about_data = false;
    std::string advice{};
  };
  for (const auto& one : std::vector<Case>{
           {{"", "08006", "25P02", "26000", "2D000", "3B001", "40001", "55P03", "57P01", "58030", "72000", "F0000",
             "HV000", "XX000"},
            "retry technical"},
           {{"P0001", "09000", "38001", "39P01"}, "retry technical", true},
           {{"53100", "53300", "57014"}, "retry overload"},
           {{"25006"}, "retry technical", false, "; the server is a standby or read-only, reconnecting"},
           {{"21000", "22001", "23505", "44000", "54000"}, "park technical", true},
           {{"0A000", "42601"}, "stop configuration"},
           {{"42P01", "3F000", "42883"}, "stop configuration", false, migrate},
           {{"28P01", "28000"}, "stop configuration", false, "; correct user and password in the setting database-url"},
           {{"3D000"},
            "stop configuration",
            false,
            "; correct the database's name in the setting database-url, or create it"}})
    for (const auto& state : one.states) {
      EXPECT_EQ(described(failure_of("go", state, "no\nLINE 1: secret")),
                one.kind + ": PostgreSQL: failed to go: no" + one.advice)
          << state;
      EXPECT_EQ(rejects_data(state), one.is_about_data) << state;
    }
}

TEST(SqlStates, MissingPrivilegeOnAnOwnObjectGetsItsGrant) {
  for (const auto& [object, statement, grant] : std::vector<std::array<std::string, 3>>{
           {"table t", "SELECT * FROM t", "SELECT ON TABLE t"},
           {"view t", "INSERT INTO t VALUES (1) ON CONFLICT (a) DO UPDATE SET a = 2",
            "SELECT, INSERT, UPDATE ON TABLE t"},
           {"table t", "delete from t", "SELECT, DELETE ON TABLE t"},
           {"table t", "TRUNCATE t", "SELECT, TRUNCATE ON TABLE t"},
           {"schema s", "", "USAGE ON SCHEMA s"},
           {"sequence s", "", "USAGE ON SEQUENCE s"},
           {"function f", "", "EXECUTE ON ROUTINE f"},
           {"procedure p", "", "EXECUTE ON ROUTINE p"},
           {"Tabelle t", "", "... ON ..."},
           {"schema quadrille", "", ""},
           {"table outbox", "DELETE FROM quadrille.outbox", ""}})
    EXPECT_EQ(
        with_grant_advice(failure_of("go", "42501", "permission denied for " + object).what(), statement),
        "PostgreSQL: failed to go: permission denied for " + object +
            (grant.empty()
                 ? "; the role lacks a privilege: run `quadrille migrate --service-role ...` on this database"
                 : "; as the owner, grant what the step needs, such as `GRANT " + grant + " TO quadrille_service`"));
  EXPECT_EQ(with_grant_advice("another error", ""), "another error");
}

}  // namespace
}  // namespace quadrille::postgres
