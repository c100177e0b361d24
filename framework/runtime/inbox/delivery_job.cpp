#include "runtime/inbox/delivery_job.hpp"

#include "contract/topology.hpp"
#include "core/envelope.hpp"
#include "core/key.hpp"
#include "core/utf8.hpp"
#include "runtime/engine/jobs/pending_retry.hpp"
#include "runtime/inbox/left_to_newer.hpp"

namespace quadrille::runtime {
namespace {

/// The id becomes part of a stream name if the message is parked.
bool is_usable_id(const std::string& id) {
  constexpr std::size_t max_bytes = longest_header / 2;
  return !id.empty() && id.size() <= max_bytes && is_text(id);
}

/// A message without a usable id is deduplicated by its sequence in the broker's stream.
std::string inbox_id(const Delivery& delivery) {
  const auto header = delivery.message.headers.find("Nats-Msg-Id");
  if (header != delivery.message.headers.end() && is_usable_id(header->second)) return header->second;
  return "sequence-" + std::to_string(delivery.sequence);
}

Job::Description describe_delivery(const Delivery& delivery, const MessageJob::Content& content, std::string lease) {
  const bool is_redelivery = delivery.attempt > 1;
  Job::Description about{.id = inbox_id(delivery),
                         .lease = std::move(lease),
                         .bytes = 2 * delivery.message.payload.size(),
                         .isolate = is_redelivery,  // it may have ended a process
                         .has_begun = is_redelivery,
                         .is_movable_item = true,
                         .may_wait_aside = true};
  if (const auto& event = content.event) about.advances = StreamVersion{event->stream, event->version};
  return about;
}

}  // namespace

DeliveryJob::DeliveryJob(JobSource& its_source, Engine& engine, const RetryPolicy& retry, Delivery delivery,
                         Content content, std::string lease)
    : MessageJob(its_source, engine, retry, describe_delivery(delivery, content, std::move(lease)), std::move(content)),
      delivery_(std::move(delivery)) {}

JobPtr DeliveryJob::make_copy() {
  has_copy = true;
  const auto copy = std::make_shared<DeliveryJob>(source, engine_, retry_, delivery_, content_, about.lease);
  copy->delay_ = contract::usual_ack_wait;
  return copy;
}

Delivery DeliveryJob::receipt() const {
  return {.consumer = delivery_.consumer,
          .sequence = delivery_.sequence,
          .attempt = delivery_.attempt,
          .token = delivery_.token};
}

void DeliveryJob::request(RowRequest& rows) {
  if (content_.event) rows.streams.insert(stream());
  command_.request(rows);
  if (has_copy) rows.pending.insert(pending_name());
  if (is_loading()) return;  // the claim commits with the result; until then, the version check finds duplicates
  claim_ = rows.claims.size();
  rows.claims.push_back({about.id, content_.event ? event().recorded_at : TimePoint{}});
}

MessageFacts DeliveryJob::facts(const JobRows& rows) const {
  auto facts = facts_of_order(rows, stream(), version());
  const bool has_tried_to_claim = !is_loading() && !replaces_copy_;
  facts.is_in_inbox = has_tried_to_claim && !rows.claimed[claim_];
  facts.is_readable = content_.event.has_value();
  facts.needs_newer_version = needs_newer_version();
  return facts;
}

bool DeliveryJob::replaces_pending_copy(JobRows& rows) const {
  // Another instance may have stored a redelivery during this job's attempt. The job then seems to be behind it.
  const bool may_be_behind_itself =
      attempt.exists() && judge(facts_of_order(rows, stream(), version())) == Verdict::behind;
  if (!has_copy && !may_be_behind_itself) return false;
  const auto& copy = rows.find_pending(pending_name());
  if (!copy || !keeps_place_in_stream(*copy)) return false;
  // Without an attempt, nothing has kept another instance from running the copy.
  return attempt.exists() || copy->is_untried();
}

bool DeliveryJob::admit(JobRows& rows) {
  is_skipped_ = command_.is_answered(rows);
  replaces_copy_ = replaces_pending_copy(rows);
  if (replaces_copy_) rows.order.release(stream(), version());
  verdict_ = judge(facts(rows));
  return verdict_ == Verdict::next;
}

void DeliveryJob::decide(UnitOfWork& unit) const {
  if (!is_skipped_) engine_.handler().handle(event(), unit, delivery_.attempt);
}

void DeliveryJob::record(JobRows& rows) {
  if (replaces_copy_)
    if (const auto copy = rows.find_pending(pending_name())) finish_message(rows, part().name(), *copy, *this, log());
  act_on(verdict_, rows);
}

void DeliveryJob::act_on(Verdict verdict, JobRows& rows) {
  switch (verdict) {
    case Verdict::duplicate:
      ++rows.tally.duplicates;
      return log().debug("duplicate dropped", about.log);
    case Verdict::unreadable:
      return record_failure(rows, as_pending(rows.now),
                            {Failure::Kind::permanent, to_text(content_.unreadable), ReasonClass::contract});
    case Verdict::stale:
      ++rows.tally.stale;
      return log().warn("message dropped: this version of its stream has already been applied", about.log);
    case Verdict::behind: {
      auto message = as_pending(rows.now);
      if (leave_stream(rows, message)) return rows.new_pending.push_back(std::move(message));
      return store_behind(rows, std::move(message), Waiting::behind);
    }
    case Verdict::early:
      ++rows.tally.gaps;
      return store_early(rows, "version " + std::to_string(version()) + " of stream " + stream().text() +
                                   " arrived before an earlier version");
    case Verdict::for_newer_version:
      rows.new_pending.push_back(left_to_newer(as_pending(rows.now), event().type, rows.now));
      return rows.versions.advance(stream(), version());
    case Verdict::next:
      return record_run(rows);
  }
}

void DeliveryJob::record_run(JobRows& rows) {
  if (const auto* failure = result.failure()) {
    auto message = as_pending(rows.now);
    if (!leave_stream_after(*failure, rows, message)) rows.order.hold_back(stream(), version());
    return record_failure(rows, std::move(message), *failure);
  }
  record_success(rows);
  rows.versions.advance(stream(), version());
}

void DeliveryJob::set_aside(JobRows& rows) {
  replaces_copy_ = false;
  const auto verdict = judge(facts(rows));
  if (verdict != Verdict::next) return act_on(verdict, rows);
  auto message = as_pending(rows.now);
  static_cast<void>(leave_stream(rows, message));  // a stream always passes an item that is next
  rows.new_pending.push_back(std::move(message));
}

void DeliveryJob::defer(JobRows& rows) {
  replaces_copy_ = false;
  switch (const auto verdict = judge(facts(rows))) {
    case Verdict::duplicate:
    case Verdict::unreadable:
    case Verdict::stale:
      return act_on(verdict, rows);
    case Verdict::behind: {
      // The first such item of a stream is polled at once, so that it can join the items that are pending.
      const bool is_first = rows.new_pending.empty() || rows.new_pending.back().stream != stream();
      const bool may_join_items = is_first && may_be_set_aside();
      return store_behind(rows, as_pending(rows.now), may_join_items ? Waiting::retry : Waiting::behind);
    }
    case Verdict::early:
      return store_early(rows, "an older message of its stream has not been handled yet");
    case Verdict::for_newer_version:
    case Verdict::next:
      return store_for_its_turn(rows);
  }
}

WaitingMessage DeliveryJob::as_pending(TimePoint now) {
  became_pending_ = true;
  return {.message_id = about.id,
          .stream = stream(),
          .version = version(),
          .due_at = now + delay_,
          .step = step_name(),
          .first_failed_at = now,
          .sequence = delivery_.sequence,
          .message = delivery_.message,
          .saga_id = to_text(decoded_header(delivery_.message, "ce-sagaid")),
          .aggregate = index_key(sole_key())};
}

void DeliveryJob::store_behind(JobRows& rows, WaitingMessage message, Waiting state) const {
  message.state = state;
  message.reason = "an older message of stream " + stream().text() + " waits";
  rows.new_pending.push_back(std::move(message));
  rows.order.hold_back(stream(), version());
}

void DeliveryJob::store_early(JobRows& rows, std::string reason) {
  auto& message = rows.new_pending.emplace_back(as_pending(rows.now));
  message.state = Waiting::gap;
  message.waits_for = WaitsFor::gap;
  message.reason = std::move(reason);
  message.due_at += retry_.gap_wait;
  rows.order.hold_back(stream(), version());
}

void DeliveryJob::store_for_its_turn(JobRows& rows) {
  const bool is_copy = delay_.count() > 0;
  auto& message = rows.new_pending.emplace_back(as_pending(rows.now));
  message.state = Waiting::behind;
  message.reason = is_copy ? "its step is still running" : "waits for a step limit or for other work on its key";
  rows.order.hold_back(stream(), version());
}

}  // namespace quadrille::runtime
