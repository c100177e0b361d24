#pragma once

#include "quadrille/detail/provider_stand_in.hpp"
#include "quadrille/testing/choreography.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace quadrille::testing {

/// A payment or mail provider for tests. It applies each idempotency key once and keeps a ledger. A function that gets
/// no answer throws Unknown. Thread-safe.
///
/// A `request` names what the step intends, and differs between any two calls that should both be applied: "charge
/// order 7, try 2". That is how the provider tells a lost call and a doubled call from a correct one.
///
/// It also answers every quadrille::Provider on the thread that has made it, so a step needs no change for a test. By
/// default, a path that ends in `/charges` charges its `amount`, and one that ends in `/refunds` refunds its `charge`.
class FakeProvider {
 public:
  enum class Fault : std::uint8_t {
    none,
    decline,       ///< of a charge; its key stays declined
    lose_request,  ///< not applied, and not answered
    lose_answer,   ///< applied, and not answered
    apply_late,    ///< not answered; applied when its key is sent again, or by apply_late_calls()
  };
  /// Chooses the fault of each request from now on.
  using Faults = std::function<Fault(const std::string& key, const std::string& request)>;
  void inject(Faults faults);

  /// How a real provider differs from an ideal one. It refuses a request with Error(park).
  struct Limits {
    std::optional<std::chrono::milliseconds> key_lifetime{};  ///< then it forgets the key; 0: it has no keys
    std::size_t max_key_length = 0;                           ///< 0: any
    bool repeats_errors = false;     ///< a key whose answer was lost gets none later either, as after a stored 500
    bool compares_requests = false;  ///< it refuses another request under a known key
    bool refunds_by_id = false;      ///< it refuses reverse()
  };
  /// The strictest of what payment providers document.
  [[nodiscard]] static Limits strict() { return {std::chrono::hours(24), 38, true, true, true}; }
  void limit(const Limits& limits);
  /// Lets its keys grow older. In an explorer they also follow the story's time.
  void advance(std::chrono::milliseconds length);

  /// Like charge(), but returns the id of the charge, or an empty text if it is declined.
  [[nodiscard]] std::string create_charge(const std::string& key, const std::string& request, std::int64_t amount = 0);
  /// Reverses the charge with this id, and refuses any other.
  void refund(const std::string& key, const std::string& charge_id);
  /// A call that a cancelled saga has to reverse. False if it is declined.
  [[nodiscard]] bool charge(const std::string& key, const std::string& request, std::int64_t amount = 0);
  /// A call that cannot be reversed, such as a mail.
  void send(const std::string& key, const std::string& request);
  /// Reverses the charge that has the key `charge_key`. Does nothing if no such charge has been applied.
  void reverse(const std::string& key, const std::string& charge_key);
  void apply_late_calls();

