#pragma once

#include "quadrille/participant.hpp"

#include <google/protobuf/message.h>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace quadrille {

/// What a provider has sent.
struct Webhook {
  struct Request {
    const std::map<std::string, std::string>& headers;  ///< names in lower case
    const std::string& body;                            ///< before parsing
  };
};

/// For NoticeOptions::id: the provider sends no id, so each delivery is new.
inline constexpr const char* no_id = "(no id)";

/// Which of a provider's webhooks a step gets, and how they are read. A place is a dotted path in the JSON body or form,
/// such as "data.object.id" or "items.0.id", or "header:Name". A `*` in place of an index makes each element of that
/// array a notice.
struct NoticeOptions {
  std::string id{};    ///< place of the delivery's or the payment's id, or quadrille::no_id. Required.
  std::string data{};  ///< path of the object with the command's fields; default: the whole body
  /// Checks the signature before anything else; see quadrille/signature.hpp. False is answered with 401. Required.
  std::function<bool(const Webhook::Request&)> verify{};
  /// Places and their values, such as `{{"type", "payment.succeeded"}}`. Each place must have one of its values.
  std::multimap<std::string, std::string> when{};
  std::chrono::seconds keep = std::chrono::hours(24);  ///< how long an early notice waits for its saga
  /// For a step without a reader, whose notices bring no money: if its saga cannot take one, it is not parked.
  bool may_be_dropped = false;
};

/// What a participant offers over HTTP. Filled before the service starts; served by run() on the address of the setting
/// `http`. Bodies are protobuf's JSON; errors are RFC 9457 problem bodies.
class Edge {
  template <class AggregateType>
  using StateOf = std::remove_cvref_t<decltype(std::declval<const AggregateType&>().state())>;
  template <class AggregateType, class Show>
  static constexpr bool shows_to_caller =
      std::conjunction_v<std::negation<std::is_invocable<const Show&, std::string&, const StateOf<AggregateType>&>>,
                         std::is_invocable<const Show&, std::string&, const StateOf<AggregateType>&, const std::string&>>;

 public:
  /// POST `path` with the command as JSON and an Idempotency-Key header runs the step once: 201 with the key and the
  /// saga id; the same answer again for a repetition; 400 without a key or with an invalid body; 409 while the first is
  /// running; 422 when the key was used for another body. An empty key field is filled with a new UUID. `complaint`
  /// says what is wrong with a command (400), empty when nothing is.
  template <class Command>
  void command(std::string path, std::string step,
               std::function<std::optional<std::string>(const Command&)> complaint = nullptr) {
    commands_.push_back({std::move(path), std::move(step), [] { return std::unique_ptr<google::protobuf::Message>(new Command()); },
                         [complaint = std::move(complaint)](const google::protobuf::Message& message) {
                           return complaint ? complaint(static_cast<const Command&>(message)) : std::nullopt;
                         }});
  }

  /// POST `path` takes a provider's webhooks, whenever they come. A verified one is stored and answered with 200, and
  /// its step runs when the saga waits for it. Several notices may share a path. A request that none of them wants is
  /// answered with 200 too.
  template <class Command>
  void notice(std::string path, std::string step, NoticeOptions options) {
    notices_.push_back({std::move(path), std::move(step), &Command::default_instance(), std::move(options)});
  }

  /// GET `path`/{key} answers with what `show` makes of the aggregate's state; 404 when it has no events.
  /// The ETag is the aggregate's version. A command whose If-Match header names another one gets 412.
  template <class AggregateType, class Show>
  void view(std::string path, Show show) {
    const auto to_any_caller = [show](const std::string& key, const StateOf<AggregateType>& state, const std::string&) {
      return show(key, state);
    };
    views_.push_back(view_route<AggregateType>(std::move(path), to_any_caller));
  }

  /// The same for a `show` that takes the caller's identity as a third argument. It needs the setting `http-caller`.
  template <class AggregateType, class Show>
    requires shows_to_caller<AggregateType, Show>
  void view(std::string path, Show show) {
    views_.push_back(view_route<AggregateType>(std::move(path), std::move(show)));
    views_.back().needs_caller = true;
  }

  /// The string field `name` of a command or of a list's query gets the caller's identity. No request can give it another
  /// value. It needs the setting `http-caller`.
  template <class Message>
  void caller_field(std::string name) {
    callers_.fields[Message::descriptor()] = std::move(name);
  }

  /// Only a caller for whom `allows(caller, state)` or `allows(caller, key, state)` is true can see an aggregate, or send
  /// it commands. The others get 404, also if `allows` throws. An aggregate without events has the empty state, which
  /// only a command that starts a saga and has a caller_field() skips. Lists and webhooks are not affected. It needs
  /// the setting `http-caller`.
  template <class AggregateType, class Allows>
  void access(Allows allows) {
    callers_.allows = on_state<AggregateType>(std::move(allows));
  }

