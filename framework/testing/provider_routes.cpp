// How the FakeProvider answers the requests of a quadrille::Provider.
#include "core/json_member.hpp"
#include "quadrille/error.hpp"
#include "quadrille/testing/provider.hpp"

#include <algorithm>
#include <charconv>

namespace quadrille::testing {
namespace {

/// A form may carry its amount as text. Empty if there is none, or if it has too many decimal places.
std::optional<std::int64_t> amount_in(const nlohmann::json& body, const FakeProvider::Members& members) {
  const auto* value = members.amount.empty() ? nullptr : find_member(body, members.amount);
  if (value == nullptr) return std::nullopt;
  auto digits = scalar_text(*value);
  auto places = static_cast<std::size_t>(std::max(members.decimals, 0));
  if (const auto point = digits.find('.'); point != std::string::npos) {
    const auto given = digits.erase(point, 1).size() - point;
    places = std::max<std::size_t>(places, 2);
    if (given > places) return std::nullopt;
    places -= given;
  }
  digits.append(places, '0');
  std::int64_t amount = 0;
  const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), amount);
  return read.ec == std::errc() && read.ptr == digits.data() + digits.size() ? std::optional(amount) : std::nullopt;
}

std::string recorded_answer(const FakeProvider::Members& members, const std::string& id) {
  if (id.empty()) return std::string(detail::declined_word) + " " + members.decline;
  auto answer = nlohmann::json::parse(members.pending.empty() ? members.success : members.pending);
  auto pointer = "/" + members.id;
  std::ranges::replace(pointer, '.', '/');
  answer[nlohmann::json::json_pointer(pointer)] = id;
  return answer.dump();
}

[[noreturn]] void refuse_request(const detail::ProviderRequest& request, const std::string& problem) {
  throw Error(Disposition::park,
              "the FakeProvider cannot answer " + request.method + " " + request.pattern + ": " + problem);
}

}  // namespace

FakeProvider& FakeProvider::charges(const std::string& path, Members members) {
  return add_route(path, {.kind = Route::Kind::charge, .members = std::move(members)});
}

FakeProvider& FakeProvider::refunds(const std::string& path, Members members) {
  return add_route(path, {.kind = Route::Kind::refund, .members = std::move(members)});
}

FakeProvider& FakeProvider::sends(const std::string& path, Members members) {
  return add_route(path, {.kind = Route::Kind::send, .members = std::move(members)});
}

FakeProvider& FakeProvider::holds(const std::string& path, Members members) {
  return add_route(path, {.kind = Route::Kind::hold, .members = std::move(members)});
}

FakeProvider& FakeProvider::captures(const std::string& path, Members members) {
  return add_route(path, {.kind = Route::Kind::capture, .members = std::move(members)});
}

FakeProvider& FakeProvider::voids(const std::string& path, Members members) {
  return add_route(path, {.kind = Route::Kind::release, .members = std::move(members)});
}

FakeProvider& FakeProvider::creates(const std::string& path, Members members) {
  members.amount.clear();
  return charges(path, std::move(members));
}

FakeProvider& FakeProvider::deletes(const std::string& path, Members members) {
  members.amount.clear();
  return refunds(path, std::move(members));
}

FakeProvider& FakeProvider::withdraws(const std::string& path, Members members) {
  return add_route(path, {.kind = Route::Kind::withdrawal, .members = std::move(members)});
}

FakeProvider& FakeProvider::notifies(const google::protobuf::Message& paid, const google::protobuf::Message& failed) {
  const std::scoped_lock lock(mutex_);
  if (paid_notice_ && paid_notice_->GetDescriptor() != paid.GetDescriptor())
    throw std::runtime_error("a FakeProvider sends one type of notice; let one step be pending in each story");
  paid_notice_.reset(paid.New());
  paid_notice_->CopyFrom(paid);
  failed_notice_.reset(failed.New());
  failed_notice_->CopyFrom(failed);
  return *this;
}

FakeProvider& FakeProvider::responds(const std::string& path, Response response) {
  const std::scoped_lock lock(mutex_);
  responses_.emplace(path, std::move(response));
  return *this;
}

FakeProvider& FakeProvider::add_route(const std::string& path, Route route) {
  if (!nlohmann::json::parse(route.members.success, nullptr, false).is_object())
    throw std::runtime_error("the FakeProvider's `success` for " + path + " is not a JSON object");
  if (const auto& pending = route.members.pending;
      !pending.empty() && (!nlohmann::json::parse(pending, nullptr, false).is_object() ||
                           (route.kind != Route::Kind::charge && route.kind != Route::Kind::hold)))
    throw std::runtime_error("the FakeProvider's `pending` for " + path +
                             " must be a JSON object, and belong to a charge or hold");
  const std::scoped_lock lock(mutex_);
  routes_.insert_or_assign(path, std::move(route));
  return *this;
}

FakeProvider& FakeProvider::answers(const std::string& path, std::optional<std::string> body) {
  const std::scoped_lock lock(mutex_);
  reads_.insert_or_assign(path, std::move(body));
  return *this;
}

