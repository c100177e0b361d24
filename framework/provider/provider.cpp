#include "quadrille/provider.hpp"

#include "core/base64.hpp"
#include "core/lower_case.hpp"
#include "provider/connections.hpp"
#include "provider/outcome.hpp"
#include "provider/request.hpp"
#include "quadrille/setting.hpp"
#include "runtime/steps/step_runner.hpp"

#include <algorithm>
#include <fstream>

namespace quadrille {
namespace {

/// Null if a test implements the Step.
runtime::StepRunner* runner_of(Step& step) { return static_cast<runtime::StepRunner*>(runtime_of(step).step_runner()); }

/// Whether the running step has a way to say no. Any other step could only ignore a decline.
bool can_refuse(Step& step) {
  const auto* runner = runner_of(step);
  if (runner == nullptr) return true;
  const auto& declared = runner->context().step;
  const auto has_choice = [](const contract::OutcomeGroup& group) { return group.exclusive; };
  return declared.kind != v1::COMPENSATION &&
         (declared.start == contract::Start::command || std::ranges::any_of(declared.outcomes, has_choice));
}

std::string check_readable(const std::string& file) {
  return file.empty() || std::ifstream(file) ? "" : "cannot read " + file + "; check the path and its permissions";
}

}  // namespace

struct Provider::Impl {
  using Request = provider::Request;

  Impl(const Provider& its_owner, std::string its_name, ProviderOptions its_options)
      : owner(its_owner), name(std::move(its_name)), options(std::move(its_options)) {
    detail::SettingAccess::place_in(&owner, url, token, timeout, tls_ca, tls_certificate, tls_key, allows_http);
  }

  /// Returns what is wrong with the address, or with sending the credentials to it.
  [[nodiscard]] std::string problem_with(const std::string& address, const std::string& secret) const {
    const auto base = provider::BaseUrl::parse(address);
    if (!base) return "use an https or http URL without a login or a query, such as https://api.example.com/v1";
    if (!secret.empty() && !base->has_tls && !base->is_loopback && !allows_http.get())
      return "the token would travel unencrypted; use https, or set --" + name + "-allow-http true";
    if (!provider::is_header(options.token_header, secret))
      return "the token cannot be sent in a header; the file of --" + name + "-token-file must have one line";
    auto headers = options.headers;
    if (!options.key_header.empty()) headers.emplace(options.key_header, "");
    const auto is_valid = [](const auto& header) { return provider::is_header(header.first, header.second); };
    if (!std::ranges::all_of(headers, is_valid) || !provider::is_header("scheme", options.token_scheme))
      return "a header in the ProviderOptions has a reserved or invalid name, or a control character";
    return {};
  }

  [[nodiscard]] provider::Headers headers_of(const Request& request, const std::string& key,
                                             const std::string& secret) const {
    provider::Headers headers{{"accept", options.requires_json ? "application/json" : "*/*"},
                              {"user-agent", "quadrille"}};
    for (const auto& [header, value] : request.headers) headers[header] = value;
    for (const auto& [header, value] : options.headers)
      if (const auto lower = lower_case(header); lower == "content-type" || !request.headers.contains(lower))
        headers[lower] = value;
    if (!key.empty() && !options.key_header.empty()) headers[lower_case(options.key_header)] = key;
    if (const auto& scheme = options.token_scheme; !secret.empty())
      headers[lower_case(options.token_header)] =
          (scheme.empty() ? "" : scheme + " ") + (scheme == "Basic" ? to_base64(secret) : secret);
    return headers;
  }

  [[nodiscard]] std::string send(const Request& request, const std::string& key, const std::set<int>& declines) {
    const auto address = url.get();
    const auto secret = token.get();
    const auto base = provider::BaseUrl::parse(address);
    if (const auto problem = problem_with(address, secret); !base || !problem.empty())
      throw Error(Disposition::park, request.name + " was not sent: --" + name + "-url: " + problem,
                  ReasonClass::configuration);
    const provider::Target target{.url = *base,
                                  .timeout = timeout.get(),
                                  .tls_ca = tls_ca.get(),
                                  .tls_certificate = tls_certificate.get(),
                                  .tls_key = tls_key.get()};
    return provider::recorded_answer(connections.send(target, request, headers_of(request, key, secret)),
                                     {.provider = name,
                                      .call = request.name,
                                      .is_read = key.empty(),
                                      .requires_json = options.requires_json,
                                      .declines = declines,
                                      .token = secret});
  }

