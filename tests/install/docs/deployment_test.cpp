// Follows deploy.md in a generated project. Only the servers' addresses differ from the page.
#include "local_servers/embedded/postgres_server.hpp"
#include "page_blocks.hpp"
#include "support/certificates.hpp"
#include "support/validators.hpp"

#include <gmock/gmock.h>

#include <algorithm>
#include <fstream>
#include <pwd.h>
#include <regex>
#include <unistd.h>

namespace quadrille::docs {
namespace {

class DeploymentGuide : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(tool({"new", "project", "--example", "--folder", work_}).exit_code, 0);
    // The example's sources are those of the program `purchase`, so it need not be compiled again.
    create_directories(project_ / "build/bin");
    copy_file(binaries() / "purchase", project_ / "build/bin/webshop");
    for (const auto& block : blocks())
      if (block.is("production")) page_.push_back(block);
    ASSERT_EQ(page_.size(), 10U);
  }

  /// Starts PostgreSQL without any of Quadrille's roles, and configures NATS.
  void prepare_servers() {
    support::Certificates certificates(work_);
    copy_file(certificates.authority("ca").certificate, project_ / "ca.pem");
    const auto server = certificates.signed_by("ca", "server", "IP:127.0.0.1,DNS:127.0.0.1");
    permissions(server.key, std::filesystem::perms::owner_read);
    if (const auto* user = ::getpwnam("postgres"); ::geteuid() == 0 && user != nullptr) {
      ASSERT_EQ(::chown(server.key.c_str(), user->pw_uid, user->pw_gid), 0);
    }
    std::ofstream(work_ / "hba.conf") << "hostssl all all 127.0.0.1/32 scram-sha-256\n";
    postgres_ = std::make_unique<embedded::PostgresServer>(
        embedded::PostgresServer::Options{.folder = work_ / "postgres",
                                          .settings = {{"ssl", "on"},
                                                       {"ssl_cert_file", server.certificate},
                                                       {"ssl_key_file", server.key},
                                                       {"hba_file", work_ / "hba.conf"},
                                                       {"fsync", "off"}}});
    create_directories(work_ / "root/etc");
    std::ofstream(work_ / "root/etc/nats-server.conf")
        << "listen: 127.0.0.1:" << nats_port_ << "\njetstream { store_dir: " << work_ / "nats"
        << " }\ntls { cert_file: " << server.certificate << ", key_file: " << server.key
        << " }\ninclude nats-accounts.conf\n";
  }

  /// The commands of the page's steps with these numbers. Number 7 places the order, 8 prepares for JavaScript,
  /// and 9 and 10 deploy to Kubernetes.
  [[nodiscard]] std::string steps(std::initializer_list<std::size_t> numbers) const {
    std::string script;
    for (const auto number : numbers) {
      const auto& block = page_.at(number - 1);
      script += block.is("await") ? "attempt() {\n" + block.text + "}\nretry attempt\n" : block.text;
    }
    return script;
  }

  void follow(std::string script) const {
    std::map<std::string, std::string> environment({{"SOURCE", root()},
                                                    {"WORK", work_},

                                                    {"NATS_PORT", nats_port_},
                                                    {"PGPASSWORD", "secret"},
                                                    {"PATH", binaries().string() + ":" + std::getenv("PATH")}});
    for (int i = 0; i < 7; ++i) environment["PORTS"] += std::to_string(embedded::free_port()) + " ";
    if (postgres_) {
      environment["SUPERUSER"] = postgres_->conninfo("postgres");
      script = std::regex_replace(script, std::regex("[a-z.]+:5432"), "127.0.0.1:" + std::to_string(postgres_->port()));
      script = std::regex_replace(script, std::regex("[a-z.]+:4222"), "127.0.0.1:" + nats_port_);
    }
    const auto answer =
        run({"bash", "-euo", "pipefail", "-c", ". tests/install/docs/machines.sh; cd $WORK/webshop\n" + script},
            environment);
    EXPECT_EQ(answer.exit_code, 0) << answer.output;
  }

  const embedded::TemporaryFolder folder_;
  const std::filesystem::path work_ = folder_.path();
  const std::filesystem::path project_ = work_ / "webshop";
  const std::string nats_port_ = std::to_string(embedded::free_port());
  std::unique_ptr<embedded::PostgresServer> postgres_;
  std::vector<Block> page_;
};

