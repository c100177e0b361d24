// How the FakeProvider answers the requests of a quadrille::Provider.
#include "core/json_member.hpp"
#include "quadrille/error.hpp"
#include "quadrille/testing/provider.hpp"

#include <algorithm>

namespace quadrille::testing {
namespace {

/// A form may carry its amount as text.
std::optional<std::int64_t> amount_in(const nlohmann::json& members, const std::string& name) {
  const auto* value = find_member(members, name);
  if (value == nullptr) return std::nullopt;
  const auto number = nlohmann::json::parse(scalar_text(*value), nullptr, false);
  return number.is_number_integer() ? std::optional(number.get<std::int64_t>()) : std::nullopt;
}

std::string recorded_answer(const FakeProvider::Members& members, const std::string& id) {
  if (id.empty()) return std::string(detail::declined_word) + " " + members.decline;
  auto answer = nlohmann::json::parse(members.success);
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

FakeProvider& FakeProvider::add_route(const std::string& path, Route route) {
  if (!nlohmann::json::parse(route.members.success, nullptr, false).is_object())
    throw std::runtime_error("the FakeProvider's `success` for " + path + " is not a JSON object");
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
  if (const auto route = routes_.find(path); route != routes_.end()) return route->second;
  if (path.ends_with("/charges")) return {.kind = Route::Kind::charge, .members = {}};
  if (path.ends_with("/refunds")) return {.kind = Route::Kind::refund, .members = {}};
  // To take it for a send would let a charge pass without its refund.
  refuse_request(request, "say what it does with charges(\"" + path + "\"), refunds(...) or sends(...)");
}

std::string FakeProvider::answer_read(const detail::ProviderRequest& request) {
  const std::scoped_lock lock(mutex_);
  for (const auto& path : {request.target, request.target.substr(0, request.target.find('?')), request.pattern})
    if (const auto read = reads_.find(path); read != reads_.end())
      return read->second.value_or(std::string(detail::missing_word));
  refuse_request(request, "give it a body with answers(\"" + request.pattern + "\", BODY)");
}

std::string FakeProvider::answer_client(const std::string& key, const detail::ProviderRequest& request) {
  if (key.empty()) return answer_read(request);
  const auto route = route_of(request);
  const auto& names = route.members;
  const auto members = nlohmann::json::parse(request.members);
  const auto amount = amount_in(members, names.amount);
  Request sent{.entry = {.key = key, .request = request.text},
               .recorded = [names](const std::string& id) { return recorded_answer(names, id); }};
  if (route.kind == Route::Kind::charge) {
    if (!amount)
      refuse_request(request, "it has no integer '" + names.amount + "'; name it with charges(PATH, {.amount = NAME})");
    sent.entry.amount = *amount;
    sent.entry.is_charge = true;
  } else if (route.kind == Route::Kind::refund) {
    const auto* charge = find_member(members, names.charge);
    if (charge == nullptr && request.values.empty())
      refuse_request(request,
                     "it has no '" + names.charge + "'; name the charge's id with refunds(PATH, {.charge = NAME})");
    sent.reverses = charge != nullptr ? scalar_text(*charge) : request.values.back();
    check_refund(sent.reverses, amount);
  }
  return sent.recorded(receive(sent));
}

}  // namespace quadrille::testing
