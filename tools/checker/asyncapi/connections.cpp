#include "checker/asyncapi/connections.hpp"

#include "checker/asyncapi/address_pattern.hpp"

#include <algorithm>

namespace quadrille::asyncapi {
namespace {

/// The messages that go in one direction on one route.
struct RouteGroup {
  const Route* route = nullptr;
  bool reply = false;
  bool to_requester = false;
  bool has_wildcard = false;
  bool only_parameters = false;
  MessageIds all;
  MessageIds nameless;
  MessageIds sole;  ///< named, and the only message of their service at the address
  std::map<std::string, MessageIds> by_name;
  MessageIds neighbours;  ///< a few messages of different services that are sent to this group
};

struct Direction {
  std::vector<RouteGroup> groups;
  std::map<std::string, std::size_t> by_identity;
  std::map<std::string, std::vector<std::size_t>> by_scope;
  PatternSet patterns;
};

bool can_meet(const RouteGroup& sent, const RouteGroup& received) {
  if (sent.reply && received.reply && (sent.to_requester || received.to_requester)) return false;  // see join_replies()
  const auto& from = *sent.route;
  const auto& to = *received.route;
  const auto differ = [](std::string_view one, std::string_view other) {
    return !one.empty() && !other.empty() && one != other;
  };
  // An MQTT filter that starts with a wildcard leaves out the broker's own topics, such as $SYS.
  const bool reserved = to.protocol->name == "mqtt" && from.address.starts_with('$') &&
                        !from.address.starts_with("${") && to.address.find_first_of("+#") == 0;
  return !differ(from.protocol->system, to.protocol->system) && !differ(from.scope, to.scope) && !reserved;
}

/// Whether the two addresses are known well enough to connect messages without a common name.
bool have_fixed_addresses(const RouteGroup& from, const RouteGroup& to) {
  return !from.route->is_unknown() && !to.route->is_unknown() &&
         (from.only_parameters == to.only_parameters || from.has_wildcard || to.has_wildcard);
}

bool are_brokered(const RouteGroup& from, const RouteGroup& to) {
  return from.route->protocol->brokered && to.route->protocol->brokered;
}

class Connector {
 public:
  explicit Connector(const System& system)
      : system_(system), messages_(system.messages), has_namesake_(messages_.size()) {
    result_.receivers.resize(messages_.size());
    group_by_route();
  }

  Connections run() {
    auto pairs = sent_.patterns.overlaps(received_.patterns);
    add_pairs_without_address(pairs);
    std::erase_if(pairs,
                  [&](const auto& pair) { return !can_meet(sent_.groups[pair.first], received_.groups[pair.second]); });
    for (const auto& [from, to] : pairs) join_by_name(sent_.groups[from], received_.groups[to]);
    for (const auto& [from, to] : pairs) join_by_address(sent_.groups[from], received_.groups[to]);
    join_replies();
    for (auto& receivers : result_.receivers) {
      std::ranges::sort(receivers);
      receivers.erase(std::ranges::unique(receivers).begin(), receivers.end());
    }
    for (const auto& group : received_.groups)
      for (const auto to : group.all)
        for (const auto from : group.neighbours)
          if (!is_own(from, to)) result_.neighbours.emplace(to, from);
    return std::move(result_);
  }

 private:
  void group_by_route() {
    std::map<std::pair<std::string, std::string>, std::set<std::string>> at_address;
    for (const auto& message : messages_)
      at_address[{message.service, message.channel->label()}].insert(comparable(message.label()));
    for (std::size_t id = 0; id < messages_.size(); ++id) {
      const auto& message = messages_[id];
      const bool sole = !message.observed && !message.name.nameless &&
                        at_address[{message.service, message.channel->label()}].size() == 1;
      for (const auto& route : message.channel->routes) {
        auto& group = group_for(message, route);
        count();
        group.all.push_back(id);
        if (message.name.nameless) group.nameless.push_back(id);
        if (sole) group.sole.push_back(id);
        for (const auto& key : message.name.search_keys()) group.by_name[key].push_back(id);
      }
    }
  }

  RouteGroup& group_for(const Message& message, const Route& route) {
    auto& side = message.sent ? sent_ : received_;
    const auto identity = (route.is_unknown() ? std::string(route.protocol->name) : route.identity()) +
                          (message.reply ? 'r' : '-') + (message.to_requester ? 'q' : '-') +
                          (route.protocol->by_name ? 'c' : '-');
    const auto [entry, added] = side.by_identity.try_emplace(identity, side.groups.size());
    if (added) {
      const AddressPattern pattern(route);
      side.patterns.add(pattern, entry->second);
      if (!route.scope.empty()) side.by_scope[route.scope].push_back(entry->second);
      side.groups.push_back(
          {&route, message.reply, message.to_requester, pattern.has_wildcard, pattern.only_parameters});
    }
    return side.groups[entry->second];
  }