TEST_F(DeploymentGuide, CompletesAnOrderAfterEightCommands) {
  const auto commands = std::regex_replace(steps({1, 2, 3, 4, 5}) + page_[5].text, std::regex("\\\\\n"), "");
  EXPECT_LE(std::ranges::count(commands, '\n'), 8);
  EXPECT_EQ(commands.find_first_of(";&|"), std::string::npos);
  EXPECT_THAT(steps({7}), ::testing::HasSubstr("Prefer: wait=")) << "a reader pastes the order's commands only once";
  prepare_servers();
  follow(R"sh(
    psql -X "$SUPERUSER" -c "CREATE ROLE admin LOGIN CREATEDB CREATEROLE PASSWORD 'secret'"
    # The program is built already, so only the install rules are needed.
    sed -i '/find_package\|add_subdirectory\|local_providers/d; s/LANGUAGES CXX/LANGUAGES NONE/' CMakeLists.txt
    cmake -B build -G Ninja --log-level=WARNING
    DESTDIR=$WORK/without-secrets cmake --install build
    export QUADRILLE_NATS_URL=left-over://from-quadrille-dev
  )sh" + steps({1, 2, 3, 4, 5, 6, 7}) +
         R"sh(
    retry tracker_shows_the_order http://127.0.0.1:8080
    quadrille parked list --project .
    database_of order | grep verify-full >/dev/null
    refuses 'permission denied for table' psql -X "$(database_of order)" -c 'DELETE FROM quadrille.events'
    for other in payment tracker; do
      refuses 'permission denied for database' psql -X "$(database_of order) dbname=webshop_$other" -c ''
    done
    test -z "$(find production $WORK/root/etc/webshop -perm /077)"
    test "$(ls $WORK/root/etc/webshop | xargs)" = 'ca.pem order.conf payment.conf shipping.conf tracker-token tracker.conf'
    before=$(cat production/*)
  )sh" + steps({1, 3, 4}) +
         R"sh(
    test "$before" = "$(cat production/*)"
    # A checkout that has lost its passwords must not lock out the running services.
    running=$(database_of order)
    rm production/order.conf
  )sh" + steps({1}) +
         R"sh(
    refuses 'keeps its password' quadrille migrate --project . --database-url user=admin
    psql -X "$running" -c '')sh");
}

TEST_F(DeploymentGuide, JavaScriptShipsOnceThroughKillsAndTimeouts) {
  prepare_servers();
  follow(". $SOURCE/tests/system/interop/scenarios.sh; copy_javascript\n" + steps({8}) + "prepare_project\n" +
         steps({1, 2, 3, 4, 5, 6, 7}) + "javascript_has_least_privilege; javascript_survives_kills");
}

TEST_F(DeploymentGuide, EveryCommandWorksBesideTheWireProtocol) {
  prepare_servers();
  follow(". $SOURCE/tests/system/interop/scenarios.sh; copy_javascript\n" + steps({8}) + "prepare_project\n" +
         steps({1, 2, 3, 4, 5, 6, 7}) + "timeouts_end_sagas; try_every_command");
}

TEST_F(DeploymentGuide, EveryCommandWorksBesideJsonSubjects) {
  prepare_servers();
  follow(". $SOURCE/tests/system/interop/scenarios.sh; copy_json_service; prepare_project\n" + steps({1, 2, 3}) +
         "create_json_stream\n" + steps({4, 5, 6, 7}) + "timeouts_end_sagas; try_every_command");
}

TEST_F(DeploymentGuide, NeedsOnlyTheOwnerOfTheDatabases) {
  prepare_servers();
  follow(steps({1, 2}) + R"sh(
    administer() { psql -X "$SUPERUSER" -c "$1"; }
    administer "CREATE ROLE team LOGIN PASSWORD 'secret'"
    migrate='quadrille migrate --project . --database-url user=team'
    refuses 'CREATE DATABASE "webshop_order" OWNER "team"' $migrate
    for name in order payment shipping; do administer "CREATE DATABASE webshop_$name OWNER team"; done
    refuses 'CREATE ROLE "webshop_order"' $migrate
    sed -i -E "s/password='[^']*'/password=secret/; s/dbname='webshop_tracker'/dbname=webshop_order/" production/*.conf
    sed -i -E "s/user='[^']*'/user=team/" production/{order,payment,tracker}.conf
    echo 'CREATE TABLE sales (); grant select on sales to "quadrille_service";' >migrations/payment/0002_sales.sql
    for name in order payment tracker; do quadrille migrate --project . --participant $name; done

    # Shipping gets its roles from the administrator.
    administer "CREATE ROLE quadrille_service; CREATE ROLE webshop_shipping LOGIN PASSWORD 'secret'"
    refuses 'GRANT quadrille_service TO "webshop_shipping"' $migrate
    administer 'GRANT quadrille_service TO webshop_shipping'
    $migrate
  )sh" + steps({4}) +
         R"sh(
    for name in order payment shipping; do
      start_service $name production/$name.conf build/bin/webshop --config production/$name.conf
    done
    start_service tracker production/tracker.conf quadrille-tracker --config production/tracker.conf
  )sh" + steps({6, 7}) +
         "retry tracker_shows_the_order http://127.0.0.1:8080");
}

TEST_F(DeploymentGuide, ComposeCommandsCompleteAnOrderWithoutContainers) {
  prepare_servers();
  follow("cat >compose.json <<'END'\n" + yaml_to_json(project_ / "compose/compose.yaml") + "END\n" + R"sh(
    . $SOURCE/tests/install/docs/containers.sh
    compose_up write-settings
    before=$(cat $WORK/volumes/*/*)
    compose_up write-settings
    test "$before" = "$(cat $WORK/volumes/*/*)"
    psql -X "$SUPERUSER" -c "ALTER ROLE postgres PASSWORD '$(<$WORK/volumes/postgres-settings/postgres-password)'"
    start nats nats-server -c $WORK/volumes/nats-settings/nats-accounts.conf -js -sd $WORK/nats -a 127.0.0.1 -p $NATS_PORT
    for name in prepare-servers order payment shipping tracker; do compose_up $name; done
    for name in order payment shipping; do has_only_own_passwords $name $WORK/volumes/settings; done
    cd $WORK/containers/tracker/srv/webshop
    test "$(echo production/*.conf)" = production/tracker.conf
  )sh" + steps({7}) +
         "retry tracker_shows_the_order https://127.0.0.1:8080 --cacert production/tracker.pem");
}

