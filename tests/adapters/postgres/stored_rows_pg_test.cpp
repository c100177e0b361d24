// What the migrations make of the rows that earlier releases have stored.
#include "migrate/migrate.hpp"
#include "postgres/postgres_store.hpp"
#include "quadrille/error.hpp"
#include "runtime/engine/crashes/crash_count.hpp"
#include "support/temporary_database.hpp"

#include <gmock/gmock.h>
#include <pqxx/pqxx>

namespace quadrille {
namespace {

using ::testing::HasSubstr;

class StoredRows : public ::testing::Test {
 protected:
  static constexpr int migrations_of_format_2 = 20;
  static constexpr int migrations_of_format_6 = 32;
  static constexpr int migrations_of_format_8 = 38;

  /// Starts again from the first `count` migrations, and stores rows there.
  void given(int count, const std::string& statements) {
    rows("SET client_min_messages = warning; DROP SCHEMA quadrille CASCADE");
    migrate::apply(database_.owner_url(), {all_.begin(), all_.begin() + count}, false);
    rows(statements);
  }

  void upgrade() { migrate::apply(database_.owner_url(), all_, false); }

  /// A line for each row.
  std::string rows(const std::string& statement) {
    pqxx::connection connection(database_.owner_url());
    std::string text;
    for (const auto& row : pqxx::nontransaction(connection).exec(statement)) {
      for (const auto& field : row) text += std::string(field.c_str()) + "|";
      text.back() = '\n';
    }
    return text;
  }

  /// Connects at its first use, which needs the current schema.
  Store& store() {
    if (!store_) store_ = postgres::connect({.url = database_.service_url()});
    return *store_;
  }
  std::unique_ptr<Transaction> begin() { return store().begin(); }

