#include "core/base64.hpp"
#include "core/hmac.hpp"
#include "quadrille/signature.hpp"
#include "runtime/control/acts.hpp"
#include "runtime/control/control_messages.hpp"
#include "runtime/control/questions.hpp"
#include "runtime/exports/exports.hpp"
#include "runtime/http_api/openapi.hpp"
#include "support/validators.hpp"
#include "system/http_api/licence.hpp"

#include <pqxx/pqxx>

#include <fstream>
#include <future>

namespace licence {
namespace {

using ::testing::HasSubstr;

class Notices : public Shop {
 protected:
  Notices() {
    key_.set("secret");
    auto& edge = edge_;
    const auto& key = key_;
    const auto verify = quadrille::hmac_signature(key, "X-Signature");
    // clang-format off
    edge.notice<PaymentNotice>("/bank", "Confirm",
        {.id = "id", .data = "data.object", .verify = verify, .when = {{"type", "payment.succeeded"}}});
    edge.notice<CancelSale>("/bank", "Cancel",
        {.id = "id", .data = "data.object", .verify = verify, .when = {{"type", "payment.failed"}}, .may_be_dropped = true});
    // clang-format on
    edge.notice<TransferNotice>("/transfers", "Book", {.id = quadrille::no_id, .verify = verify});
    edge.notice<TransferNotice>("/batch", "Book",
                                {.id = "items.*.id",
                                 .data = "items.*.transfer",
                                 .verify = verify,
                                 .when = {{"items.*.kind", "credit"}, {"items.*.kind", "instant"}, {"live", "true"}}});
    edge.notice<PaymentNotice>("/late", "Confirm",
                               {.id = "id", .data = "data.object", .verify = verify, .keep = std::chrono::seconds(1)});
    edge.notice<TransferNotice>(
        "/brief", "Book", {.id = quadrille::no_id, .data = "*", .verify = verify, .keep = std::chrono::seconds(1)});
  }
  ~Notices() override { stop(); }

  httplib::Response deliver(const std::string& path, const std::string& body,
                            const std::string& type = "application/json") {
    const auto signature = quadrille::to_base64(quadrille::hmac(quadrille::Digest::sha256, "secret", body));
    return post(path, body, {{"X-Signature", signature}, {"Content-Type", type}});
  }
  static std::string event(const std::string& id, const std::string& type, const std::string& sale) {
    const nlohmann::json object{{"id", "pay_" + sale}, {"sale_id", sale}, {"payer", "Ada Lovelace"}};
    return nlohmann::json{{"id", id}, {"type", type}, {"data", {{"object", object}}}}.dump();
  }
  int pay(const std::string& sale, const std::string& id = "e1") {
    return deliver("/bank", event(id, "payment.succeeded", sale)).status;
  }
  void buy(const std::string& sale, bool at_once = false) {
    ASSERT_EQ(post("/sales", nlohmann::json{{"sale_id", sale}, {"at_once", at_once}}.dump()).status, 201);
  }
  void open_sale(const std::string& sale) {
    buy(sale);
    ASSERT_TRUE(reaches(sale, "Bought Requested"));
  }
  bool stores(int count, const std::string& condition = "true") {
    return quadrille::eventually([&] {
      return as_owner("SELECT count(*) FROM quadrille.waiting WHERE consumer = 'sales/notices' AND " + condition) ==
             std::to_string(count);
    });
  }
  int counted(const std::string& result) {
    const auto name = R"(webhook_notices_total{participant="counter",result=")" + result + "\"} ";
    const auto metrics = get("/metrics").body;
    return metrics.contains(name) ? std::stoi(metrics.substr(metrics.find(name) + name.size())) : 0;
  }
  bool counts(const std::string& result, int count) {
    return quadrille::eventually([&] { return counted(result) == count; });
  }
  /// A notice that runs during its request is also stored if it is slow, and that copy then counts too.
  bool counts_at_least(const std::string& result, int count) {
    return quadrille::eventually([&] { return counted(result) >= count; });
  }
  std::vector<quadrille::WaitingMessage> stored() {
    return store_->begin()->pending().look(quadrille::runtime::notice_queue("sales"), {}, 10);
  }
  quadrille::runtime::Acts acts() { return {*store_, clock_, {"sales", ""}, {"ada", "a test"}}; }

