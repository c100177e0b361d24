#include "replay/cases/history_client.hpp"

#include "jetstream/tool_settings.hpp"
#include "postgres/postgres_history.hpp"
#include "runtime/control/history_query.hpp"
#include "support/deployment/asker.hpp"
#include "support/deployment/durables.hpp"
#include "support/deployment/registry.hpp"

#include <algorithm>
#include <deque>
#include <future>

namespace quadrille::cases {

using control::v1::HistoryPage;
using control::v1::HistoryQuery;

jetstream::JetStreamSettings client_settings(const traffic::Source& source) {
  auto settings = jetstream::settings_of_tool(source.nats);
  if (!source.nats.client_name.empty()) settings.client_name = source.nats.client_name;
  return settings;
}

HistoryClient::HistoryClient(const traffic::Source& source) {
  if (!source.nats.url.empty()) connect_to_participants(client_settings(source));
  if (source.database_url.empty()) return;
  const auto pool =
      std::make_shared<postgres::Pool>(postgres::PostgresSettings{.url = source.database_url,
                                                                  .application_name = "quadrille-history",
                                                                  .connections = 1,
                                                                  .connect_timeout = std::chrono::seconds(5),
                                                                  .reads_only = true});
  emitters_.insert("the database");
  indexes_["the database"] = [pool](const HistoryQuery& question) {
    postgres::Session session(*pool);
    postgres::PostgresHistory history(session, false);
    return runtime::read_history(&history, question);
  };
}

void HistoryClient::connect_to_participants(const jetstream::JetStreamSettings& settings) {
  const std::shared_ptr<Broker> broker = jetstream::connect(settings);
  for (const auto& [participant, consumers] : deploy::durables(jetstream::ServerApi(settings))) {
    emitters_.insert(participant);
    // A filter is evt.PARTITION.CONTEXT.>, and reveals emitters that do not run on the framework.
    for (const auto& consumer : consumers) {
      const auto subject = consumer.filter.substr(0, consumer.filter.rfind('.'));
      // CONTEXT_PARTICIPANT holds the participant's own copies of external events.
      if (!subject.ends_with("_" + participant)) emitters_.insert(subject.substr(subject.rfind('.') + 1));
    }
  }
  emitters_.erase("supervision");
  try {
    for (const auto& registration : deploy::read_registry(settings))
      if (!deploy::is_external(registration)) emitters_.insert(registration.participant());
  } catch (const Error&) {
    if (emitters_.empty()) return;  // a stream without a deployment
  }
  auto names = emitters_;
  names.insert("tracker");
  for (const auto& name : names)
    indexes_[name] = [broker, name](const HistoryQuery& question) {
      control::v1::Ask ask;
      *ask.mutable_history() = question;
      const auto answer = asking::Asker(*broker).ask(name, ask, std::chrono::seconds(10));
      if (!answer.has_history()) throw Error(Disposition::retry, answer.failure().text());
      return answer.history();
    };
}

HistoryPage HistoryClient::query(HistoryQuery question) {
  std::map<std::string, std::future<HistoryPage>> answers;
  for (const auto& index : indexes_)
    answers[index.first] = std::async(std::launch::async, [ask = index.second, question]() mutable {
      HistoryPage pages;
      for (;;) {
        const auto page = ask(question);
        pages.MergeFrom(page);
        if (page.next() <= question.after()) return pages;
        question.set_after(page.next());
      }
    });
  HistoryPage merged;
  for (auto& [name, answer] : answers) {
    try {
      merged.MergeFrom(answer.get());
    } catch (const Error&) {
      indexes_.erase(name);
    }
  }
  return merged;
}

HistoryPage HistoryClient::ask(const std::string& participant, const HistoryQuery& question) const {
  const auto index = indexes_.find(participant);
  if (index == indexes_.end()) throw Error(Disposition::retry, participant + " did not answer");
  return index->second(question);
}

std::map<std::string, std::string> HistoryClient::read_stores(const std::set<std::string>& participants,
                                                              const std::function<bool(const Event&)>& take) const {
  struct Cursor {
    std::deque<Event> events;
    std::uint64_t next = 0;
  };
  std::map<std::string, Cursor> cursors;
  std::map<std::string, std::string> errors;
  const auto read_page = [&](const std::string& participant, Cursor& cursor) {
    HistoryQuery question;
    question.set_all_events(true);
    question.set_after(std::exchange(cursor.next, 0));
    try {
      const auto page = ask(participant, question);
      for (const auto& wire : page.event()) cursor.events.push_back(runtime::from_wire(wire));
      cursor.next = page.next();
    } catch (const Error& error) {
      errors[participant] = error.what();
    }
  };
  for (const auto& participant : participants) read_page(participant, cursors[participant]);
  for (;;) {
    std::erase_if(cursors, [](const auto& entry) { return entry.second.events.empty(); });
    if (cursors.empty()) return errors;
    auto& [participant, cursor] =
        *std::ranges::min_element(cursors, {}, [](const auto& entry) { return entry.second.events[0].recorded_at; });
    if (!take(cursor.events.front())) return errors;
    cursor.events.pop_front();
    if (cursor.events.empty() && cursor.next != 0) read_page(participant, cursor);
  }
}

std::set<std::string> HistoryClient::unavailable() const {
  auto names = emitters_;
  for (const auto& index : indexes_) names.erase(index.first);
  return names;
}

bool HistoryClient::is_complete() const { return !emitters_.empty() && unavailable().empty(); }

}  // namespace quadrille::cases
