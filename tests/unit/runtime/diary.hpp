#pragma once

#include "core/short_name.hpp"
#include "runtime/exports/exports.hpp"
#include "support/patterns/mix_store.hpp"
#include "testing/world.hpp"
#include "unit/runtime/transcript.hpp"

#include <google/protobuf/text_format.h>

#include <cmath>

namespace quadrille::stories {

namespace pb = google::protobuf;

/// Tells what has changed in the rows and metrics of a participant: + is a new row with its fields that are set, ~ has
/// the changed fields, and - is a removed row. Times are seconds since the beginning. Random ids are numbered: s for
/// sagas, e for events, c for calls, t for traces and u for others.
class Diary {
 public:
  /// One change a line. `is_watched` is false for a participant of which only the names of events matter.
  std::string changes(testing::World::Actor& actor, patterns::RecordingStore& store, bool is_watched) {
    const auto& participant = actor.role.part.name();
    const auto transaction = store.begin();
    Rows rows;
    for (const auto& [place, event] : transaction->events().read_all({}, all)) {
      const auto saga = name(event.saga_id, 's');
      rows.emplace_back(name(event.id, 'e') + " " + short_name(event.type), is_watched ? row(event) : Row());
    }
    if (is_watched) {
      for (const auto& stored : store.committed().step_records)
        rows.push_back({"record " + std::to_string(&stored - store.committed().step_records.data() + 1), row(stored)});
      add_rows(*transaction, participant, rows);
      for (const auto& [resource, quantity] : actor.store.resources())
        rows.push_back({resource, {{"total", of(quantity.total)}, {"held", of(quantity.held)}}});
    }
    auto& before = rows_[participant];
    std::string lines;
    for (const auto& [id, fields] : rows) {
      const auto old = std::ranges::find(before, id, &Rows::value_type::first);
      std::string line;
      for (std::size_t i = 0; i < fields.size(); ++i)
        if (fields[i].second != (old == before.end() ? "" : old->second[i].second))
          line += " " + fields[i].first + fields[i].second + (fields[i].second.empty() ? "()" : "");
      if (old == before.end() || !line.empty())
        lines.append(old == before.end() ? "+ " : "~ ").append(id + line + "\n");
    }
    for (const auto& [id, fields] : before)
      if (std::ranges::count(rows, id, &Rows::value_type::first) == 0) lines += "- " + id + "\n";
    before = std::move(rows);
    return is_watched ? lines + changed_metrics(actor.role) : lines;
  }

  /// Protobuf's own text differs between its releases.
  std::string text_of(const pb::Message& message) {
    const auto& reflection = *message.GetReflection();
    if (const auto* time = dynamic_cast<const pb::Timestamp*>(&message))
      return "@" + of(TimePoint(std::chrono::seconds(time->seconds()))).substr(time->seconds() == 0 ? 0 : 1);
    std::vector<const pb::FieldDescriptor*> fields;
    reflection.ListFields(message, &fields);
    std::string text;
    for (const auto* field : fields) {
      std::vector<std::string> values(field->is_repeated() ? reflection.FieldSize(message, field) : 1);
      for (int i = 0; auto& value : values) {
        const int index = field->is_repeated() ? i++ : -1;
        if (field->message_type() != nullptr)
          value = text_of(index < 0 ? reflection.GetMessage(message, field)
                                    : reflection.GetRepeatedMessage(message, field, index));
        else
          pb::TextFormat::PrintFieldValueToString(message, field, index, &value);
      }
      if (field->is_map()) std::ranges::sort(values);
      text.append(text.empty() ? "" : " ").append(field->name()).append(":");
      for (const auto& value : values) text.append(&value == values.data() ? "" : ",").append(value);
    }
    return "{" + text + "}";
  }

