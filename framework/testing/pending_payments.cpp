#include "testing/pending_payments.hpp"

#include <google/protobuf/text_format.h>

#include <algorithm>

namespace quadrille::testing {
namespace {

runtime::MessagePtr with_charge_id(const google::protobuf::Message& pattern, const std::string& id) {
  std::string text;
  static_cast<void>(google::protobuf::TextFormat::PrintToString(pattern, &text));
  for (auto place = text.find("{}"); place != std::string::npos; place = text.find("{}")) text.replace(place, 2, id);
  runtime::MessagePtr command(pattern.New());
  static_cast<void>(google::protobuf::TextFormat::ParseFromString(text, command.get()));
  return command;
}

}  // namespace

PendingPayments::PendingPayments(World& world, FakeProvider& provider, Explorer explorer)
    : world_(world), provider_(provider), explorer_(std::move(explorer)) {
  provider.is_paid_at_once_ = [this](const std::string& request) {
    return provider_.paid_notice_ && explorer_.hits("'" + request + "' is paid at once");
  };
  world.add_outsider([this](bool is_quiet) { return provider_.paid_notice_ && act(is_quiet); });
}

TimePoint PendingPayments::delay_of(const std::string& what) {
  const auto end = explorer_.delay_of(what);
  world_.wake_at(end);
  return end;
}

bool PendingPayments::act(bool is_quiet) {
  for (; seen_ < provider_.notified_.size(); ++seen_) {
    const auto& id = provider_.notified_[seen_];
    const bool is_pending = provider_.status(id) == FakeProvider::Status::pending;
    payments_.push_back({id, is_pending ? delay_of("the payment " + id + " stays pending for") : TimePoint{}});
  }
  const auto now = world_.clock().now();
  std::erase_if(payments_, [&](const Payment& payment) {
    const bool is_over = payment.finishes_at <= now || provider_.status(payment.id) != FakeProvider::Status::pending;
    if (is_over) finish(payment.id);
    return is_over;
  });
  const auto next = std::ranges::find_if(notices_, [&](const Notice& notice) {
    return notice.deliveries > 0 && (is_quiet || notice.is_early) && notice.due_at <= now &&
           (!notice.waits_since || *notice.waits_since != world_.recorded().size());
  });
  if (next == notices_.end()) return false;
  deliver(*next);
  return true;
}

void PendingPayments::finish(const std::string& id) {
  if (provider_.status(id) == FakeProvider::Status::pending)
    provider_.finish(id, !explorer_.hits("the payment " + id + " fails"));
  const bool is_paid = provider_.status(id) == FakeProvider::Status::applied;
  explorer_.note("the provider reports that " + id + (is_paid ? " is paid" : " is not paid"));
  const auto name = "the notice of " + id;
  notices_.push_back({.name = name,
                      .command = with_charge_id(is_paid ? *provider_.paid_notice_ : *provider_.failed_notice_, id),
                      .due_at = delay_of(name + " is late by"),
                      .is_early = explorer_.hits(name + " comes early"),
                      .deliveries = explorer_.hits(name + " comes twice") ? 2 : 1});
}

void PendingPayments::deliver(Notice& notice) {
  constexpr std::chrono::hours max_pause{6};
  const auto refused = world_.try_command(*notice.command);
  const int status = refused ? refused->status : 200;
  notice.waits_since = status == 404 ? std::optional(world_.recorded().size()) : std::nullopt;
  notice.error = refused && status >= 422 ? refused->what() : "";
  if (!notice.error.empty()) {
    notice.pause = std::min<std::chrono::milliseconds>(notice.pause * 2, max_pause);
    notice.due_at = world_.clock().now() + notice.pause;
    world_.wake_at(notice.due_at);
  } else if (status != 404) {
    --notice.deliveries;
  }
  if (status == 410) explorer_.note(notice.name + " is refused, because its wait is over");
}

bool PendingPayments::is_notice(const google::protobuf::Message& command) const {
  return provider_.paid_notice_ && provider_.paid_notice_->GetDescriptor() == command.GetDescriptor();
}

std::vector<std::string> PendingPayments::untaken_notices() const {
  std::vector<std::string> found;
  for (const auto& notice : notices_)
    if (!notice.error.empty()) found.push_back("no step takes " + notice.name + "; " + notice.error);
  return found;
}

}  // namespace quadrille::testing