TEST_F(DeploymentGuide, ComposeFilesRefuseAVolumeOfAnotherPostgresVersion) {
  for (const auto& folder : {project_, root()}) {
    std::ofstream(project_ / "compose.json") << yaml_to_json(folder / "compose/compose.yaml");
    follow(". $SOURCE/tests/install/docs/containers.sh; postgres_checks_its_volume");
  }
}

TEST_F(DeploymentGuide, KubernetesAcceptsTheManifestsAndTheirCommandsCompleteAnOrder) {
  if (!exists(root() / "build/conda")) GTEST_SKIP() << "tools/test --all needs micromamba to install Kubernetes";
  prepare_servers();
  follow(R"sh(
    . $SOURCE/tests/install/docs/containers.sh
    psql -X "$SUPERUSER" -c "CREATE ROLE admin LOGIN CREATEDB CREATEROLE PASSWORD 'secret'"
  )sh" + steps({1, 2, 9}) +
         "start_api_server\n" + steps({10, 7}) + R"sh(
    retry tracker_shows_the_order https://127.0.0.1:8080 --cacert production/tracker.pem
    sed -i "s/:8080/:${ports[0]}/" production/operator.conf
    quadrille saga list --project . --state COMPLETED
    for name in order payment shipping; do has_only_own_passwords $name production; done

    # Kubernetes allows no underscore in a name.
    quadrille new project card_shop --template card --folder .. && cd ../card_shop
    quadrille new participant fraud_check
    cp -r ../webshop/production . && cp production/{order,fraud_check}.conf
    kubectl apply -k .
    kubectl get {deployment,service,poddisruptionbudget}/card-shop-fraud-check
    sed -i s/readinessProbe/readyProbe/ kubernetes/order.yaml
    refuses 'unknown field' kubectl create --dry-run=server -f kubernetes/order.yaml
    for folder in . $SOURCE; do $SOURCE/build/conda/bin/docker-compose -f $folder/compose/compose.yaml config -q; done)sh");
}

TEST_F(DeploymentGuide, SettingsNameMistakesAndGrowWithTheProject) {
  follow(R"sh(
    settings='quadrille export --project . --format settings'
    servers='--nats-url a.example,b.example --database-url host=db.example'
    refuses 'operator.conf is missing' quadrille status --project .
    refuses 'need --nats-url and --database-url' $settings
    refuses 'give only the servers' $settings --nats-url a.example --database-url postgresql://postgres@db.example
    refuses 'must hold PEM certificates' $settings $servers --tls-ca README.md
    test ! -e production
    $settings $servers
    quadrille new participant fraud
    quadrille new step fraud.Screen --on order.OrderPlaced --emits Screened --kind query
    refuses 'fraud.conf is missing' quadrille migrate --project .
    $settings $servers --replicas 3
    grep -x 'http = "127.0.0.1:8084"' production/fraud.conf
    grep -x 'replicas = "3"' production/fraud.conf
    nats-server -t -c production/nats-accounts.conf)sh");
}

TEST_F(DeploymentGuide, UnitAndComposeFileAreValid) {
  EXPECT_EQ(complaints("compose", {project_ / "compose/compose.yaml"}), "");
  follow(R"sh(
    grep -x production .dockerignore
    sed -i -E 's#^ExecStart=[^ ]+#ExecStart=/bin/true#' systemd/*.service systemd/*/*.conf
    systemd-analyze verify --man=no systemd/webshop@{order,tracker}.service 2>&1 | diff /dev/null -
    systemd-analyze security --offline=yes --threshold=15 systemd/webshop@.service)sh");
}

}  // namespace
}  // namespace quadrille::docs
