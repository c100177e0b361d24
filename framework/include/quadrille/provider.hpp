#pragma once

#include "quadrille/reader.hpp"
#include "quadrille/step.hpp"

#include <nlohmann/json.hpp>

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace quadrille {

/// The path of a request: a string literal, and a value for each `{}` in it, as in `{"/charges/{}/refunds", id}`. The
/// values are percent-encoded, so they cannot name another resource, and no error message contains them.
class ProviderPath {
 public:
  template <std::size_t size, class... Values>
  // NOLINTNEXTLINE(google-explicit-constructor,modernize-avoid-c-arrays): only a literal converts to a path
  ProviderPath(const char (&pattern)[size], const Values&... values)
      : pattern_(static_cast<const char*>(pattern)), values_{as_text(values)...} {}
  ProviderPath(const std::string&) = delete;  // write {"/charges/{}", id} instead of "/charges/" + id

  [[nodiscard]] const std::string& pattern() const { return pattern_; }
  [[nodiscard]] const std::vector<std::string>& values() const { return values_; }

 private:
  static std::string as_text(std::string_view value) { return std::string(value); }
  static std::string as_text(std::integral auto value) { return std::to_string(value); }

  std::string pattern_;
  std::vector<std::string> values_;
};

/// What a provider has answered. A `member` is a name in its JSON body, with dots for nesting and numbers for the
/// elements of an array: "error.message", "data.0.id".
///
/// A decline never passes for a success. Until the step has asked is_declined(), every other use of a declined answer
/// throws Error(park), and so does its destructor. The same holds for is_missing().
class ProviderAnswer {
 public:
  ProviderAnswer(const ProviderAnswer& other);
  ProviderAnswer& operator=(const ProviderAnswer&) = delete;
  // NOLINTNEXTLINE(performance-noexcept-move-constructor,bugprone-exception-escape): it may replace an ignored decline
  ProviderAnswer& operator=(ProviderAnswer&& other);
  ~ProviderAnswer() noexcept(false);  // NOLINT(bugprone-exception-escape): reports an ignored decline

  /// The provider has refused for a business reason, such as a card without funds, and has applied nothing.
  [[nodiscard]] bool is_declined() const;
  /// Provider::get() has found nothing at its path.
  [[nodiscard]] bool is_missing() const;
  /// With ProviderOptions::at_most_once: the request may or may not have arrived. Such an answer may be dropped, but
  /// any other use throws Error(park) until the step has asked this.
  [[nodiscard]] bool is_lost() const;

  /// Whether the member exists and is not null.
  [[nodiscard]] bool has(std::string_view member) const;
  /// A string, a number or a bool, as text. Throws Error(park) if a success lacks it; a decline then gives "".
  [[nodiscard]] std::string text(std::string_view member) const;
  /// Throws Error(park) if the member is not an integer.
  [[nodiscard]] std::int64_t integer(std::string_view member) const;
  /// The whole body. Null if it is empty or not JSON.
  [[nodiscard]] const nlohmann::json& json() const;
  [[nodiscard]] const std::string& body() const;
  /// One of ProviderOptions::response_headers. Throws Error(park) if a success lacks it; a decline then gives "".
  [[nodiscard]] std::string header(std::string_view name) const;

 private:
  friend class Provider;
  enum class Kind : std::uint8_t { success, declined, missing, lost };
  ProviderAnswer(std::string call, std::string_view recorded, bool requires_json);
  void require_examined() const;
  [[nodiscard]] const nlohmann::json* find(std::string_view member) const;

  std::string call_;
  Kind kind_ = Kind::success;
  std::string body_;
  nlohmann::json json_;
  nlohmann::json headers_;
  mutable bool is_examined_ = true;
  int exceptions_ = 0;  ///< in flight when it was made
};

/// A complete response, as ProviderOptions::judge sees it.
struct ProviderResponse {
  std::string method{};  ///< of the request
  std::string path{};    ///< as the step writes it, with its `{}`
  int status = 0;
  std::map<std::string, std::string> headers{};  ///< by their names in lower case
  std::string body{};
  nlohmann::json json{};  ///< null if the body is not JSON

  /// A string, a number or a bool in the body, named as in ProviderAnswer. Empty if there is none.
  [[nodiscard]] std::string text(std::string_view member) const;
  /// Empty if there is none.
  [[nodiscard]] std::string header(std::string_view name) const;
};

/// What a response says about its request.
enum class ProviderVerdict : std::uint8_t {
  by_status,    ///< the status decides
  success,      ///< it is applied
  declined,     ///< it is refused for good, also if this is the response to a resend
  unknown,      ///< it may be applied, as while its key is in use; it is sent again
  not_applied,  ///< it has failed for the moment; it is sent again
};

/// The OAuth 2 client credentials grant. The file of `--NAME-token-file` contains `client_id:client_secret`.
struct ProviderOAuth {
  std::string url{};  ///< the default of `--NAME-token-url`: a URL, or a path below the provider's URL
  std::map<std::string, std::string> parameters{};  ///< such as `scope` or `audience`
  bool credentials_in_body = false;                 ///< instead of a Basic login
};

/// How a provider's API differs from the usual one.
struct ProviderOptions {
  /// Required, unless the provider gets no key or has `at_most_once`.
  std::optional<KeyRetention> keeps_keys{};
  std::string url{};                           ///< the default of `--NAME-url`; empty: that setting is required
  std::string key_header = "Idempotency-Key";  ///< empty: the provider has no idempotency keys
  std::string token_header = "Authorization";
  /// Precedes the token, and may be empty. With "Basic", the token's file contains `user:password`.
  std::string token_scheme = "Bearer";
  std::map<std::string, std::string> headers{};  ///< sent with every request, such as an API version
  std::set<int> declines{402};                   ///< the statuses of a decline
  bool requires_json = true;                     ///< false: any body of a 2xx response is an answer
  /// Judges each response before it is recorded. It runs on several threads at once, and again in a rerun.
  std::function<ProviderVerdict(const ProviderResponse&)> judge{};
  std::optional<ProviderOAuth> oauth{};
  std::string key_member{};    ///< puts the idempotency key into the body too, with dots for nesting
  std::string retry_header{};  ///< a response header whose `true` or `false` says whether a resend can help
  std::set<std::string> response_headers{};  ///< recorded with each answer, for ProviderAnswer::header()
  bool repeats_names = false;                ///< an array in a form or query is sent as `to=a&to=b`
  /// No request is sent again once it may have arrived, and the step goes on. This suits mails and text messages.
  bool at_most_once = false;
};

/// How one request differs from the usual one.
struct ProviderCall {
  std::string method{};                          ///< PUT, PATCH or DELETE instead of POST
  std::map<std::string, std::string> headers{};  ///< recorded with the request, so they hold no secrets
  /// The statuses that this step handles with is_declined(), also if it is a compensation.
  std::optional<std::set<int>> declines{};
  /// The request changes nothing, like an inquiry that the provider's API takes as a POST. It is treated as get() is:
  /// every run of the step sends it, without an idempotency key.
  bool only_reads = false;
};

/// A client of an HTTP API, such as that of a payment provider. Link `quadrille::provider`. Thread-safe.
///
///     quadrille::Provider bank{"bank", {.keeps_keys = 24h}};  // a member of the step class
///
///     const auto charge = bank.post(step, "/charges", {{"amount", order.cents()}, {"order", order.order_id()}});
///     if (charge.is_declined()) return step.refuse<PaymentDeclined>(charge.text("error.message"));
///
/// It declares the settings `--bank-url`, `--bank-token-file` and others. A request that gets no answer throws: Unknown
/// if the provider may have applied it, RetryAfter if the provider asks for a pause, and otherwise Error. Let these
/// pass, and the runtime retries or parks the step. In a test, a testing::FakeProvider answers instead.
class Provider {
 public:
  /// Throws Error(stop) if `options` lacks `keeps_keys`.
  explicit Provider(const std::string& name, ProviderOptions options = {});
  ~Provider();
  Provider(const Provider&) = delete;
  Provider& operator=(const Provider&) = delete;

  /// Changes something at the provider, as a Step::call() with a JSON body. The path and the body identify the call.
  /// In a compensation, a decline is a refused call and parks the step.
  ProviderAnswer post(Step& step, const ProviderPath& path, const nlohmann::json& body = {},
                      const ProviderCall& call = {}) const;
  /// The same with a form. Nested values are sent as `metadata[order]=7` and `items[0]=lamp`.
  ProviderAnswer post_form(Step& step, const ProviderPath& path, const nlohmann::json& form,
                           const ProviderCall& call = {}) const;
  /// Reads something, as a Step::read(). `query` is encoded like a form.
  [[nodiscard]] ProviderAnswer get(Step& step, const ProviderPath& path, const nlohmann::json& query = {},
                                   const ProviderCall& call = {}) const;

  /// The same while a notice is read.
  [[nodiscard]] ProviderAnswer get(Reader& reader, const ProviderPath& path, const nlohmann::json& query = {},
                                   const ProviderCall& call = {}) const {
    return get(reader.step_, path, query, call);
  }
  /// Asks for a status that the provider's API gives only to a POST. The request must change nothing there.
  [[nodiscard]] ProviderAnswer inquire(Reader& reader, const ProviderPath& path, const nlohmann::json& body = {},
                                       ProviderCall call = {}) const {
    call.only_reads = true;
    return post(reader.step_, path, body, call);
  }

  /// Lets a test send real requests to its own server. Call it before the first request.
  void connect_to(const std::string& url, const std::string& token = {});

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace quadrille
