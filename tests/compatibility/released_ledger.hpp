#pragma once

#include "compatibility/released_system.hpp"
#include "support/mock_provider.hpp"

#include <iterator>
#include <ranges>

namespace quadrille {

using Words = std::multiset<std::string>;
using WordsByKey = std::map<std::string, Words>;

inline Words words_in(const std::string& text) {
  std::istringstream stream(text);
  return {std::istream_iterator<std::string>(stream), {}};
}

/// Adds lines that consist of a key and a word.
inline void add_pairs(const std::string& lines, WordsByKey& found) {
  std::istringstream stream(lines);
  for (std::string key, word; stream >> key >> word;) found[key].insert(word);
}

/// What must have happened in the end, with all that the sample has done. Each member is a list of words.
struct LedgerEntry {
  std::string keys;
  std::string events;
  std::string cash_book{};
  std::string applied_calls{};
};

/// A released shop with providers and an operator, whose events, books and calls must equal a ledger.
class ReleasedLedger : public ReleasedSystem {
 protected:
  using Mock = support::MockProvider;
  struct Parked {
    std::string participant;
    std::string id;
  };

  /// Every stored time of pending work moves, so that `present` becomes the time of the test.
  ReleasedLedger(int format, std::vector<std::string> services, std::vector<LedgerEntry> ledger,
                 const std::string& present)
      : ReleasedSystem(format), services_(std::move(services)), ledger_(std::move(ledger)) {
    for (const auto& name : services_) {
      load_participant(name);
      sql(name, R"(
          DO $$ DECLARE one record; BEGIN
            FOR one IN SELECT table_name, column_name FROM information_schema.columns
                       WHERE table_schema = 'quadrille' AND data_type LIKE 'timestamp%'
                         AND table_name IN ('waiting', 'deadlines', 'calls', 'idempotency_keys', 'attempts') LOOP
              EXECUTE format('UPDATE quadrille.%I SET %I = %2$I + (now() - %L::timestamptz)', one.table_name,
                             one.column_name, ')" +
                    present + R"(');
            END LOOP;
          END $$;
          UPDATE quadrille.waiting SET headers = decode(regexp_replace(encode(headers, 'escape'), '(?<=Keep-Until\\000).{19}',
            to_char(now() AT TIME ZONE 'UTC' + interval '23 hours', 'YYYY-MM-DD"T"HH24:MI:SS')), 'escape');
          UPDATE quadrille.leases SET expires_at = now())");
    }
    std::ofstream(signing_key_file()) << signing_key;
    std::ofstream(token_file()) << "the token of the operator of the released shop";
  }

  [[nodiscard]] std::string token_file() const { return folder() / "token"; }
  [[nodiscard]] std::string signing_key_file() const { return folder() / "signing"; }

  void migrate_with_own_tables(const std::string& name) {
    const auto own = released(format(), "program/migrations");
    migrate(name, {"--participant", name, "--migrations", own});
  }

  /// `saga` is a case file, or a key that follows the option for NATS.
  static void rerun_strictly(std::vector<std::string> saga, const std::vector<std::string>& names,
                             const std::string& program) {
    saga.insert(saga.begin(), {"case", "run", "--strict"});
    for (const auto& name : names) saga.push_back(std::string("--participant=").append(name).append("=" + program));
    output_of(tool(saga));
  }

  void notify(const std::string& name, const std::string& path, const nlohmann::json& notice) const {
    const auto body = notice.dump();
    const auto response =
        client(name).Post(path, {{"Signature", hex_signature(signing_key, body)}}, body, "application/json");
    EXPECT_EQ(response ? response->status : 0, 200) << body;
  }

  /// By key and step.
  [[nodiscard]] std::map<std::string, Parked> parked_messages() const {
    std::map<std::string, Parked> found;
    for (const auto& one :
         nlohmann::json::parse(output_of(tool({"parked", "list", "--format=json", "--nats-url", nats_url()}))))
      found[one.value("key", "") + " " + one.value("step", "")] = {one.at("participant"), one.at("message_id")};
    return found;
  }

  /// The events of a shelf name their sale in the field that follows their key. The generated requests to
  /// cancel are left out.
  WordsByKey events_by_key() {
    WordsByKey found;
    for (const auto& name : services_)
      add_pairs(sql(name, R"(
          SELECT CASE source WHEN 'stock' THEN convert_from(substring(payload FROM get_byte(payload, 1) + 5
                                                            FOR get_byte(payload, get_byte(payload, 1) + 3)), 'UTF8')
                 ELSE key END || ' ' || regexp_replace(type, '.*\.', '')
          FROM quadrille.events WHERE category <> 'supervision' AND type !~ '(CancelRequested|Expired)$')"),
                found);
    return found;
  }

  [[nodiscard]] WordsByKey ledger_column(std::string LedgerEntry::* column) const {
    WordsByKey wanted;
    for (const auto& entry : ledger_)
      for (const auto& key : words_in(entry.keys))
        if (!(entry.*column).empty()) wanted[key] = words_in(entry.*column);
    return wanted;
  }

  void expect_the_events_and_nothing_pending() {
    const auto wanted = ledger_column(&LedgerEntry::events);
    eventually([&] { return events_by_key() == wanted; });
    for (const auto& name : services_)
      EXPECT_TRUE(eventually([&] { return sql(name, "SELECT reason FROM quadrille.waiting").empty(); })) << name;
    EXPECT_EQ(events_by_key(), wanted);
    EXPECT_THAT(aggregates_of_listed_calls(), ::testing::IsEmpty());
  }

  /// A provider applies each key once, also if its answer was lost. Only the `repeated` of the stored calls may be sent
  /// again, each as its action and its subject.
  void expect_the_calls(const Words& repeated) const {
    std::set<Call> stored;
    std::set<Call> applied;
    std::ifstream file(released(format(), "provider.txt"));
    Call earlier;
    for (std::string status; std::getline(file >> status >> earlier.key >> earlier.path >> std::ws, earlier.body);) {
      stored.insert(earlier);
      if (status == "200" || status == "502" || status == "-") applied.insert(earlier);
    }
    Words sent_again;
    for (const auto& request : providers_.requests()) {
      const Call call{request.header("idempotency-key"), path_of(request), request.body};
      if (call.key.empty()) continue;
      if (stored.contains(call)) sent_again.insert(call.action() + " " + call.subject());
      applied.insert(call);
    }
    EXPECT_EQ(sent_again, repeated);
    WordsByKey found;
    for (const auto& call : applied) found[call.subject()].insert(call.action());
    EXPECT_EQ(found, ledger_column(&LedgerEntry::applied_calls));
  }

  /// A key with none of these events belongs to no saga.
  void expect_every_saga_to_have_ended(const std::string& tracker, const std::string& completing,
                                       const std::string& cancelling) const {
    std::map<std::string, std::string> ends;
    for (const auto& [key, events] : ledger_column(&LedgerEntry::events))
      for (const auto& event : events) {
        if (words_in(completing).contains(event)) ends[key] = "COMPLETED";
        if (words_in(cancelling).contains(event)) ends[key] = "CANCELLED";
      }
    std::map<std::string, std::string> states;
    eventually([&] {
      const auto response = httplib::Client(tracker).Get("/api/summaries?limit=1000");
      const auto page = nlohmann::json::parse(response ? response->body : "{}");
      for (const auto& saga : page.value("sagas", nlohmann::json::array()))
        if (!saga.value("saga", "").empty()) states[saga.at("key")] = saga.at("state");
      return states == ends;
    });
    EXPECT_EQ(states, ends);
  }

  void expect_the_copies_of_the_quotes() const {
    Words quotes;
    eventually([&] {
      quotes.clear();
      for (const auto& copy : payloads("BOOKS", "books.>")) quotes.insert(nlohmann::json::parse(copy).at("sale_id"));
      return quotes.size() >= 2;
    });
    EXPECT_EQ(quotes, words_in("copied item"));
  }

  static std::string path_of(const Mock::Request& request) { return request.line().substr(request.line().find('/')); }

  const std::vector<std::string> services_;
  Mock providers_;

 private:
  static constexpr std::string_view signing_key = "the key of all webhooks.";

  struct Call {
    std::string key;
    std::string path;
    std::string body;
    auto operator<=>(const Call&) const = default;

    [[nodiscard]] std::string action() const { return path.substr(path.rfind('/') + 1); }
    /// The sale, the book, or the job of the receipt.
    [[nodiscard]] std::string subject() const {
      const auto json = nlohmann::json::parse(body);
      return json.value("sale", json.value("book", json.value("receipt", "r").substr(1)));
    }
  };

  const std::vector<LedgerEntry> ledger_;
};

}  // namespace quadrille
