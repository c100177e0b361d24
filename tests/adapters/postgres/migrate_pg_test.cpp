#include "migrate/migrate.hpp"
#include "migrate/migration_file.hpp"
#include "quadrille/error.hpp"
#include "support/temporary_database.hpp"

#include <gtest/gtest.h>
#include <pqxx/pqxx>

#include <fstream>
#include <iterator>
#include <thread>

namespace quadrille::migrate {
namespace {

namespace fs = std::filesystem;

class Migrate : public ::testing::Test {
 protected:
  Migrate() {
    static int count = 0;
    const auto name = "migrate_" + std::to_string(++count);
    pqxx::connection connection(support::postgres().conninfo("postgres"));
    pqxx::nontransaction work(connection);
    work.exec("CREATE DATABASE " + name);
    url_ = support::postgres().conninfo(name);
    fs::create_directories(folder_.path() / "payment");
    fs::copy(default_folder() / "framework", folder_.path() / "framework", fs::copy_options::recursive);
  }
  void write(const std::string& name, const std::string& sql) const { std::ofstream(folder_.path() / name) << sql; }
  std::vector<std::string> apply(bool dry_run = false) {
    return migrate::apply(url_, find(folder_.path(), "payment"), dry_run);
  }
  std::string refusal() {
    try {
      apply();
    } catch (const Error& error) {
      EXPECT_EQ(error.disposition(), Disposition::stop);
      return error.what();
    }
    return "applied";
  }

  /// The framework's own, however many there are by now.
  static std::size_t frameworks() {
    return static_cast<std::size_t>(std::distance(fs::directory_iterator(default_folder() / "framework"), {}));
  }

