// The demo, the example project, `quadrille dev` and use as a subproject. tests/campaigns/test-install has the slow
// checks.
#include "support/program.hpp"
#include "support/validators.hpp"

#include <gmock/gmock.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace quadrille {
namespace {

class FirstUse : public testing::Test {
 protected:
  /// Runs a script that must succeed in a private folder, and returns its output.
  std::string bash(const std::string& script) const {
    const auto answer = run({"bash", "-euo", "pipefail", "-c",
                             "PATH=$BIN:$PATH; . tools/setup/lib/example.sh; trap stop_dev EXIT; cd \"$WORK\"\n"
                             "trap 'echo \"failed: $BASH_COMMAND\"' ERR\n" +
                                 script},
                            {{"BIN", binaries()}, {"SOURCE", root()}, {"WORK", folder_.path()}});
    EXPECT_EQ(answer.exit_code, 0) << answer.output;
    return answer.output;
  }

  [[nodiscard]] std::filesystem::path work() const { return folder_.path(); }

 private:
  embedded::TemporaryFolder folder_;
};

TEST_F(FirstUse, DemoRunsThenDrawsThenReplays) {
  EXPECT_THAT(
      bash("$SOURCE/tools/local_servers/example-demo $BIN data flow.svg 25 1; grep -q '<svg' flow.svg"),
      testing::ContainsRegex("23 shipped.*Money and stock match.*2. Check.*shipping.Ship.*3. Replay.*PaymentRefunded"));
}

TEST_F(FirstUse, ExampleTakesTheProjectNameAndHasNoFinding) {
  const auto output = bash(R"sh(
    quadrille new project bakery --example
    quadrille new project dairy --example --long
    for project in bakery dairy; do
      quadrille check $project/contracts
      if grep -rE 'webshop|@[a-z]+@' $project; then false; fi
      quadrille dev run --project $project || true
    done
    quadrille new project payment --example && quadrille check payment/contracts
    quadrille new project test --example || test ! -e test)sh");
  EXPECT_THAT(output, testing::HasSubstr("0 errors, 0 warnings"));
  EXPECT_THAT(output, testing::Not(testing::HasSubstr("QDR")));
  EXPECT_THAT(output, testing::HasSubstr("bakery/build/bin/bakery; build it first"));
  EXPECT_THAT(output, testing::HasSubstr("dairy/build/bin/order; build it first"));
  EXPECT_THAT(output, testing::HasSubstr("choose another name"));
}

TEST_F(FirstUse, CardTemplateIsACopyWithItsProviderInTheContainers) {
  const auto output = bash(R"sh(
    quadrille new project bakery --template card && cd bakery
    quadrille check --strict contracts
    for file in services/*pp contracts/*.proto; do cmp $file $SOURCE/${file/\//\/card/}; done
    diff -r -x README.md -x .gitkeep migrations $SOURCE/migrations/card
    diff -r local_providers $SOURCE/services/card/local_providers
    grep -x '## The card example' README.md
    cp compose/compose.yaml ..
    quadrille new participant mail
    cd ..
    quadrille new project --template card --long || test ! -e cardshop
    quadrille new project --template cards || true
    quadrille new project card --example && test -e card/contracts/purchase.proto)sh");
  EXPECT_THAT(output, testing::ContainsRegex("card has no long form.*no example 'cards'; choose purchase or card"));
  EXPECT_EQ(complaints("compose", {work() / "compose.yaml", work() / "bakery/compose/compose.yaml"}), "");
  const auto services = nlohmann::json::parse(yaml_to_json(work() / "compose.yaml")).at("services");
  EXPECT_EQ(services.at("payment").at("network_mode"), "service:bank");
  EXPECT_EQ(services.at("payment").at("environment").at("QUADRILLE_BANK_URL"),
            "http://127.0.0.1:" + services.at("bank").at("environment").at("PORT").get<std::string>());
}

TEST_F(FirstUse, DevExplainsAWrongSettingOrProvider) {
  const auto output = bash(R"sh(
    printf '#!/bin/sh\necho no licence\n' > broken && chmod +x broken
    for wrong in '--set timeout=3s' '--set order.timeout' '--set mail.batch=1' '--provider bank' '--provider Bank=broken' \
        '--provider order=broken' '--provider bank=missing' '--provider bank=broken'; do
      quadrille dev run --no-tracker --service order=$BIN/card $wrong || test $? = 2
    done)sh");
  EXPECT_THAT(output, testing::ContainsRegex("'timeout=3s' is not PARTICIPANT.SETTING=VALUE.*'order.timeout' is not.*"
                                             "no participant 'mail'; choose one of order.*not NAME=PROGRAM.*"
                                             "'Bank' must start.*name of a participant.*missing; build it first.*"
                                             "does not listen.*no licence"));
}

TEST_F(FirstUse, ScaffoldingWritesNoGuardAndExploresEachParticipant) {
  bash(R"sh(
    for form in '' --long; do
      rm -rf bank && quadrille new project bank $form && cd bank
      quadrille check contracts | grep '0 errors, 0 warnings'
      quadrille new participant account
      sed -i 's/^service Account {/& option (quadrille.v1.service_stream).shared = true;/
              s/context: "account"/&, shared: true/' $(find contracts -name '*.proto')
      quadrille new step account.Debit --on desk.DeskOpened --emits Debited --key account_id
      grep -riE 'debited' services
      grep -rE 'system.add<.*Account' services
      grep -rE 'system.when.*OpenDesk' services
      if grep -r already_recorded services; then false; fi
      cd ..
    done)sh");
}

TEST_F(FirstUse, ScaffoldingExtendsAHandWrittenShortProjectOrChangesNothing) {
  const auto output = bash(R"sh(
    quadrille new project --example && cd webshop
    quadrille new participant mail
    sed -i '/^service Mail {/{N;s|.*|service Mail {}  // service Old { }|}' contracts/purchase.proto
    sed -i '/^struct Mail /{N;s|.*|struct Sent { const char* end = "}"; };\nstruct Mail : steps::MailWith<Sent> {};|}' services/steps.hpp
    quadrille new step mail.Tell --on order.OrderCompleted --on OrderCancelled --emits Told --public --kind observer
    quadrille new step mail.Again --after 1h --armed-by Tell --kind observer
    grep -A1 'end = "}";$' services/steps.hpp | grep 'void apply(const Told&)'
    quadrille expand contracts | grep 'rpc Again'
    before=$(find . -type f | sort | xargs cat | md5sum)
    for wrong in 'step mail.Tell --on Told --emits Twice' 'step post.Send --on Told --emits Sent' 'participant mail' \
        'step mail.Send --on Lost --emits Sent' 'step mail.Send --after 1h --armed-by Write --emits Sent' \
        'step mail.Send --command Send --field size:int --emits Sent' 'event mail.Told' 'project test'; do
      quadrille new $wrong && exit 1
    done
    test "$before" = "$(find . -type f | sort | xargs cat | md5sum)")sh");
  EXPECT_THAT(output, testing::ContainsRegex("step Tell already.*no participant 'post'.*Mail already exists.*no event "
                                             "Lost.*no step Write.*no type int.*declares Told already.*another name"));
}

TEST_F(FirstUse, AnInsertedStepPassesEveryToolOrChangesNothing) {
  const auto output = bash(R"sh(
    quadrille new project --example && cd webshop
    quadrille new participant fraud
    sed -i 's|^}  // namespace.*|}|' services/steps_test.cpp
    sed -i 's|^struct Order : .*|struct Placed {\n  void apply(const OrderPlaced\&) {}\n};\n&|' services/steps.hpp
    cp -r contracts ../deployed
    before=$(find . -type f | sort | xargs cat | md5sum)
    for wrong in 'fraud.Screen --before payment.Pay' 'fraud.Screen --before order.Cancel' 'order.Screen --before payment.Charge'; do
      quadrille new step $wrong --on OrderReceived --emits OrderScreened && exit 1
    done
    test "$before" = "$(find . -type f | sort | xargs cat | md5sum)"
    quadrille new step fraud.Screen --before payment.Charge --on OrderReceived --emits OrderScreened --or-fails Blocked --kind query
    sed -i 's/PaymentRefunded refunded = 2;/& Blocked blocked = 3;/; /^message Blocked/s/}/string reason = 2; }/' contracts/purchase.proto
    quadrille check --strict contracts
    quadrille can-deploy contracts --deployed ../deployed
    sed -i '/^message \(PlaceOrder\|OrderPlaced\)/s/cents = \(.\)/amount = \1 [json_name = "cents"]/' ../deployed/purchase.proto
    quadrille diff $SOURCE/contracts/purchase ../deployed
    sed -i 's/ \[json_name = "cents"\]//' ../deployed/purchase.proto
    quadrille diff $SOURCE/contracts/purchase ../deployed && exit 1
    grep -F 'void apply(const OrderPlaced&) {}  // upcast' services/steps.hpp
    grep -F 'all.renamed<OrderReceived>("purchase.OrderPlaced")' services/steps.hpp)sh");
  EXPECT_THAT(output,
              testing::ContainsRegex("no step payment.Pay.*must have one trigger.*cannot have an upcaster.*"
                                     "0 errors, 0 warnings, 0 notes.*deploy in this order: fraud payment order.*"
                                     "add .json_name = \"cents\""));
  EXPECT_THAT(output, testing::Not(testing::HasSubstr("deploy order before")));
}

TEST_F(FirstUse, DevPlaysTheEventsOfOtherTeams) {
  const auto output = bash(R"sh(
    quadrille new project --example --long && cd webshop
    for team in order shipping; do rm -r services/$team contracts/webshop/$team/v1/$team.proto; done
    mkdir -p build/bin && ln -s $BIN/webshop-payment build/bin/payment
    quadrille dev emit order.OrderPlaced '{}' && exit 1
    start_dev ../dev.log quadrille dev run --project . --no-tracker
    quadrille dev emit payment.PaymentCharged '{"order_id": "1"}' && exit 1
    quadrille dev emit order.OrderPlaced '{"order": "1"}' && exit 1
    quadrille dev emit order.OrderPlaced '{}' && exit 1
    saga=$(quadrille dev emit order.OrderPlaced '{"order_id": "1", "account": "ada", "cents": 300}')
    has() { quadrille replay $saga | grep $1; }
    retry has PaymentCharged
    test $saga = "$(quadrille dev emit shipping.ShipmentRefused '{"order_id": "1"}')"
    retry has PaymentRefunded)sh");
  EXPECT_THAT(output, testing::ContainsRegex("does not run.*choose order.OrderCancelled.*not a valid OrderPlaced.*"
                                             "set its order_id"));
}

TEST_F(FirstUse, EachExampleFileFitsOnAScreen) {
  for (const auto& entry : std::filesystem::recursive_directory_iterator(root() / "tools/scaffold/example")) {
    if (!entry.is_regular_file()) continue;
    EXPECT_LE(std::ranges::count(content(entry.path()), '\n'), 50) << entry.path();
  }
}

TEST_F(FirstUse, DevKeepsItsAddressesInAPrivateHomeAndCommandsUseThem) {
  const auto output = bash(R"sh(
    mkdir -m 700 tmp "ada's home" "ada's home/data"
    export TMPDIR=$PWD/tmp QUADRILLE_CLUSTER_TEMPLATE=
    data="$PWD/ada's home/data"
    start_example "$data" $BIN/webshop-{}
    before=$(grep ^export "$data/dev.log")
    stop_dev
    start_example "$data" $BIN/webshop-{}
    test "$before" = "$(cat "$data/env")"
    test "$(stat -c %a "ada's home" "$data/env" | xargs)" = '700 600'
    saga=$(place_order 1 ada book 300)
    retry quadrille saga list --state COMPLETED
    retry quadrille status
    quadrille replay $saga
    quadrille case export --saga $saga --output one.case
    quadrille case what-if --participant order=$BIN/webshop-order
    quadrille archive create all.qarc
    quadrille conform $example/contracts
    quadrille deploy $example/contracts
    cp -r $example/contracts next
    sed -i 's/rpc Complete/rpc Finish/' next/webshop/order/v1/order.proto
    quadrille can-deploy next --deployed $QUADRILLE_NATS_URL
    psql -X "$PAYMENT_DATABASE" -c 'SELECT 1')sh");
  EXPECT_THAT(output, testing::HasSubstr("no saga in flight waits"));
  EXPECT_THAT(output, testing::Not(testing::HasSubstr("no setting reads")));
}

TEST_F(FirstUse, DevReportsABusyFolderABusyPortAndAnInvalidPort) {
  EXPECT_THAT(
      bash(R"sh(
    start_dev one.log quadrille dev --folder one --service a=a
    quadrille dev --folder one --service a=a || true
    mkdir -p two/ports
    cp one/ports/nats-1 two/ports
    echo 70000 > two/ports/postgresql
    quadrille dev --folder two --service a=a || true)sh"),
      testing::ContainsRegex("another `quadrille dev` uses.*nats-1 gets a new one.*postgresql must hold a port"));
}

TEST_F(FirstUse, SubprojectKeepsTheBuildTypeAndBuildsOnlyWhatIsLinked) {
  bash(R"sh(
    quadrille new project --template card
    sed -i "s|^find_package(quadrille.*|add_subdirectory($SOURCE quadrille)|" cardshop/CMakeLists.txt
    cmake -S cardshop -B build -G Ninja -DQUADRILLE_TOOLS=ON -DQUADRILLE_FAULT_POINTS=ON
    grep -x CMAKE_BUILD_TYPE:STRING= build/CMakeCache.txt
    ninja -C build -t commands all > commands
    grep -q quadrille_runtime commands
    if grep -oE 'FAULT_POINTS|-Werror|quadrille_(checker|tracker|estate|shop)' commands; then false; fi)sh");
}

TEST_F(FirstUse, BuildProgressHasTheFirstAndLastStep) {
  EXPECT_THAT(bash(". $SOURCE/tools/setup/lib/progress.sh; printf '[%s/3] x\\ntext\\n' 1 2 3 | show_progress 9999"),
              testing::MatchesRegex("  1 of 3 [^\n]*\n  3 of 3 [^\n]*\n"));
}

TEST_F(FirstUse, DebianRootGetsTheHostCertificatesWithoutKeys) {
  bash(R"sh(
    openssl req -x509 -newkey ed25519 -nodes -subj /CN=proxy -keyout key.pem -out ca.pem
    cat key.pem ca.pem > both.pem
    . $SOURCE/tools/setup/lib/debian.sh
    eval "$(NODE_EXTRA_CA_CERTS=both.pem copy_trust root)"
    openssl verify -CAfile root$NODE_EXTRA_CA_CERTS ca.pem
    if grep 'PRIVATE KEY' root$NODE_EXTRA_CA_CERTS; then false; fi)sh");
}

}  // namespace
}  // namespace quadrille