  /// The same for the command at `path`, in place of that rule. It is always asked. A command that continues a saga
  /// needs it, because the customer who may see a withdrawal must not thereby approve it. A `cancel` command does not.
  template <class AggregateType, class Allows>
  void access(std::string path, Allows allows) {
    callers_.allows_at[std::move(path)] = on_state<AggregateType>(std::move(allows));
  }

  /// Any caller may use the routes at `path`, unless access() refuses them. With the setting `http-caller`, a route needs
  /// this, caller_field() or access(), or the service does not start.
  void open_to_all(std::string path) { callers_.open_paths.insert(std::move(path)); }

  /// GET `path`?NAME=VALUE answers with a page of the rows of `statement`, a SELECT with an ORDER BY. The fields of
  /// `Query` are the query parameters, and are bound to $1, $2, ... in the order of their declaration. A field is
  /// required unless it is `optional`, and is then NULL when absent. Each field of `Row` is filled from the column of
  /// its name. The statement runs read-only. The service does not start if PostgreSQL rejects it.
  template <class Query, class Row>
  void list(std::string path, std::string statement) {
    lists_.push_back({std::move(path), std::move(statement), &Query::default_instance(), &Row::default_instance()});
  }
  /// A list without query parameters.
  template <class Row>
  void list(std::string path, std::string statement) {
    lists_.push_back({std::move(path), std::move(statement), nullptr, &Row::default_instance()});
  }

  /// A client that waits for a saga gets only these fields of its end event `Event`. A name may be a path, such as
  /// "address.country". Personal fields are never sent. Without this call, the client gets only the
  /// field `reason`. The service does not start if `Event` ends no saga or lacks one of the fields.
  template <class Event>
  void end_event(std::vector<std::string> fields) {
    end_events_[Event::descriptor()] = std::move(fields);
  }

  struct CommandRoute {
    std::string path;
    std::string step;
    std::function<std::unique_ptr<google::protobuf::Message>()> make;
    std::function<std::optional<std::string>(const google::protobuf::Message&)> complaint;
  };
  struct ViewRoute {
    std::string path;
    std::function<std::unique_ptr<google::protobuf::Message>(const std::string& key, const Aggregate&,
                                                             const std::string& caller)>
        show;
    const google::protobuf::Descriptor* type = nullptr;  ///< of the message that `show` returns
    bool needs_caller = false;
  };
  struct ListRoute {
    std::string path;
    std::string statement;
    const google::protobuf::Message* query = nullptr;  ///< a prototype; null if the list has no query parameters
    const google::protobuf::Message* row = nullptr;    ///< a prototype
  };
  /// @cond
  struct NoticeRoute {
    std::string path;
    std::string step;
    const google::protobuf::Message* command = nullptr;  ///< a prototype
    NoticeOptions options;
  };
  /// What depends on the caller's identity.
  struct Callers {
    std::map<const google::protobuf::Descriptor*, std::string> fields;
    using Rule = std::function<bool(const std::string& caller, const std::string& key, const Aggregate&)>;
    Rule allows;
    std::map<std::string, Rule> allows_at;  ///< by the path of a command
    std::set<std::string> open_paths;
  };
  [[nodiscard]] const std::vector<NoticeRoute>& notices() const { return notices_; }
  [[nodiscard]] const Callers& callers() const { return callers_; }
  template <bool exists = false>
  [[nodiscard]] bool knows_callers() const {
    static_assert(exists, "access rules always apply: delete the line with knows_callers(); `quadrille dev` supplies a caller");
    return exists;
  }
  /// @endcond
  [[nodiscard]] const std::vector<CommandRoute>& commands() const { return commands_; }
  [[nodiscard]] const std::vector<ViewRoute>& views() const { return views_; }
  [[nodiscard]] const std::vector<ListRoute>& lists() const { return lists_; }
  using EndEvents = std::map<const google::protobuf::Descriptor*, std::vector<std::string>>;
  [[nodiscard]] const EndEvents& end_events() const { return end_events_; }

 private:
  template <class AggregateType, class Allows>
  static Callers::Rule on_state(Allows allows) {
    return [allows](const std::string& caller, [[maybe_unused]] const std::string& key, const Aggregate& aggregate) -> bool {
      const auto& state = static_cast<const AggregateType&>(aggregate).state();
      if constexpr (std::is_invocable_v<const Allows&, const std::string&, decltype(state)>)
        return allows(caller, state);
      else
        return allows(caller, key, state);
    };
  }

  template <class AggregateType, class Show>
  static ViewRoute view_route(std::string path, Show show) {
    using View = std::decay_t<
        std::invoke_result_t<const Show&, const std::string&, const StateOf<AggregateType>&, const std::string&>>;
    return {std::move(path),
            [show](const std::string& key, const Aggregate& aggregate, const std::string& caller) {
              return boxed(show(key, static_cast<const AggregateType&>(aggregate).state(), caller));
            },
            View::descriptor()};
  }

  std::vector<CommandRoute> commands_;
  std::vector<ViewRoute> views_;
  std::vector<ListRoute> lists_;
  EndEvents end_events_;
  std::vector<NoticeRoute> notices_;
  Callers callers_;
};

}  // namespace quadrille