  /// A response in the provider's own form: `status`, `body` and `headers`. It passes through the Provider's real
  /// judge.
  using Response = detail::ProviderReply;
  /// The names in a Provider's requests and answers, with dots for nesting.
  struct Members {
    std::string amount = "amount";  ///< of a charge. A refund or capture may omit it, and otherwise repeats it.
    std::string charge = "charge";  ///< of a refund, unless its path has a `{}` for the charge's id
    std::string id = "id";          ///< of the answer
    std::string success = "{}";     ///< the rest of a successful answer, as JSON
    std::string decline = R"({"error":{"code":"card_declined","message":"card declined"}})";
    int decline_status = 0;  ///< with a status, the decline passes through the judge, as each success does
    std::map<std::string, std::string> headers{};  ///< of a success
    std::optional<Response> in_progress{};         ///< answers the first resend of a late call
    bool partial = false;                          ///< a refund or capture may have a smaller amount
    int decimals = 0;       ///< the ledger counts in these decimal places; an amount with a point has at least two
    std::string pending{};  ///< of a charge that finishes later: the rest of its answer, in place of `success`
    /// Of a request that creates something: a duplicate of its value gets the decline, and so does the resend of a
    /// client without keys. Without it, no request is refused as a duplicate.
    std::string unique{};
    /// Of a resource that its saga needs only while it runs. A completed saga must delete it, as a cancelled one must.
    bool temporary = false;
  };
  /// These say what a Provider's request to `path` does. Write the path as the step does, with its `{}`. A method
  /// may precede it, as in "DELETE /records/{}".
  FakeProvider& charges(const std::string& path, Members members = usual_members());
  FakeProvider& refunds(const std::string& path, Members members = usual_members());
  FakeProvider& sends(const std::string& path, Members members = usual_members());
  /// A completed saga has to capture its hold, and a cancelled one has to void it or to refund its capture.
  FakeProvider& holds(const std::string& path, Members members = usual_members());
  FakeProvider& captures(const std::string& path, Members members = usual_members());
  FakeProvider& voids(const std::string& path, Members members = usual_members());
  /// Like charges() and refunds(), for a resource that has no amount. The last value of its path names it too.
  FakeProvider& creates(const std::string& path, Members members = usual_members());
  FakeProvider& deletes(const std::string& path, Members members = usual_members());
  /// Stops a pending charge. One that is already paid stays paid, and gets the decline if that has a status.
  FakeProvider& withdraws(const std::string& path, Members members = usual_members());
  /// The commands that report the result of a charge with `pending`. A `{}` in their texts becomes the charge's id.
  /// The explorers then finish each such charge, and send its notice.
  FakeProvider& notifies(const google::protobuf::Message& paid, const google::protobuf::Message& failed);
  /// Lets a pending charge succeed or fail, without a notice. Does nothing if it has finished or is withdrawn.
  void finish(const std::string& charge_id, bool is_paid);
  /// The next request to `path` gets this response, and is not applied. Several responses are used in turn.
  FakeProvider& responds(const std::string& path, Response response);
  /// Provider::get() receives this body for `path`, or is_missing() without one. A path with its values precedes one
  /// with `{}`.
  FakeProvider& answers(const std::string& path, std::optional<std::string> body);
  /// Provider::get() of `path` searches what the requests to `created_at` have made. The `{}` in `body` becomes the
  /// matches. Outside an array, it is the newest match, or is_missing(). A get of `created_at` with a query, or with
  /// one more `/{}`, needs no declaration. answers() takes precedence.
  FakeProvider& finds(const std::string& path, const std::string& created_at, std::string body = "{}");
  /// Answers this Provider on every thread, as a Runtime needs it, and ahead of any other FakeProvider.
  template <class Client>
    requires requires(Client& client) { client.connect_to(""); }
  FakeProvider& serve(Client& provider) {
    stand_in_.serve(&provider);
    return *this;
  }

  enum class Status : std::uint8_t { applied, pending, failed, withdrawn };
  /// Of the ledger's entry with this id.
  [[nodiscard]] Status status(const std::string& id) const;
  struct Entry {
    std::string key;
    std::string request;
    std::int64_t amount = 0;
    bool is_charge = false;
    std::uint32_t reversals = 0;
    std::string id{};
    Status status = Status::applied;
  };
  /// The applied charges and sends, oldest first.
  [[nodiscard]] std::vector<Entry> ledger() const;
  /// The sum of the paid charges and the captures, less their refunds.
  [[nodiscard]] std::int64_t balance() const;
  /// How many requests have come, with repetitions.
  [[nodiscard]] std::size_t requests() const;

  /// What breaks these rules: each intended call is applied once, a saga with a call has ended, a cancelled saga has no
  /// charge left, and a completed one has none reversed. The key of a Step::call() does not name its saga, so
  /// `state_of` gets that key, which Choreography::state() accepts.
  [[nodiscard]] std::vector<std::string> violations(
      const std::function<SagaState(const std::string& saga_id)>& state_of) const;