  /// Replaces the random parts of a text.
  std::string numbered(const std::string& text) {
    std::string result;
    for (std::size_t at = 0; at < text.size();) {
      const auto digits = std::string_view(text).substr(at, text.find_first_not_of("0123456789abcdef-", at) - at);
      const auto has_dashes = [&](std::size_t size, std::size_t first, std::size_t last) {
        return digits.size() >= size && digits.find('-') == first && digits.substr(0, size).rfind('-') == last;
      };
      std::size_t length = 1;
      if (has_dashes(36, 8, 23)) {
        result += name(text.substr(at, length = 36), 'u');
      } else if (has_dashes(55, 2, 52)) {
        result += name(text.substr(at + 3, 32), 't');
        length = 55;
      } else if (digits.size() >= 32 && digits.find('-') == std::string::npos) {
        length = digits.size();
        result += length == 32 ? name(std::string(digits), 't') : "HASH";
      } else {
        result += text[at];
      }
      at += length;
    }
    return result;
  }
  /// The reverse, for words such as $s1.
  [[nodiscard]] std::string with_ids(std::string text) const {
    for (const auto& [id, word] : names_)
      for (auto at = text.find("$" + word + "'"); at != std::string::npos; at = text.find("$" + word + "'"))
        text.replace(at, word.size() + 1, id);
    return text;
  }
  std::string name(const std::string& id, char kind) {
    if (id.empty()) return {};
    if (!names_.contains(id)) names_[id] = kind + std::to_string(++counts_[kind]);
    if (kind == 's') sagas_[names_[id]] = id;
    return names_[id];
  }

 private:
  using Row = std::vector<std::pair<std::string, std::string>>;
  using Rows = std::vector<std::pair<std::string, Row>>;
  static constexpr std::size_t all = 1'000;

  // Each gives "=VALUE", or nothing for a value that is not set.
  static std::string of(const std::string& text) {
    return text.empty() ? "" : text.find(' ') == std::string::npos ? "=" + text : "='" + text + "'";
  }
  static std::string of(std::integral auto number) { return number == 0 ? "" : "=" + std::to_string(number); }
  static std::string of(TimePoint time) {
    if (time == TimePoint{}) return {};
    const auto seconds =
        std::chrono::floor<std::chrono::seconds>(time - testing::VirtualClock::usual_beginning).count();
    return "=" + (seconds < 86'400 ? "" : std::to_string(seconds / 86'400) + "d+") + std::to_string(seconds % 86'400);
  }
  static std::string of(auto value, std::string names) {
    for (auto i = static_cast<int>(value); i > 0; --i) take_word(names);
    return of(take_word(names));
  }

