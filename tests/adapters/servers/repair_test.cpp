// The commands that error messages recommend, and line endings in secret files.
#include "adapters/servers/helpers.hpp"
#include "adapters/servers/shop.hpp"
#include "migrate/migrate.hpp"
#include "postgres/postgres_store.hpp"
#include "postgres/replication/tailing_source.hpp"
#include "support/program.hpp"
#include "support/temporary_database.hpp"

#include <fstream>

namespace quadrille::servers {
namespace {

class Repair : public ::testing::Test {
 protected:
  void run_migrate(std::vector<std::string> arguments) const {
    arguments.insert(arguments.begin(), {"migrate", "--database-url", owner_});
    const auto result = tool(arguments);
    EXPECT_EQ(result.exit_code, 0) << result.output;
  }
  [[nodiscard]] std::unique_ptr<Store> connect() const { return postgres::connect({.url = database_.service_url()}); }

  const support::TemporaryDatabase database_;
  const std::string owner_ = database_.owner_url();
  const embedded::TemporaryFolder folder_;
};

TEST_F(Repair, ServiceRoleRestoresExactlyThePrivilegesOfTheMigrations) {
  const std::string privileges =
      "SELECT string_agg(name || ' ' || privilege_type, E'\\n' ORDER BY name, privilege_type) FROM ("
      "SELECT relname, relacl FROM pg_class UNION ALL SELECT proname, proacl FROM pg_proc UNION ALL "
      "SELECT attname, attacl FROM pg_attribute UNION ALL SELECT nspname, nspacl FROM pg_namespace) AS o (name, acl), "
      "aclexplode(acl) WHERE grantee = 'quadrille_service'::regrole";
  const auto before = sql(owner_, privileges);
  sql(owner_, "DROP OWNED BY quadrille_service; REVOKE quadrille_service FROM tester");
  ASSERT_EQ(sql(owner_, privileges), "");
  EXPECT_THAT(error_of([&] { return connect(); }).what(), HasSubstr("quadrille migrate --service-role"));
  run_migrate({"--service-role", "tester"});
  EXPECT_EQ(sql(owner_, privileges), before);
  EXPECT_NE(connect(), nullptr);
}

TEST_F(Repair, ServiceRoleReportsWhatItCannotDo) {
  EXPECT_THAT(tool({"migrate", "--database-url", owner_, "--service-role", "unknown"}).output,
              HasSubstr("add --service-password-file"));
  EXPECT_THAT(tool({"migrate", "--database-url", database_.service_url(), "--service-role", "tester"}).output,
              HasSubstr("must be owner"));
}

TEST_F(Repair, MigrateCreatesAMissingSchema) {
  sql(owner_, "SET client_min_messages = warning; DROP SCHEMA quadrille CASCADE");
  EXPECT_THAT(error_of([&] { return connect(); }).what(), HasSubstr("`quadrille migrate`"));
  run_migrate({});
  EXPECT_NE(connect(), nullptr);
}

TEST_F(Repair, LogTailingCommandsNeedNoParticipantMigrations) {
  std::filesystem::create_directory(folder_.path() / "own");
  std::ofstream(folder_.path() / "own/0001.sql") << "CREATE TABLE notes ();";
  migrate::apply(owner_, migrate::find(folder_.path(), "own"), false);
  const auto store = connect();
  const auto tail = [&] { return postgres::tail(*store, {.url = database_.service_url()}, {}); };
  EXPECT_THAT(error_of(tail).what(), HasSubstr("quadrille migrate --log-tailing"));
  run_migrate({"--log-tailing", "--service-role", "tester"});
  EXPECT_NE(tail(), nullptr);
  EXPECT_THAT(postgres::forgotten_slot(*store), HasSubstr("quadrille migrate --drop-log-tailing"));
  run_migrate({"--drop-log-tailing"});
  EXPECT_EQ(postgres::forgotten_slot(*store), "");
}

TEST_F(Repair, PasswordFileMayEndInCrLf) {
  std::ofstream(folder_.path() / "password") << "secret\r\n";
  run_migrate({"--service-role", "windows", "--service-password-file", folder_.path() / "password"});
  EXPECT_EQ(sql(owner_ + " user=windows password=secret", "SELECT current_user"), "windows");
}

TEST(SecretFiles, TokenMayEndInCrLf) {
  Shop shop;
  const auto file = shop.system().services().back().environment.at("QUADRILLE_TOKEN_FILE");
  const std::string token(40, 'a');
  std::ofstream(file) << token << "\r\n";
  shop.start();
  std::ofstream(file) << token << "\n";
  const auto result = tool({"rebuild", "--tracker", "http://" + shop.system().http("tracker"), "--token-file", file,
                            "--why", "to test the token file"});
  EXPECT_EQ(result.exit_code, 0) << result.output;
}

}  // namespace
}  // namespace quadrille::servers