  quadrille::Secret key_{"notice-test-key", ""};
};

TEST_F(Notices, RunOnceWhetherTheyComeInTimeOrTwice) {
  start();
  open_sale("1");
  for (const auto* id : {"e1", "e1", "e2"}) EXPECT_EQ(pay("1", id), 200);
  EXPECT_TRUE(reaches("1", "Bought Requested Paid"));
  EXPECT_TRUE(stores(0));
  EXPECT_EQ(pay("1"), 200);
  EXPECT_TRUE(counts_at_least("duplicate", 3));
  EXPECT_TRUE(counts("handled", 1));
  EXPECT_EQ(history("1"), "Bought Requested Paid");
}

TEST_F(Notices, EarlyOnesOutliveARestartAndRunWhenTheirWaitOpens) {
  start();
  EXPECT_EQ(pay("1"), 200);
  EXPECT_EQ(deliver("/transfers", R"({"sale_id": "2"})").status, 200);
  stop();
  as_owner("UPDATE quadrille.waiting SET due_at = now() + interval '1 hour'");  // so only the wake-up helps
  start();
  for (const auto* sale : {"1", "2"}) {
    buy(sale);
    EXPECT_TRUE(reaches(sale, "Bought Requested Paid")) << sale;
  }
  EXPECT_TRUE(stores(0));
}

TEST_F(Notices, InvalidSignaturesAreReportedWithoutACriticalAlert) {
  start();
  for (int i = 0; i < 5; ++i) EXPECT_EQ(post("/bank", event("e1", "payment.succeeded", "1")).status, 401);
  if (!service_) FAIL();
  const auto cause = service_->webhook_failure();
  service_->health().report("webhooks", cause);  // as the program's periodic check does
  EXPECT_THAT(cause, HasSubstr("invalid signature"));
  EXPECT_THAT(get("/metrics").body, HasSubstr("webhooks_at_risk{participant=\"counter\"} 1"));
  EXPECT_EQ(body_of("/ready")["webhooks"], "failing");
  EXPECT_THAT(get("/metrics").body, ::testing::Not(HasSubstr("check=\"webhooks\"")));
}

TEST_F(Notices, OtherTypesAreAcknowledgedAndNothingUnverifiedIsStored) {
  start();
  EXPECT_EQ(deliver("/bank", R"({"type": "balance.available", "data": {"object": {"cents": 5}}})").status, 200);
  EXPECT_EQ(post("/bank", event("e1", "payment.succeeded", "1"), {{"X-Signature", "wrong"}}).status, 401);
  EXPECT_EQ(post("/bank", event("e1", "payment.succeeded", "1")).status, 401);
  for (const auto& [body, cause] : std::map<std::string, std::string>{
           {"{", "not a valid notice"},
           {R"({"type": "payment.succeeded", "data": {"object": {"id": "p"}}})", "no delivery id at id"},
           {R"({"type": "payment.succeeded", "id": 1})", "no member data.object"},
           {R"({"type": "payment.succeeded", "id": 1, "data": {"object": {}}})", "key field is empty"},
           {event("e1", "payment.succeeded", std::string(70'000, 'x')), "exceed 64 KiB"}}) {
    const auto response = deliver("/bank", body);
    EXPECT_EQ(response.status, 400) << cause;
    EXPECT_THAT(response.body, HasSubstr(cause));
  }
  EXPECT_TRUE(stored().empty());
  EXPECT_TRUE(counts("ignored", 1));
  EXPECT_TRUE(counts("unverified", 2));
  EXPECT_TRUE(counts("invalid", 5));
}

TEST_F(Notices, PaymentAfterTheEndIsParkedAndAFailureIsDropped) {
  start();
  open_sale("1");
  EXPECT_EQ(deliver("/bank", event("e1", "payment.failed", "1")).status, 200);
  ASSERT_TRUE(reaches("1", "Bought Requested Lapsed"));
  EXPECT_EQ(deliver("/bank", event("e2", "payment.failed", "1")).status, 200);
  EXPECT_TRUE(counts_at_least("dropped", 1));
  EXPECT_EQ(pay("1", "e3"), 200);
  ASSERT_TRUE(stores(1, "state = 4"));
  EXPECT_EQ(pay("1", "e3"), 200);
  const auto listed = quadrille::runtime::Questions("sales", *store_).list({});
  ASSERT_EQ(listed.message_size(), 1);
  const auto& parked = listed.message(0);
  EXPECT_THAT(parked.reason(), HasSubstr("its wait is over"));
  EXPECT_EQ(parked.saga_id(), as_owner("SELECT saga_id FROM quadrille.events WHERE type = 'quadrille.v1.StepStuck'"));
  EXPECT_THAT(quadrille::runtime::in_full(stored().at(0)).payload_json(), HasSubstr("pay_1"));
  EXPECT_TRUE(acts().discard(parked.message_id()));
  EXPECT_TRUE(stored().empty());
}

TEST_F(Notices, ReportOfAPaymentThatSucceededAtOnceIsNotParked) {
  start();
  buy("1", true);
  ASSERT_TRUE(reaches("1", "Bought Paid"));
  EXPECT_EQ(deliver("/transfers", R"({"sale_id": "1"})").status, 200);
  EXPECT_TRUE(counts("duplicate", 1));
  EXPECT_TRUE(stores(0));
}

TEST_F(Notices, AReaderMayNameThePaymentByTheKeyOfItsSaga) {
  sales_.names_its_key = true;
  start();
  open_sale("1");
  for (int copy = 0; copy < 2; ++copy) EXPECT_EQ(deliver("/transfers", R"({"sale_id": "1"})").status, 200);
  EXPECT_TRUE(reaches("1", "Bought Requested Paid"));
  EXPECT_TRUE(stores(0));
}

TEST_F(Notices, RequestWithTooManyElementsIsRefusedAsAWhole) {
  start();
  std::string body = R"([{"sale_id": "1"})";
  for (int i = 0; i < 50'000; ++i) body += ",{}";
  const auto response = deliver("/brief", body + "]");
  EXPECT_EQ(response.status, 400);
  EXPECT_THAT(response.body, HasSubstr("the body has 50001 elements, and the limit is 50000"));
  EXPECT_TRUE(counts("invalid", 1));
  EXPECT_THAT(get("/metrics").body, ::testing::Not(HasSubstr("result=\"dropped\"")));
  EXPECT_TRUE(stored().empty());
}

TEST_F(Notices, UnclaimedOnesAreParkedAndRunIfTheirSagaAppears) {
  start();
  EXPECT_EQ(deliver("/late", event("e1", "payment.succeeded", "x")).status, 200);
  ASSERT_TRUE(stores(1, "state = 4"));
  EXPECT_THAT(stored().at(0).reason, HasSubstr("it runs if that still happens"));
  ASSERT_EQ(post("/sales", R"({"sale_id": "x", "account": "ada"})").status, 201);
  EXPECT_TRUE(reaches("x", "Bought Requested Paid"));
  EXPECT_TRUE(stores(0));
}

TEST_F(Notices, ADiscardedOneKeepsItsContentAndItsIdOutlastsAWeek) {
  const auto body = event("e1", "payment.succeeded", "unclaimed");
  start();
  EXPECT_EQ(deliver("/late", body).status, 200);
  ASSERT_TRUE(stores(1, "state = 4"));
  ASSERT_TRUE(acts().discard(stored().at(0).message_id));
  EXPECT_EQ(as_owner("SELECT count(*) FROM quadrille.audit WHERE position('unclaimed' IN original) > 0"), "1");
  as_owner("DELETE FROM quadrille.idempotency_keys WHERE expires_at < now() + interval '1 week'");
  EXPECT_EQ(deliver("/late", body).status, 200);
  EXPECT_TRUE(counts("duplicate", 1));
  EXPECT_TRUE(stores(0));
}

TEST_F(Notices, ADeliveryDuringTheDiscardDoesNotBringOneBack) {
  const auto someone_waits_for = [this](const std::string& lock) {
    return quadrille::eventually([&] {
      return as_owner("SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event = '" +
                      lock + "'") != "0";
    });
  };
  start();
  // After its first runs, the step runs in the transaction that reads its notice.
  for (const auto* sale : {"a", "b", "c", "d"}) {
    open_sale(sale);
    EXPECT_EQ(pay(sale, sale), 200);
    ASSERT_TRUE(reaches(sale, "Bought Requested Paid"));
  }
  open_sale("1");
  EXPECT_EQ(deliver("/bank", event("e1", "payment.failed", "1")).status, 200);
  ASSERT_TRUE(reaches("1", "Bought Requested Lapsed"));
  EXPECT_EQ(pay("1", "e2"), 200);
  ASSERT_TRUE(stores(1, "state = 4") && stores(1));
  {
    // The discard has locked the notice when it comes to write its audit entry.
    pqxx::connection rival(database_.owner_url());
    pqxx::work locking(rival);
    locking.exec("LOCK TABLE quadrille.audit IN SHARE MODE");
    auto discard = std::async(std::launch::async, [&] { return acts().discard(stored().at(0).message_id); });
    EXPECT_TRUE(someone_waits_for("relation"));
    auto delivery = std::async(std::launch::async, [&] { return pay("1", "e2"); });
    EXPECT_TRUE(someone_waits_for("transactionid"));
    locking.commit();
    EXPECT_TRUE(discard.get());
    EXPECT_EQ(delivery.get(), 200);
  }
  EXPECT_TRUE(stores(0));
  EXPECT_EQ(as_owner("SELECT count(*) FROM quadrille.events WHERE type = 'quadrille.v1.StepStuck'"), "1");
}

TEST_F(Notices, TheIdOfAHandledOneOutlastsAWeek) {
  start();
  open_sale("1");
  EXPECT_EQ(pay("1"), 200);
  ASSERT_TRUE(reaches("1", "Bought Requested Paid"));
  EXPECT_EQ(as_owner("SELECT count(*) FROM quadrille.idempotency_keys WHERE expires_at > now() + interval '1 year'"),
            "1");
}

TEST_F(Notices, OneOfAKnownSaleIsParkedIfItsWaitDoesNotOpen) {
  start();
  ASSERT_EQ(post("/sales", R"({"sale_id": "1", "account": "slow"})").status, 201);
  EXPECT_EQ(deliver("/brief", R"([{"sale_id": "1"}])").status, 200);
  ASSERT_TRUE(stores(1, "state = 4"));
  EXPECT_THAT(stored().at(0).reason, HasSubstr("its wait has not opened in time"));
}

TEST_F(Notices, FailingStepIsRetriedThenParkedWithoutPersonalData) {
  settings_.max_attempts = 2;
  settings_.first_retry = std::chrono::milliseconds(1);
  sales_.is_broken = true;
  start();
  open_sale("1");
  EXPECT_EQ(pay("1"), 200);
  ASSERT_TRUE(stores(1, "state = 4 AND attempts = 2"));
  EXPECT_EQ(stored().at(0).reason, "no account of (personal)");
  sales_.is_broken = false;
  EXPECT_TRUE(acts().retry(stored().at(0).message_id));
  EXPECT_TRUE(reaches("1", "Bought Requested Paid"));
  EXPECT_TRUE(stores(0));
  EXPECT_EQ(as_owner("SELECT count(*) FROM quadrille.events WHERE type = 'quadrille.v1.StepResumed'"), "1");
}

TEST_F(Notices, FullStorageRefusesNoticesUntilThereIsRoom) {
  as_owner(
      "INSERT INTO quadrille.waiting (consumer, message_id, category, key, version, state, reason, attempts, due_at, "
      "subject, headers, payload, kind) SELECT 'sales/notices', n, '', '', 0, 1, '', 1, now() + interval '1 day', '', "
      "'', '', 'notice' "
      "FROM generate_series(1, " +
      std::to_string(quadrille::runtime::NoticeHealth::max_stored) + ") AS n");
  start();
  EXPECT_TRUE(quadrille::eventually([&] { return pay("early") == 503; }));
  open_sale("1");
  EXPECT_EQ(pay("1", "e2"), 200) << "it needs no storage";
  as_owner("DELETE FROM quadrille.waiting WHERE consumer = 'sales/notices'");
  EXPECT_TRUE(quadrille::eventually([&] { return pay("early") == 200; }));
  EXPECT_TRUE(reaches("1", "Bought Requested Paid"));
}

TEST_F(Notices, EachWantedElementOfAnArrayIsANotice) {
  start();
  const auto* const body = R"({"live": true, "items": [
      {"id": 1, "kind": "credit", "transfer": {"sale_id": "a"}}, {"id": 2, "kind": "debit", "transfer": {"sale_id": "b"}},
      {"id": 3, "kind": "credit", "transfer": {"sale_id": "c", "cents": "many"}},
      {"id": 4, "kind": "instant", "transfer": {"sale_id": "d"}}]})";
  for (int i = 0; i < 2; ++i) EXPECT_THAT(deliver("/batch", body).body, HasSubstr("field cents must be"));
  EXPECT_THAT(deliver("/batch", R"({"live": false, "items": [{"kind": "credit"}]})").body, HasSubstr("ignored"));
  EXPECT_THAT(deliver("/batch", R"({"live": true, "items": {}})").body, HasSubstr("ignored"));
  EXPECT_THAT(deliver("/brief", "{}").body, HasSubstr("the body is not an array"));
  EXPECT_EQ(as_owner("SELECT string_agg(key, ' ' ORDER BY key) FROM quadrille.waiting"), "a d");
}

TEST_F(Notices, FormsMeanTheSameAsJson) {
  start();
  const std::string form = "application/x-www-form-urlencoded; charset=UTF-8";
  for (const auto& [body, fields] : std::map<std::string, std::string>{
           {"sale_id=a+b%26%C3%A4&cents=5&tags=x&is_test=true&other=%E4",
            "sale_id: 'a b&ä' cents: 5 tags: 'x' is_test: true"},
           {"\xEF\xBB\xBFsaleId=007&cents=&tags=y&tags=x&\r\n", "sale_id: '007' tags: ['y', 'x']"},
           {"sale_id=1&tags%5B%5D=x&tags[]=z\n", "sale_id: '1' tags: ['x', 'z']"},
           {R"( {"sale_id": "curl"})", "sale_id: 'curl'"}}) {
    ASSERT_EQ(deliver("/transfers", body, form).status, 200) << body;
    EXPECT_EQ(stored().at(0).message.payload, quadrille::testing::message<TransferNotice>(fields).SerializeAsString())
        << body;
    as_owner("DELETE FROM quadrille.waiting");
  }
  for (const auto& [body, cause] : std::map<std::string, std::string>{{"sale_id=%E4", "not UTF-8"},
                                                                      {"sale_id=1&sale_id=2", "sale_id"},
                                                                      {"sale_id=1&a=1&a[b]=2", "not an object"},
                                                                      {"=1", "name in the form is empty"}})
    EXPECT_THAT(deliver("/transfers", body, form).body, HasSubstr(cause)) << body;
  EXPECT_EQ(deliver("/bank", "id=e1&type=payment.succeeded&data[object][id]=pay_7", form).status, 200);
  EXPECT_EQ(stored().at(0).stream.key, "pay_7");
}

TEST_F(Notices, ReadAnIdFromAFormAndFromOneElementOfAnArray) {
  const auto verify = quadrille::hmac_signature(key_, "X-Signature");
  edge_.notice<TransferNotice>("/form", "Book", {.id = "sale_id", .verify = verify});
  edge_.notice<TransferNotice>("/array", "Book", {.id = "items.1.id", .data = "items.1", .verify = verify});
  start();
  const auto* const array = R"({"items": [{}, {"id": 7, "sale_id": "2"}]})";
  EXPECT_EQ(deliver("/array", R"({"items": [{}]})").status, 400);
  open_sale("1");
  open_sale("2");
  EXPECT_EQ(post("/array", array, {{"X-Signature", "wrong"}}).status, 401);
  EXPECT_EQ(deliver("/form", "sale_id=1", "application/x-www-form-urlencoded").status, 200);
  EXPECT_EQ(deliver("/array", array).status, 200);
  EXPECT_TRUE(counts("handled", 2));
}

TEST_F(Notices, FaultyDeclarationStopsTheStart) {
  const auto valid = edge_;
  const auto verify = quadrille::hmac_signature(key_, "X-Signature");
  const auto expect_stop = [&](const char* path, const char* step, const quadrille::NoticeOptions& options,
                               const char* cause) {
    edge_ = valid;
    edge_.notice<TransferNotice>(path, step, options);
    expect_no_start(cause);
  };
  expect_stop("/bad", "Book", {}, "notice /bad: set `verify`");
  expect_stop("/bad", "Confirm", {.verify = verify}, "name a step whose command is licence.TransferNotice");
  expect_stop("/bad", "Boock", {.verify = verify}, "Boock");
  expect_stop("/bad", "Book", {.id = "id", .data = "items.*", .verify = verify}, "needs its own id");
  expect_stop("/bad", "Book", {.id = "id", .verify = verify, .when = {{"*.type", "a"}}}, "write one in `data` too");
  expect_stop("/bad", "Book", {.verify = verify, .keep = {}}, "set `keep`");
  expect_stop("/bad", "Book", {.verify = verify}, ".id = quadrille::no_id if the provider sends none");
  expect_stop("/sales", "Book", {.id = "id", .verify = verify}, "a command has the same path");
}

TEST_F(Notices, TheirStepsGetNoOpenRouteAndOpenApiDescribesThem) {
  sales_.add_routes(edge_);
  const auto text = quadrille::runtime::openapi_document(sales_, edge_);
  const auto paths = nlohmann::json::parse(text).at("paths");
  EXPECT_FALSE(paths.contains("/confirm"));
  EXPECT_TRUE(paths.at("/bank").at("post").at("responses").contains("401"));
  const quadrille::embedded::TemporaryFolder folder;
  std::ofstream(folder.path() / "openapi.json") << text;
  EXPECT_EQ(quadrille::complaints("openapi", {folder.path() / "openapi.json"}), "");
}

TEST_F(Notices, ArrivingOneFollowsAStoredOneOfAnotherStepOfItsAggregate) {
  settings_.step_limits["Confirm"].rate = 2;
  start();
  const auto sales = {"1", "2", "3", "4", "5", "6"};
  for (const auto* sale : sales) open_sale(sale);
  for (const auto* sale : sales) EXPECT_EQ(pay(sale, sale), 200);
  EXPECT_EQ(deliver("/bank", event("e7", "payment.failed", "6")).status, 200);
  EXPECT_TRUE(reaches("6", "Bought Requested Paid")) << history("6");
}

}  // namespace
}  // namespace licence