  Row row(const Event& event) {
    const auto* type = pb::DescriptorPool::generated_pool()->FindMessageTypeByName(event.type);
    const runtime::MessagePtr payload(pb::MessageFactory::generated_factory()->GetPrototype(type)->New());
    EXPECT_TRUE(payload->ParseFromString(event.payload));
    return {{"", event.source + " " + event.stream.text() + "@" + std::to_string(event.version)},
            {"saga", of(event.saga_id)},
            {"cause", of(event.causation_id)},
            {"hops", of(event.hops)},
            {"trace", of(event.traceparent)},
            {"at", of(event.recorded_at)},
            {"retries", of(event.attempt - 1)},
            {"contract", event.contract.empty() ? "=none" : ""},
            {"", type->FindFieldByName("move") == nullptr ? text_of(*payload) : ""}};
  }
  Row row(const HistoryStore::Record& stored) {
    control::v1::StepRecord record;
    EXPECT_TRUE(record.ParseFromString(stored.bytes));
    EXPECT_EQ(record.saga_id(), stored.saga_id);
    // The time of an unobserved run, and each duration, are those of the machine's clock.
    const TimePoint time(std::chrono::microseconds(record.has_unobserved_step() ? 0 : record.time_us()));
    Row fields{{"", name(record.saga_id(), 's')},
               {"", record.participant()},
               {"at", of(time)},
               {"", record.has_duration_us() ? "" : "untimed"}};
    record.clear_saga_id();
    record.clear_participant();
    record.clear_time_us();
    record.clear_duration_us();
    fields.emplace_back("", text_of(record));
    return fields;
  }
  static Row row(const CallRecord& call) {
    return {{"saga", of(call.saga_id)},
            {"step", of(call.step)},
            {"of", of(call.aggregate)},
            {"job", of(call.job)},
            {"cause", of(call.cause_id)},
            {"item", of(call.item)},
            {"position", of(call.position)},
            {"request", of(call.request)},
            {"type", of(call.answer_type)},
            {"answer", call.answer ? "='" + *call.answer + "'" : ""},
            {"", of(call.status.state, "unknown answered void").substr(1)},
            {"by", of(call.status.source, " function operator")},
            {"", of(call.stage, " pending abandoned concluded").substr(1)},
            {"handed_over", of(call.handed_over)},
            {"thrown", of(call.thrown, " unknown retry not_yet park other")},
            {"hash", of(call.command_hash)},
            {"command", of(!call.command.empty())},
            {"started", of(call.started_at)},
            {"sent", of(call.first_sent_at)},
            {"time", of(call.step_time)},
            {"expires", of(call.expires_at)}};
  }
  static Row row(const WaitingMessage& message) {
    return {
        {"",
         of(message.kind, "event item aside follower import notice copy rejection timer withdrawal command").substr(1)},
        {"stream", of(message.stream.text())},
        {"version", of(message.version)},
        {"step", of(message.step)},
        {"saga", of(message.saga_id)},
        {"of", of(message.aggregate)},
        {"", of(message.state, " retry gap behind parked").substr(1)},
        {"stuck", of(message.stuck)},
        {"attempts", of(message.attempts)},
        {"since", of(message.first_failed_at)},
        {"due", of(message.due_at)},
        {"for", of(message.waits_for, "retry turn gap catch_up call time provider saga newer other crash_fix removal")},
        {"awaited", of(message.awaited)},
        {"settle", of(message.needs_settlement)},
        {"left", of(message.left_type)},
        {"class", of(message.reason_class, " technical business contract configuration overload")},
        {"reason", of(message.reason)}};
  }
  void add_rows(Transaction& transaction, const std::string& participant, Rows& rows) {
    for (const auto& [word, saga] : sagas_)
      for (const auto& call : transaction.calls().of_saga(saga, "", ""))
        rows.emplace_back("call " + name(call.key(), 'c'), row(call));
    for (const auto& queue : runtime::queues_of(participant)) {
      auto messages = transaction.pending().look(queue, {}, all);
      std::ranges::sort(messages, {}, [](const auto& one) { return std::tie(one.stream, one.version, one.sequence); });
      for (const auto& message : messages) rows.emplace_back("pending " + message.message_id, row(message));
    }
    auto timers = transaction.deadlines().take_due(TimePoint::max(), all);
    std::ranges::sort(timers, {}, [](const auto& timer) { return std::tie(timer.step, timer.key, timer.due_at); });
    for (const auto& timer : timers)
      rows.push_back({"timer " + timer.step + " " + timer.id,
                      {{"of", of(timer.key)},
                       {"saga", of(timer.saga_id)},
                       {"cause", of(timer.causation_id)},
                       {"hops", of(timer.hops)},
                       {"trace", of(timer.traceparent)},
                       {"due", of(timer.due_at)}}});
    for (const auto& hold : transaction.quantities().expired(TimePoint::max(), all))
      rows.push_back({"hold " + hold.resource + " " + hold.holder,
                      {{"amount", of(hold.amount)}, {"expires", of(hold.expires_at)}}});
    const auto audit = transaction.audit().newest(all);
    for (auto entry = audit.rbegin(); entry != audit.rend(); ++entry)
      rows.push_back({"audit " + std::to_string(entry - audit.rbegin() + 1),
                      {{"who", of(entry->who)},
                       {"act", of(entry->act)},
                       {"in", of(entry->consumer)},
                       {"about", of(entry->message_id)},
                       {"why", of(entry->why)},
                       {"replaced", of(entry->original.size())}}});
  }

  /// Counters with their increase, and gauges with their new value. What the machine's clock measures is left out.
  std::string changed_metrics(const testing::Role& role) {
    std::string changed;
    std::istringstream lines(role.instruments.metrics.text());
    for (std::string line; std::getline(lines, line);) {
      const auto has = [&](const char* part) { return line.find(part) != std::string::npos; };
      if (!has("participant=") || has("_bucket") || has("publish") || has("lease") || has("batch") ||
          has("transaction_duration") || (has("step_") && has("_seconds")))
        continue;
      const bool is_counter = has("_total") || has("_seconds_");
      const auto value = std::stod(line.substr(line.rfind(' ')));
      auto series = take_word(line, "{");
      while (has("\"")) {
        const bool is_participant = take_word(line, "\"").ends_with("participant=");
        if (const auto label = take_word(line, "\""); !is_participant) series += "/" + label;
      }
      const auto before = std::exchange(metrics_[role.part.name() + series], value);
      if (value != before)
        changed +=
            " " + series + (is_counter ? "+" : "=") + std::to_string(std::lround(value - (is_counter ? before : 0)));
    }
    return changed.empty() ? "" : "#" + changed + "\n";
  }

  std::map<std::string, Rows> rows_;  ///< by participant
  std::map<std::string, double> metrics_;
  std::map<std::string, std::string> names_;  ///< by id
  std::map<std::string, std::string> sagas_;  ///< by name
  std::map<char, int> counts_;
};

}  // namespace quadrille::stories