  /// A retry, a parked message, one behind it, two timers and an attempt, as the instance `owner` has left them.
  static std::string work_of(const std::string& owner) {
    return R"(
      INSERT INTO quadrille.waiting (consumer, message_id, category, key, version, state, stuck, reason, attempts, due_at,
                                     subject, headers, payload)
      SELECT 'till', id, 'sale', key, version, state, state = 4, reason, attempts, now(), '', '', ''
      FROM (VALUES ('retry', 'a', 1, 1, 'no answer', 2), ('parked', 'b', 1, 4, 'declined', 1), ('behind', 'b', 2, 3, '', 0))
        AS m (id, key, version, state, reason, attempts);
      INSERT INTO quadrille.deadlines VALUES ('00000000-0000-0000-0000-000000000001', 'Remind', 'failed', 's', '', 0, '', now(), 1),
                                             ('00000000-0000-0000-0000-000000000002', 'Remind', 'armed', 's', '', 0, '', now(), 0);
      INSERT INTO quadrille.attempts VALUES ('interrupted', 'event', ')" +
           owner + "', 1, now()); INSERT INTO quadrille.leases VALUES ('relay', '" + owner + "', 1, now())";
  }

  /// The jobs that the runtime does not start again by itself.
  std::vector<std::string> suspended_jobs() {
    std::vector<std::string> jobs;
    const std::vector<std::string> keys{"armed", "failed", "interrupted"};
    for (const auto& [key, attempt] : begin()->key_locks().lock(keys).attempts)
      if (runtime::CrashCount::of(attempt).failure(5, "its step")) jobs.push_back(attempt.job);
    return jobs;
  }

 private:
  const support::TemporaryDatabase database_;
  const std::vector<migrate::Migration> all_ = migrate::find(migrate::default_folder(), "");
  std::unique_ptr<Store> store_;
};

TEST_F(StoredRows, TimersThatHaveRunBecomePendingMessages) {
  const std::string trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01 qdr-after=0f63ba.1";
  const std::string id = "00000000-0000-0000-0000-00000000000";
  given(migrations_of_format_8, R"(
    INSERT INTO quadrille.deadlines SELECT (')" +
                                    id + R"(' || n)::uuid, step, '100% käse', 'saga', 'cause', 3, ')" + trace + R"(',
      now() + due::interval, attempts
    FROM (VALUES (1, 'Remind', '1 h', 0), (2, 'Remind', '1 h', 3), (3, 'Remind', '100 years', 12), (4, 'cancelled Remind', '0', 12),
      (5, 'Charge:withdraw', '1 s', 0), (6, 'Order:resume', '1 h', 12)) AS t (n, step, due, attempts);
    INSERT INTO quadrille.events (id, type, source, subject, category, key, version, saga_id, causation_id, hops, contract, traceparent, payload)
    SELECT gen_random_uuid(), 'quadrille.v1.' || type, 'till', '', 'supervision', 'till-)" +
                                    id + R"(' || n, version, 'saga', '', 1, '', '', ''
    FROM (VALUES (2, 1, 'StepStuck'), (2, 2, 'StepResumed'), (4, 1, 'StepStuck'), (6, 1, 'StepStuck')) AS e (n, version, type))");
  upgrade();
  EXPECT_EQ(rows("SELECT right(id::text, 1) FROM quadrille.deadlines"), "1\n");
  EXPECT_EQ(rows("SELECT right(message_id, 1), kind, step, attempts, stuck, state, waits_for FROM quadrille.waiting "
                 "ORDER BY 1"),
            "2|timer|Remind|3|f|1|retry\n"
            "3|timer|Remind|12|t|4|crash_fix\n"
            "4|timer|Remind|12|t|1|removal\n"
            "5|withdrawal|Charge|0|f|1|turn\n"
            "6|command|Order|12|t|1|retry\n");
  for (const auto& row : begin()->pending().look(timer_queue, {}, 9))
    EXPECT_THAT(timer_in(row),
                ::testing::FieldsAre(row.message_id, row.step, "100% käse", "saga", "cause", 3U, trace, ::testing::_));
}

TEST_F(StoredRows, MigrationRefusesWhileAnEarlierInstanceRuns) {
  given(migrations_of_format_8,
        "INSERT INTO quadrille.leases SELECT name, 'till-0/1a2b3c4d+s+c', 1, now() + interval '1 hour' "
        "FROM unnest(ARRAY['relay', 'instance/till-0/1a2b3c4d+s+c']) AS name");
  EXPECT_THAT([&] { upgrade(); },
              ::testing::ThrowsMessage<Error>(HasSubstr(": till-0. Stop them, repeat `quadrille migrate`")));
  EXPECT_EQ(rows("SELECT count(*) FROM quadrille.migrations"), "38\n");

  rows("UPDATE quadrille.leases SET expires_at = now()");
  upgrade();
  EXPECT_EQ(begin()->leases().instances().crashed, 0U);
}

TEST_F(StoredRows, OnlyACurrentProgramCanRecordItsVersion) {
  const auto* as_earlier_release =
      "INSERT INTO quadrille.versions (consumer, fingerprint, types) VALUES ('till', 'f', '{}') "
      "ON CONFLICT (consumer, fingerprint) DO UPDATE SET types = excluded.types, noted_at = now()";
  given(migrations_of_format_8, as_earlier_release);
  upgrade();
  EXPECT_THAT([&] { rows(as_earlier_release); },
              ::testing::ThrowsMessage<pqxx::feature_not_supported>(HasSubstr("built with an earlier release")));
  const auto transaction = begin();
  transaction->deployments().note_version("till", "f", std::vector<std::string>{"Sold"});
  transaction->commit();
  EXPECT_EQ(rows("SELECT types FROM quadrille.versions"), "{Sold}\n");
}

TEST_F(StoredRows, CallsOfStepOutsideGetTheMeaningOfStepCall) {
  given(migrations_of_format_8, R"(
    INSERT INTO quadrille.calls (saga_id, name, identity, step, aggregate, job, cause_id, item, version, position, shared, request,
                                 answer, status, rejections, thrown, stage, handed_over, command_hash, command, started_at)
    SELECT 's', name, 'current', 'Charge', 'a', 'j', '', '', 0, 1, 0, '', answer::bytea, status, rejections, thrown, 1, false, '', '', now()
    FROM (VALUES ('answered', 'ch_1', 4, 3, 0), ('unanswered', NULL, 4, 1, 0), ('refused', NULL, 4, 0, 0),
                 ('dismissed', 'ch_2', 5, 1, 0), ('caught', 'no', 4, 0, 4), ('not yet', 'later', 4, 0, 3), ('poll', 'open', 2, 0, 3),
                 ('current', 'no', 4, 0, 4)) AS c (name, answer, status, rejections, thrown))");
  upgrade();
  std::map<std::string, std::string> found;
  for (const auto& call : begin()->calls().of_saga("s", "", "")) {
    auto& text = found[call.name] = call.has_answer() ? "answered" : call.is_unknown() ? "unknown" : "void";
    if (call.has_caught_error()) text += call.is_poll() ? ", poll" : ", caught";
  }
  EXPECT_EQ(found, (std::map<std::string, std::string>{{"answered", "answered"},
                                                       {"unanswered", "unknown"},
                                                       {"refused", "void"},
                                                       {"dismissed", "void"},
                                                       {"caught", "void"},
                                                       {"not yet", "void"},
                                                       {"poll", "answered, poll"},
                                                       {"current", "void, caught"}}));
}

TEST_F(StoredRows, WorkThatMayHaveMadeAnUnrecordedCallWaitsForAnOperator) {
  given(migrations_of_format_2, work_of("till-0/1a2b3c4d"));
  upgrade();
  EXPECT_EQ(rows("SELECT message_id, state, stuck FROM quadrille.waiting WHERE consumer = 'till' ORDER BY 1"),
            "behind|3|f\nparked|4|t\nretry|4|t\n");
  EXPECT_THAT(begin()->pending().find_waiting("till", "retry").value_or(WaitingMessage{}).reason,
              ::testing::EndsWith("check at the provider, then retry. Last error: no answer"));
  EXPECT_THAT(suspended_jobs(), ::testing::ElementsAre("00000000-0000-0000-0000-000000000001", "event"));
}

TEST_F(StoredRows, WorkOfAReleaseWithCallRecordsGoesOn) {
  given(migrations_of_format_8, work_of("till-0/1a2b3c4d+s+c") + "; UPDATE quadrille.attempts SET crashes = 3");
  upgrade();
  EXPECT_EQ(rows("SELECT message_id, state, reason FROM quadrille.waiting WHERE consumer = 'till' ORDER BY 1"),
            "behind|3|\nparked|4|declined\nretry|1|no answer\n");
  EXPECT_THAT(suspended_jobs(), ::testing::IsEmpty());
}

TEST_F(StoredRows, AQuotedIdempotencyKeyIsFoundByItsContent) {
  given(migrations_of_format_2, R"(
    INSERT INTO quadrille.idempotency_keys SELECT 'Place', key, '', 201, key, now() + hours * interval '1 hour'
    FROM (VALUES ('"k"', 1), ('"a\"b\\";p=1', 1), ('"both"', 1), ('both', 1), ('"over"', 1), ('over', -1), ('"twice"', 1),
                 ('"twice";p', 2), ('"open', 1), ('"a"b', 1), ('"gone"', -1)) AS k (key, hours))");
  upgrade();
  EXPECT_EQ(rows(R"(SELECT key, response FROM quadrille.idempotency_keys WHERE key !~ '^"' ORDER BY 1)"),
            R"(a"b\|"a\"b\\";p=1
both|both
k|"k"
over|"over"
twice|"twice";p
)");
}

TEST_F(StoredRows, PendingMessagesKeepTheirKindAndSaga) {
  given(migrations_of_format_6, R"(
    INSERT INTO quadrille.waiting (consumer, message_id, category, key, version, state, reason, attempts, due_at, subject, headers,
                                   payload, left_type, item)
    SELECT consumer, id, '', key, 0, 1, '', 0, now(), '', headers::bytea, '', left_type, item FROM (VALUES
      ('till', '1', '', 'ce-sagaid\000s%C3%A4%20ga\000', 'T', 'f 7 a b'),
      ('till', '2', '', 'ce-sagaid\000s\000', 'T', 'waits hash a b'),
      ('till', '3', 'after hash a b', 'ce-sagaid\000s\000', 'T', ''),
      ('till', '4', '', 'ce-sagaid\000\377\000', 'T', ''),
      ('till', '5', '', 'Quadrille-Import\0001\000Quadrille-Import-Saga\000s\000', '', ''),
      ('till/notices', '6', '', 'ce-sagaid\000%00\000', '', ''),
      ('till/exports', '7', '', 'ce-sagaid\000%ff\000', '', '')) AS m (consumer, id, key, headers, left_type, item))");
  upgrade();
  EXPECT_EQ(
      rows("SELECT kind, saga_id, aggregate, fan_out, item_number, key FROM quadrille.waiting ORDER BY message_id"),
      "item|sä ga|a b|f|7|\naside|s|a b||0|\nfollower|s|a b||0|\nevent||||0|\nimport|s|||0|\nnotice||||0|\n"
      "copy||||0|\n");
}

TEST_F(StoredRows, PendingMessagesKeepWhatTheyWaitFor) {
  given(migrations_of_format_6, R"(
    INSERT INTO quadrille.waiting (consumer, message_id, category, key, version, state, reason, attempts, due_at, subject, headers,
                                   payload, reason_class)
    SELECT 'till', chr(64 + place::integer), '', '', 0, 1, reason, 1, now(), '', '', '', 5 FROM unnest(ARRAY[
      'waits for provider bank: unknown: no answer',
      'waits for 1s: the participant is catching up, and a later message may have cancelled this saga',
      'waits for 30s: quota',
      'waits for step Charge, whose call k has an unknown result',
      'waits for a newer version of this participant, which has a step for T',
      'waits for another version of this participant: x',
      'waits for its saga',
      'the process ended 5 times while step Charge ran',
      'version 3 of stream order-1 arrived before an earlier version',
      'the call s:Charge of step Charge stands; run `quadrille calls settle`']) WITH ORDINALITY AS r (reason, place))");
  upgrade();
  rows("UPDATE quadrille.waiting SET reason = 'waits for its saga'");  // a reason is free text from now on
  EXPECT_EQ(rows("SELECT waits_for, awaited FROM quadrille.waiting ORDER BY message_id"),
            "provider|bank\ncatch_up|\ntime|\ncall|\nnewer_version|\nother_version|\nsaga|\ncrash_fix|\ngap|\n"
            "retry|s:Charge\n");
}

TEST_F(StoredRows, HousekeepingKeepsTheMessagesForANewerVersion) {
  rows(R"(
    INSERT INTO quadrille.waiting (consumer, message_id, category, key, version, state, reason, attempts, due_at, subject, headers,
                                   payload, left_type, kind, since)
    SELECT 'till', kind, '', '', 0, 1, '', 0, now(), '', '', '', 'T', kind, now() - interval '1 year'
    FROM unnest(ARRAY['event', 'import', 'item', 'aside', 'follower']) AS kind)");
  store().maintain();
  EXPECT_EQ(rows("SELECT kind FROM quadrille.waiting ORDER BY 1"), "aside\nevent\nfollower\nimport\nitem\n");
}

}  // namespace
}  // namespace quadrille