FakeProvider::Route FakeProvider::route_of(const detail::ProviderRequest& request) {
  const auto& path = request.pattern;
  const std::scoped_lock lock(mutex_);
  for (const auto& name : {request.method + " " + path, path})
    if (const auto route = routes_.find(name); route != routes_.end()) return route->second;
  if (path.ends_with("/charges")) return {.kind = Route::Kind::charge, .members = {}};
  if (path.ends_with("/refunds")) return {.kind = Route::Kind::refund, .members = {}};
  // To take it for a send would let a charge pass without its refund.
  refuse_request(request, "say what it does with charges(\"" + path + "\"), refunds(...) or sends(...)");
}

FakeProvider::Request FakeProvider::request_for(const std::string& key, const detail::ProviderRequest& request,
                                                const Route& route) {
  const auto& names = route.members;
  const auto body = nlohmann::json::parse(request.members);
  const auto amount = amount_in(body, names);
  Request sent{.entry = {.key = key, .request = request.text},
               .recorded = [names](const std::string& id) { return recorded_answer(names, id); },
               .kind = route.kind,
               .part = amount,
               .may_be_partial = names.partial,
               .is_declined_if_paid = names.decline_status != 0};
  if (route.kind == Route::Kind::charge || route.kind == Route::Kind::hold) {
    if (!amount && !names.amount.empty())
      refuse_request(request,
                     "it has no integer '" + names.amount +
                         "' or decimal amount; name it with charges(PATH, {.amount = NAME}), or use creates(PATH)");
    sent.entry.amount = amount.value_or(0);
    sent.entry.is_charge = true;
    sent.is_pending = !names.pending.empty();
    if (names.amount.empty() && !request.values.empty()) sent.name = request.values.back();
    Resource resource{.pattern = request.pattern, .values = request.values, .body = request.members, .members = names};
    if (!names.unique.empty()) {
      const auto* value = find_member(body, names.unique);
      if (value == nullptr) refuse_request(request, "it has no '" + names.unique + "'; correct {.unique = NAME}");
      sent.name = scalar_text(*value);
      resource.identity = request.target + " " + sent.name;
    }
    // A step may resend to any other provider without keys only if that one recognises the request by its content.
    sent.ignores_key = !request.has_key && !resource.identity.empty();
    sent.resource = std::move(resource);
  } else if (route.kind != Route::Kind::send) {
    const auto* charge = find_member(body, names.charge);
    if (charge == nullptr && request.values.empty())
      refuse_request(request,
                     "it has no '" + names.charge + "'; name the charge's id with refunds(PATH, {.charge = NAME})");
    sent.reverses = charge != nullptr ? scalar_text(*charge) : request.values.back();
  }
  return sent;
}

std::optional<FakeProvider::Response> FakeProvider::next_response(const detail::ProviderRequest& request) {
  const std::scoped_lock lock(mutex_);
  for (const auto& path : {request.method + " " + request.pattern, request.pattern})
    if (responses_.contains(path)) {
      ++requests_;
      return std::move(responses_.extract(responses_.lower_bound(path)).mapped());
    }
  return std::nullopt;
}

bool FakeProvider::reports_progress(const std::string& key) {
  const std::scoped_lock lock(mutex_);
  return late_.contains(key) && told_in_progress_.insert(key).second;
}

std::string FakeProvider::answer_client(const std::string& key, const detail::ProviderRequest& request) {
  if (const auto response = next_response(request)) return request.receive(*response);
  if (key.empty()) {
    if (auto answer = answer_read(request)) return std::move(*answer);
    refuse_request(request, "give it a body with answers(\"" + request.pattern + "\", BODY), or use finds(...)");
  }
  auto route = route_of(request);
  const bool has_notice = !route.members.pending.empty();
  if (has_notice && is_paid_at_once_ && is_paid_at_once_(request.text)) route.members.pending.clear();
  const auto& members = route.members;
  // The ledger may have no entry that shows such a fault.
  const auto report = [&](const std::string& problem) {
    const std::scoped_lock lock(mutex_);
    dropped_.insert("at " + request.pattern + ", " + problem);
    refuse_request(request, problem);
  };
  if (members.in_progress && reports_progress(key)) {
    try {
      static_cast<void>(request.receive(*members.in_progress));
    } catch (const Unknown&) {
      throw;
    } catch (const Error&) {
      report("the Provider takes `in_progress` for a refusal; let its judge return unknown");
    }
    report("the Provider takes `in_progress` for an answer; let its judge return unknown");
  }
  auto sent = request_for(key, request, route);
  sent.has_notice = has_notice;
  if (route.kind != Route::Kind::charge && route.kind != Route::Kind::hold && route.kind != Route::Kind::send)
    check_change(sent);
  const auto id = receive(sent);
  if (id.empty() && members.decline_status == 0) return sent.recorded(id);
  auto headers = members.headers;
  for (auto& [name, value] : headers)
    if (const auto place = value.find("{}"); place != std::string::npos) value.replace(place, 2, id);
  auto answer = request.receive(id.empty() ? Response{.status = members.decline_status, .body = members.decline}
                                           : Response{.body = sent.recorded(id), .headers = headers});
  if (detail::after_word(detail::declined_word, detail::without_headers(answer)).has_value() != id.empty())
    report(id.empty() ? "the Provider takes its decline for a success; let its judge return declined"
                      : "the Provider's judge takes its success for a decline");
  return answer;
}

}  // namespace quadrille::testing