  /// An unknown address may be any other, and a fanout exchange ignores addresses.
  void add_pairs_without_address(std::set<std::pair<std::size_t, std::size_t>>& pairs) {
    for (const bool sends : {true, false}) {
      const auto& groups = (sends ? sent_ : received_).groups;
      auto& others = sends ? received_ : sent_;
      for (std::size_t own = 0; own < groups.size(); ++own) {
        const auto add = [&](std::size_t other) { pairs.emplace(sends ? own : other, sends ? other : own); };
        const auto& route = *groups[own].route;
        if (route.whole_scope) std::ranges::for_each(others.by_scope[route.scope], add);
        if (route.is_unknown())
          for (std::size_t other = 0; other < others.groups.size(); ++other) add(other);
      }
    }
  }

  /// Connects messages without a common name. It needs the results of join_by_name() for all routes.
  void join_by_address(const RouteGroup& from, RouteGroup& to) {
    if (!have_fixed_addresses(from, to)) return;
    if (to.neighbours.size() < 8) to.neighbours.insert(to.neighbours.end(), {from.all.front(), from.all.back()});
    // Only a broker hands a service its own messages, and without names nothing else suggests that it does.
    const bool echoes = are_brokered(from, to) && !to.route->protocol->name.empty();
    const auto link_all = [&](const MessageIds& senders, const MessageIds& receivers) {
      if (senders.empty() || receivers.empty()) return;
      for (const auto sender : senders)
        for (const auto receiver : receivers)
          if (!is_own(sender, receiver) || (echoes && messages_[receiver].name.nameless)) link(sender, receiver, false);
    };
    link_all(from.all, to.nameless);
    link_all(from.nameless, to.all);
    for (const auto receiver : to.sole) {
      // A key that no sender uses is local to its document, and may stand for all messages at the address.
      const bool takes_all = !messages_[receiver].name.declared && !has_namesake_[receiver];
      for (const auto sender : takes_all ? from.all : from.sole) {
        const bool both_matched = has_namesake_[sender] && has_namesake_[receiver];
        if (!both_matched && !is_own(sender, receiver) && !messages_[sender].name.nameless)
          link(sender, receiver, true);
      }
    }
  }

  /// Costs as much as the smaller group.
  void join_by_name(const RouteGroup& from, const RouteGroup& to) {
    const bool in_catalog = from.route->protocol->by_name && to.route->protocol->by_name;
    const bool assumed = !in_catalog && !have_fixed_addresses(from, to);
    const bool with_own = !assumed && are_brokered(from, to);
    for (const auto& entry : from.by_name.size() < to.by_name.size() ? from.by_name : to.by_name) {
      const auto senders = from.by_name.find(entry.first);
      const auto receivers = to.by_name.find(entry.first);
      if (senders == from.by_name.end() || receivers == to.by_name.end()) continue;
      for (const auto sender : senders->second)
        for (const auto receiver : receivers->second) {
          if ((!with_own && is_own(sender, receiver)) || !messages_[sender].name.is_same(messages_[receiver].name))
            continue;
          link(sender, receiver, assumed);
          if (!is_own(sender, receiver)) has_namesake_[sender] = has_namesake_[receiver] = true;
        }
    }
  }

  /// A reply without a fixed address goes to whoever sent the request.
  void join_replies() {
    std::map<std::size_t, std::vector<const Exchange*>> answering;
    for (const auto& exchange : system_.exchanges)
      for (const auto request : exchange.requests)
        if (!messages_[request].sent) answering[request].push_back(&exchange);
    for (const auto& asking : system_.exchanges) {
      std::set<const Exchange*> peers;
      for (const auto request : asking.requests)
        for (const auto receiver : result_.receivers[request])
          if (const auto found = answering.find(receiver); found != answering.end())
            peers.insert(found->second.begin(), found->second.end());
      for (const auto* peer : peers) join_exchange(peer->replies, asking.replies);
    }
  }

  void join_exchange(const MessageIds& senders, const MessageIds& receivers) {
    if (!messages_[senders.front()].to_requester && !messages_[receivers.front()].to_requester) return;
    for (const auto sender : senders)
      for (const auto receiver : receivers) {
        const auto& sent = messages_[sender].name;
        const auto& received = messages_[receiver].name;
        if (sent.nameless || received.nameless || sent.is_same(received))
          link(sender, receiver, false);
        else if (senders.size() == 1 && receivers.size() == 1)
          link(sender, receiver, true);
      }
  }

  [[nodiscard]] bool is_own(std::size_t sender, std::size_t receiver) const {
    return messages_[sender].service == messages_[receiver].service;
  }

  void link(std::size_t sender, std::size_t receiver, bool assumed) {
    count();
    result_.receivers[sender].push_back(receiver);
    if (assumed) result_.assumed.emplace(receiver, sender);
  }

  void count() {
    constexpr std::size_t max_links = 5'000'000;
    if (++links_ > max_links)
      throw std::runtime_error("the documents have more than 5,000,000 connections; read fewer documents at once");
  }

  const System& system_;
  const std::vector<Message>& messages_;
  std::vector<bool> has_namesake_;  ///< whether a message is connected to another service by its name
  Direction sent_;
  Direction received_;
  Connections result_;
  std::size_t links_ = 0;
};

}  // namespace

Connections find_connections(const System& system) { return Connector(system).run(); }

}  // namespace quadrille::asyncapi