  /// The network is used only where a program has read its settings, or a test has asked for it.
  [[nodiscard]] std::string answer(const Request& request, const std::string& key, const std::set<int>& declines) {
    auto stand_in = detail::ProviderStandIn::serving(&owner);
    if (!stand_in && !is_connected) stand_in = detail::ProviderStandIn::of_this_thread();
    if (stand_in) return stand_in(key, request);
    if (is_connected || detail::SettingAccess::is_configured(url)) return send(request, key, declines);
    throw Error(Disposition::park,
                request.name +
                    " was not sent, because the provider has no settings. In a test, create a "
                    "quadrille::testing::FakeProvider first. In a program, make the Provider a member of "
                    "the step class",
                ReasonClass::configuration);
  }

  [[nodiscard]] ProviderAnswer call(Step& step, const Request& request, const ProviderCall& details) {
    auto* runner = runner_of(step);
    const bool is_repeatable = !options.key_header.empty() || request.method == "PUT" || request.method == "DELETE";
    if (!is_repeatable && runner != nullptr && !runner->context().step.resend_within)
      throw Error(Disposition::park,
                  request.name +
                      " was not sent, because a resend without an idempotency key could be applied twice; give step " +
                      runner->context().step.name + " the option resend_within: { seconds: 0 }",
                  ReasonClass::configuration);
    const auto recorded = step.call(request.text, [&](const std::string& key) {
      auto declines = details.declines.value_or(options.declines);
      if (runner != nullptr && runner->calls().is_resend()) declines.erase(409);  // the earlier sending may still run
      auto answered = answer(request, key, declines);
      // As an error the call is void, so an operator's retry sends it again. An answer would be final.
      if (const auto decline = provider::after_word(detail::declined_word, answered);
          decline && !details.declines && !can_refuse(step))
        throw Error(Disposition::park, request.name + " was declined" + provider::code_in(*decline, token.get()) +
                                           ", and this step cannot refuse; repair the cause at the provider and retry");
      return answered;
    });
    return {request.name, recorded, options.requires_json};
  }

  const Provider& owner;
  const std::string name;
  const ProviderOptions options;
  Setting<std::string> url{name + "-url", "Base URL of the provider " + name,
                           options.url.empty() ? std::nullopt : std::optional(options.url),
                           [this](const std::string& address) { return problem_with(address, token.get()); }};
  Secret token{name + "-token", "API token", Secret::Need::optional};
  Setting<std::chrono::milliseconds> timeout{
      name + "-timeout", "Time limit of one request", std::chrono::seconds(30), [](std::chrono::milliseconds limit) {
        return limit.count() > 0 && limit <= std::chrono::hours(1) ? "" : "use a time from 1ms to 1h";
      }};
  Setting<std::string> tls_ca{name + "-tls-ca", "CA certificates that verify the provider; default: the system's", "",
                              check_readable};
  Setting<std::string> tls_certificate{name + "-tls-certificate", "Client certificate", "", check_readable};
  Setting<std::string> tls_key{name + "-tls-key", "Private key of the client certificate", "", check_readable};
  Setting<bool> allows_http{name + "-allow-http", "Send the token over plain HTTP to a host other than loopback",
                            false};
  bool is_connected = false;
  provider::Connections connections;
};

Provider::Provider(const std::string& name, ProviderOptions options)
    : impl_(std::make_unique<Impl>(*this, name, std::move(options))) {}

Provider::~Provider() = default;

ProviderAnswer Provider::post(Step& step, const ProviderPath& path, const nlohmann::json& body,
                              const ProviderCall& call) const {
  return impl_->call(step, provider::make_request(impl_->name, provider::Encoding::json, path, body, call), call);
}

ProviderAnswer Provider::post_form(Step& step, const ProviderPath& path, const nlohmann::json& form,
                                   const ProviderCall& call) const {
  return impl_->call(step, provider::make_request(impl_->name, provider::Encoding::form, path, form, call), call);
}

ProviderAnswer Provider::get(Step& step, const ProviderPath& path, const nlohmann::json& query,
                             const ProviderCall& call) const {
  const auto request = provider::make_request(impl_->name, provider::Encoding::query, path, query, call);
  const auto recorded =
      step.read(request.text, [&] { return impl_->answer(request, "", call.declines.value_or(std::set<int>())); });
  return {request.name, recorded, impl_->options.requires_json};
}

void Provider::connect_to(const std::string& url, const std::string& token) {
  impl_->url.set(url);
  impl_->token.set(token);
  impl_->is_connected = true;
}

}  // namespace quadrille