  embedded::TemporaryFolder folder_;
  std::string url_;
};

TEST_F(Migrate, GivesWayWhileABackupHoldsItsTable) {
  write("payment/0001_notes.sql", "CREATE TABLE notes (x integer);");
  apply();
  write("payment/0002_more.sql", "ALTER TABLE notes ADD y integer;");
  pqxx::connection backup(url_);
  pqxx::work dump(backup);
  dump.exec("LOCK TABLE notes IN ACCESS SHARE MODE");
  std::vector<std::string> lines;
  const auto while_it_waits = [&](const std::string& line) {
    lines.push_back(line);
    pqxx::connection service(url_);
    pqxx::nontransaction(service).exec("INSERT INTO notes VALUES (1)");
    dump.commit();
  };
  EXPECT_EQ(migrate::apply(url_, find(folder_.path(), "payment"), false, false, while_it_waits).size(), 1U);
  ASSERT_EQ(lines.size(), 1U);
  EXPECT_TRUE(lines[0].starts_with("payment/0002_more.sql waits for a lock")) << lines[0];
}

TEST_F(Migrate, OtherLineEndingsAreNoChange) {
  write("payment/0001_a.sql", "CREATE TABLE a (x integer);\n");
  write("payment/0002_b.sql", "CREATE TABLE b (x integer);\r\n");
  apply();
  write("payment/0001_a.sql", "CREATE TABLE a (x integer);\r\n");
  write("payment/0002_b.sql", "CREATE TABLE b (x integer);\n");
  EXPECT_EQ(refusal(), "applied");
  write("payment/0001_a.sql", "CREATE TABLE a (y integer);\r\n");
  EXPECT_NE(refusal().find("was changed"), std::string::npos);
}

TEST_F(Migrate, RunsOnlyTheUpPartOfOtherTools) {
  write("payment/1.sql", "-- +goose Up\r\nCREATE TABLE a ();\r\n-- +goose Down\r\nDROP TABLE a;\r\n");
  write("payment/2.sql", "-- migrate:down\nDROP TABLE b;\n-- migrate:up transaction:true\nCREATE TABLE b ();");
  write("payment/3.sql", "\xEF\xBB\xBF-- +migrate Up\nCREATE TABLE c ();\n-- +migrate Down\nDROP TABLE c;");
  write("payment/4.sql", "CREATE TABLE d ();\n---- create above / drop below ----\nDROP TABLE d;");
  write("payment/5.sql", "-- Up Migration\nCREATE TABLE e ();\n-- Down Migration\nDROP TABLE e;");
  write("payment/6.up.sql", "-- down\nCREATE TABLE f ();");
  write("payment/6.down.sql", "DROP TABLE f;");
  EXPECT_EQ(apply().size(), frameworks() + 6);
  pqxx::connection connection(url_);
  const auto tables = pqxx::nontransaction(connection).exec(
      "SELECT string_agg(tablename, '' ORDER BY tablename) FROM pg_tables WHERE schemaname = 'public'");
  EXPECT_STREQ(tables[0][0].c_str(), "abcdef");
}

TEST_F(Migrate, CommentThatResemblesAMarkerCutsNothingOff) {
  const auto runs_last_statement = [&](const std::string& start) {
    write("payment/1.sql", start + "\nSELECT 'last';");
    return migrate::read_migration(folder_.path() / "payment/1.sql").sql.find("'last'") != std::string::npos;
  };
  for (const auto* start :
       {"--! Undo records", "--! Undo", "--! Down", "--!down payments", "-- migrate: down payments", "-- migrate:undo",
        "-- migrate:down-payments", "-- //@down", "--! Up to ten rows\n-- down", "--! Ups and downs\n--! Downs follow",
        "-- +goose Up\n-- down", "CREATE TABLE votes (\n-- up\na int,\n-- down\nb int);",
        "DO $$ BEGIN\n  PERFORM 1;\n  -- up\n  PERFORM 2;\n  -- down\nEND $$;", "/*\n-- migrate:down\n*/",
        "SELECT '\n-- +goose Down\n';", "SELECT $a$ $$\n-- +goose Down\n$a$;"})
    EXPECT_TRUE(runs_last_statement(start)) << start;
  for (const auto* start :
       {"-- !Ups\n-- !Downs", "--! Up\n--! Down", "-- //@UNDO", "--//@UNDO the table", "-- +migrate Down notransaction",
        "-- migrate:up\nSELECT 1\n-- migrate:down transaction:false", "-- migrate: down", "-- +goose Down\n-- up",
        "/* Ada's */\nSET lock_timeout = 1; -- it's short\n-- Up\nSELECT E'\\'', '\\', 1 AS a$b$\n-- Down"})
    EXPECT_FALSE(runs_last_statement(start)) << start;
}

TEST_F(Migrate, AppliesWhatIsMissingOnceAndInOrder) {
  write("payment/0001_notes.sql", "CREATE TABLE notes (x integer);");
  const auto first = apply();
  ASSERT_EQ(first.size(), frameworks() + 1);
  EXPECT_EQ(first.front(), "framework/0001_events.sql");
  EXPECT_EQ(first.back(), "payment/0001_notes.sql");
  EXPECT_TRUE(apply().empty());
  write("payment/0002_more.sql", "ALTER TABLE notes ADD y integer;");
  EXPECT_EQ(apply(), std::vector<std::string>{"payment/0002_more.sql"});
}

TEST_F(Migrate, TakesTheFrameworksFromWhereItIsInstalledWhenAProjectHasItsOwnOnly) {
  fs::remove_all(folder_.path() / "framework");
  write("payment/0001_notes.sql", "CREATE TABLE notes (x integer);");
  const auto applied = apply();
  EXPECT_EQ(applied.front(), "framework/0001_events.sql");
  EXPECT_EQ(applied.back(), "payment/0001_notes.sql");
}

TEST_F(Migrate, OnlySaysWhatItWouldDoWhenDry) {
  EXPECT_EQ(apply(true).size(), frameworks());
  EXPECT_EQ(apply(true).size(), frameworks());
}

TEST_F(Migrate, RefusesAnAppliedFileThatWasChangedOrIsGone) {
  write("payment/0001_notes.sql", "CREATE TABLE notes (x integer);");
  apply();
  write("payment/0001_notes.sql", "CREATE TABLE notes (x bigint);");
  EXPECT_NE(refusal().find("payment/0001_notes.sql was changed after it was applied"), std::string::npos);
  fs::remove(folder_.path() / "payment/0001_notes.sql");
  EXPECT_NE(refusal().find("payment/0001_notes.sql was applied to this database but its file is gone"),
            std::string::npos);
}

TEST_F(Migrate, RollsBackAMigrationThatFails) {
  write("payment/0001_broken.sql", "CREATE TABLE half (x integer); SELECT 1/0;");
  EXPECT_NE(refusal().find("payment/0001_broken.sql failed and was rolled back"), std::string::npos);
  write("payment/0001_broken.sql", "CREATE TABLE half (x integer);");
  EXPECT_EQ(apply(), std::vector<std::string>{"payment/0001_broken.sql"});
}

TEST_F(Migrate, RunsNoFunctionThatSomebodyHasPutUnderItsOwn) {
  {
    pqxx::connection connection(url_);
    pqxx::nontransaction(connection)
        .exec(
            "CREATE FUNCTION public.pg_advisory_lock(integer) RETURNS void LANGUAGE plpgsql AS "
            "$$ BEGIN RAISE EXCEPTION 'runs as %', current_user; END $$");
  }
  write("payment/0001_notes.sql", "CREATE TABLE notes (x integer);");
  EXPECT_EQ(refusal(), "applied");
  pqxx::connection connection(url_);
  EXPECT_TRUE(pqxx::nontransaction(connection).exec("SELECT * FROM public.notes").empty()) << "where its owner looks";
}

TEST_F(Migrate, RepeatsNoUrlThatItCannotRead) {
  url_ = "postgresql://owner:p%ss@localhost/db";
  EXPECT_EQ(refusal().find("p%ss"), std::string::npos) << refusal();
}

TEST_F(Migrate, MayBeRunBySeveralAtOnce) {
  std::atomic<std::size_t> applied{0};
  {
    std::vector<std::jthread> all;
    for (int i = 0; i < 4; ++i) all.emplace_back([&] { applied += apply().size(); });
  }
  EXPECT_EQ(applied, frameworks());
}

}  // namespace
}  // namespace quadrille::migrate