 private:
  struct Route {
    enum class Kind : std::uint8_t { charge, refund, send, hold, capture, release, withdrawal } kind;
    Members members;
  };
  /// What a Provider's charge has made, for look-ups and duplicates.
  struct Resource {
    std::string pattern;
    std::vector<std::string> values;
    std::string body;
    Members members;
    std::string identity{};  ///< equal for duplicates; empty if the provider accepts those
    std::string id{};        ///< empty if it is another client's, which has caused a decline
  };
  struct Search {
    std::string created_at;
    std::string body;
  };
  struct Request {
    Entry entry;
    std::string reverses{};                                        ///< or captures
    std::function<std::string(const std::string& id)> recorded{};  ///< the answer that a Provider records
    Route::Kind kind = Route::Kind::refund;
    std::optional<std::int64_t> part{};  ///< its amount
    bool may_be_partial = false;
    std::string name{};  ///< by which a later request may name this one
    bool is_pending = false;
    bool has_notice = false;
    bool is_declined_if_paid = false;  ///< of a withdrawal
    std::optional<Resource> resource{};
    bool ignores_key = false;
  };
  struct Key {
    std::string request;
    std::chrono::milliseconds since{};
    std::optional<std::string> answer{};  ///< the id of what it has applied; empty for a decline
    bool has_failed = false;
    bool is_looked_up = false;  ///< by the explorer's operator, so no limit applies to it
    std::function<std::string(const std::string& id)> recorded{};
  };
  friend class CallFaults;
  friend class PendingPayments;
  std::string receive(const Request& request);
  void apply(const Request& request);
  [[nodiscard]] static Members usual_members() { return {}; }
  FakeProvider& add_route(const std::string& path, Route route);
  [[nodiscard]] Route route_of(const detail::ProviderRequest& request);
  [[nodiscard]] std::optional<std::string> answer_read(const detail::ProviderRequest& request);
  [[nodiscard]] std::optional<Search> search_for(const detail::ProviderRequest& request) const;
  /// The resource as JSON, or an empty text if the request does not find it.
  [[nodiscard]] std::string show(const Resource& resource, const detail::ProviderRequest& request);
  [[nodiscard]] bool refuses_duplicate(const Request& request);
  [[nodiscard]] std::string answer_client(const std::string& key, const detail::ProviderRequest& request);
  [[nodiscard]] static Request request_for(const std::string& key, const detail::ProviderRequest& request,
                                           const Route& route);
  [[nodiscard]] std::optional<Response> next_response(const detail::ProviderRequest& request);
  [[nodiscard]] bool reports_progress(const std::string& key);
  [[nodiscard]] Entry* find_entry(const std::string& name);
  [[nodiscard]] std::int64_t rest_of(const Entry& charge) const;
  /// Refuses a refund, capture or void that does not fit its charge.
  void check_change(const Request& request);
  /// What is wrong with a charge of a saga that has ended in this state, or an empty text.
  [[nodiscard]] std::string problem_of(const Entry& charge, SagaState state) const;

  mutable std::mutex mutex_;
  Faults faults_;
  std::optional<Limits> limits_;
  std::function<std::chrono::milliseconds()> clock_;
  std::chrono::milliseconds age_{};
  std::size_t requests_ = 0;
  std::map<std::string, Key> keys_;
  std::map<std::string, Request> late_;
  std::vector<Entry> ledger_;
  std::set<std::string> dropped_;
  std::set<std::string> written_off_;             ///< keys that the explorer's operator has dealt with
  std::map<std::string, std::string> aliases_;    ///< the ids of entries, by their other names
  std::set<std::string> held_;                    ///< the ids of the holds that have not been captured
  std::map<std::string, std::int64_t> refunded_;  ///< by id, until the partial refunds add up to a reversal
  std::set<std::string> partial_refunds_;         ///< their requests
  std::set<std::string> told_in_progress_;        ///< keys
  std::vector<std::string> notified_;             ///< the ids of the charges that have a notice, oldest first
  std::unique_ptr<google::protobuf::Message> paid_notice_;
  std::unique_ptr<google::protobuf::Message> failed_notice_;
  /// Set by the explorer: whether this request succeeds at once, although its route has `pending`.
  std::function<bool(const std::string& request)> is_paid_at_once_;
  std::multimap<std::string, Response> responses_;
  std::map<std::string, Route> routes_;
  std::map<std::string, std::optional<std::string>> reads_;
  std::map<std::string, Search> searches_;
  std::vector<Resource> resources_;
  detail::ProviderStandIn stand_in_{
      [this](const std::string& key, const detail::ProviderRequest& request) { return answer_client(key, request); }};
};

/// What explore_calls() has found.
struct CallExploration {
  std::size_t runs = 0;
  std::vector<std::string> violations;  ///< each with the faults that lead to it; empty if all runs were correct
};

/// Runs `story` with every choice of up to `depth` faults at its outside calls: a decline, a lost request, a lost
/// answer, a late call, an outage of about an hour, or a crash before the step commits. After each run a day passes,
/// and the provider's ledger is compared with the sagas. The story adds the participants and sends the commands.
///
/// With Step::call() or FakeProvider::limit(), the step also fails after each call, in each way that a step can. Three
/// days after a fault, an operator settles the listed calls truthfully and retries the parked messages.
[[nodiscard]] CallExploration explore_calls(const std::function<void(Choreography&, FakeProvider&)>& story,
                                            std::size_t depth = 1);

}  // namespace quadrille::testing
