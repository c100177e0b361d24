#include "runtime/webhooks/notice_id.hpp"

#include "core/uuid.hpp"
#include "runtime/webhooks/stored_notice.hpp"

namespace quadrille::runtime {

NoticeId::NoticeId(std::string queue, const WaitingMessage& notice) : notice_(notice) {
  static const auto id_size = webhook_key("", "").size();
  const auto key = NoticeTerms(notice).request.idempotency_key;
  if (!is_delivery_id(key) || key.size() == id_size) return;
  const auto id = key.substr(0, id_size);
  name_ = {notice.step, id};
  older_row_ = {std::move(queue), name_uuid(notice.step + id)};
}

void NoticeId::request(RowRequest& rows) const {
  if (!name_) return;
  rows.requests.push_back(*name_);
  rows.pending.insert(older_row_);
}

NoticeId::History NoticeId::history(JobRows& rows) const {
  if (!name_) return History::none;
  if (const auto known = rows.responses.find(*name_); known != rows.responses.end())
    return known->second.request_hash == webhook_hash ? History::duplicate : History::other_command;
  const auto& older = rows.find_pending(older_row_);
  return older && older->message.payload == notice_.message.payload ? History::duplicate : History::none;
}

std::map<IdempotencyKeys::Name, IdempotencyKeys::Entry> NoticeId::mark() const {
  if (!name_) return {};
  return {{*name_, {std::string(webhook_hash) + " id", 200, ""}}};
}

}  // namespace quadrille::runtime
