#include "checker/asyncapi/design.hpp"

#include "checker/asyncapi/account.hpp"
#include "checker/asyncapi/connections.hpp"

#include <algorithm>

namespace quadrille::asyncapi {
namespace {

std::string describe_message(const Message& message) {
  return (message.name.nameless ? "a message" : message.name.text) + " " + message.channel->describe();
}

/// Appends a number to a name that was handed out before.
class UniqueNames {
 public:
  std::string take(const std::string& wanted) {
    auto name = wanted;
    for (auto& uses = uses_[wanted]; !taken_.insert(name).second;)
      name = wanted + " (" + std::to_string(++uses + 1) + ")";
    return name;
  }

 private:
  std::set<std::string> taken_;
  std::map<std::string, int> uses_;
};

class DesignBuilder {
 public:
  explicit DesignBuilder(const System& system)
      : system_(system), connections_(find_connections(system)), events_(system.messages.size()) {}

  Design build() {
    add_sent_events();
    add_unsent_events();
    mark_requests();
    choose_labels();
    mark_assumptions();
    mark_unproven_senders();
    for (const auto& application : system_.applications) add_participant(application);
    return std::move(design_);
  }

 private:
  /// An operation that several documents of the service repeat becomes one step.
  void add_participant(const Application& application) {
    auto& participant = design_.model.participants.emplace_back(application.participant);
    design_.domains[participant.name] = application.domain;
    UniqueNames names;
    std::set<std::tuple<std::string, std::set<std::string>, std::set<std::string>>> known;
    for (const auto& operation : application.operations) {
      if (!known.emplace(operation.name, events_of(operation.receives), events_of(operation.sends)).second) continue;
      participant.steps.push_back(step_for(operation, names.take(operation.name), participant.name));
      if (operation.guessed ||
          std::ranges::any_of(operation.sends, [&](auto id) { return !system_.messages[id].guess.empty(); }))
        design_.guessed_steps.insert(participant.steps.back().full_name());
    }
  }

  [[nodiscard]] std::set<std::string> events_of(const MessageIds& messages) const {
    std::set<std::string> events;
    for (const auto id : messages) events.insert(events_[id].begin(), events_[id].end());
    return events;
  }

  /// Adds one notice for each received message. A service that also gets the event for certain is not in doubt.
  void mark_assumptions() {
    std::set<std::pair<std::string, std::string>> noticed;
    for (const auto& [receiver, sender] : connections_.assumed) {
      const auto& received = system_.messages[receiver];
      design_.assumed.emplace(events_[sender].front(), received.service);
      if (noticed.emplace(received.service, describe_message(received)).second)
        add_notice(system_.messages[sender], received);
    }
    for (std::size_t sender = 0; sender < system_.messages.size(); ++sender)
      for (const auto receiver : connections_.receivers[sender])
        if (!connections_.assumed.contains({receiver, sender}))
          design_.assumed.erase({events_[sender].front(), system_.messages[receiver].service});
  }

  /// No rule about cycles can see through an unknown sender, so it must not pass a strict check.
  void mark_unproven_senders() {
    std::map<std::string, std::vector<const Message*>> unknown;
    for (std::size_t id = 0; id < system_.messages.size(); ++id) {
      const auto& message = system_.messages[id];
      if (message.sent && message.observed && message.service.starts_with(unknown_sender_prefix))
        unknown[message.service].push_back(&message);
      if (message.guess.empty()) continue;
      design_.guessed.emplace(events_[id].front(), message.service);
      for (const auto receiver : connections_.receivers[id])
        design_.assumed.emplace(events_[id].front(), system_.messages[receiver].service);
      design_.notices.push_back(
          {unproven_sender,
           checker::Severity::warning,
           message.location,
           "it is a guess that " + message.service + " sends " + message.label() + ": " + message.guess,
           "save the documents with `quadrille export --format asyncapi`; then remove x-quadrille-guess from "
           "the operation, or move the operation to its sender",
           {},
           {message.service, message.label()},
           ""});
    }
    for (const auto& [stream, messages] : unknown) {
      std::vector<std::string> names;
      for (const auto* message : messages) names.push_back(message->label());
      design_.notices.push_back(
          {unproven_sender,
           checker::Severity::warning,
           messages.front()->location,
           "the sender of " + some_of(names, 200) + " in " + stream +
               " is unknown, so cycles through it are not checked",
           "let the sender set the header Source, or save the documents with `quadrille export --format "
           "asyncapi` and name the sender in info.title",
           {},
           {stream},
           ""});
    }
  }

  /// Senders share an event only if they reach the same receivers. Otherwise each would gain the edges of the other.
  void add_sent_events() {
    std::map<std::tuple<std::string, std::string, MessageIds>, std::string> known;
    for (std::size_t id = 0; id < system_.messages.size(); ++id) {
      const auto& message = system_.messages[id];
      if (!message.sent) continue;
      const auto& receivers = connections_.receivers[id];
      const auto [event, added] = known.try_emplace({message.label(), message.channel->label(), receivers});
      if (added) {
        event->second = add_event(message);
        for (const auto receiver : receivers) events_[receiver].push_back(event->second);
      }
      events_[id].push_back(event->second);
      if (!message.name.nameless) sender_by_name_.emplace(comparable(message.name.text), &message);
    }
  }

  void add_unsent_events() {
    std::map<std::pair<std::string, std::string>, std::string> known;
    for (std::size_t id = 0; id < system_.messages.size(); ++id) {
      if (!events_[id].empty()) continue;
      const auto& message = system_.messages[id];
      const auto [event, added] = known.try_emplace({message.label(), message.channel->label()});
      if (added) {
        event->second = add_event(message);
        explain_missing_sender(id, design_.origins[event->second]);
      }
      events_[id].push_back(event->second);
    }
  }

  /// A request is a command: its sender depends on the service that replies, and not the other way round. A message is
  /// a request if its sender declares a reply, or if each receiver declares one that reaches the sender.
  void mark_requests() {
    std::set<std::size_t> awaiting_reply;
    std::set<std::pair<std::size_t, std::string>> answered;  // a received message, and a service that gets its reply
    for (const auto& exchange : system_.exchanges) {
      std::set<std::string> reached;
      for (const auto reply : exchange.replies)
        for (const auto receiver : connections_.receivers[reply]) reached.insert(system_.messages[receiver].service);
      for (const auto request : exchange.requests) {
        if (system_.messages[request].sent) awaiting_reply.insert(request);
        for (const auto& service : reached) answered.emplace(request, service);
      }
    }
    for (std::size_t id = 0; id < system_.messages.size(); ++id) {
      const auto& receivers = connections_.receivers[id];
      const auto answers = [&](std::size_t receiver) {
        return answered.contains({receiver, system_.messages[id].service});
      };
      if (!receivers.empty() &&
          (system_.messages[id].command || awaiting_reply.contains(id) || std::ranges::all_of(receivers, answers)))
        design_.model.events.at(events_[id].front()).command_to = system_.messages[receivers.front()].service;
    }
  }

  std::string add_event(const Message& message) {
    auto& events = design_.model.events;
    const auto& address = message.channel->label();
    const bool elsewhere = events.contains(message.label()) && events.at(message.label()).subject != address;
    auto name = event_names_.take(message.label() + (elsewhere ? " on " + address : ""));
    auto& event = events[name];
    event.name = name;
    event.context = message.sent ? message.service : "its sender";
    event.subject = address;
    event.fields = message.payload.fields;
    event.location = message.location;
    design_.origins[name].description = describe_message(message);
    design_.protocols[name] = message.channel->protocol_names();
    design_.comments[name] = message.description;
    const auto prefix = name + ".";
    for (const auto& [field, text] : message.payload.descriptions) design_.comments[prefix + field] = text;
    sources_.emplace_back(&event, &message);
    return name;
  }

  void explain_missing_sender(std::size_t id, Design::Origin& origin) const {
    const auto& message = system_.messages[id];
    const auto& channel = *message.channel;
    origin.likely_cause = "add the sender's document, or correct the channel address or message name";
    origin.sender_is_needed = !channel.address.empty() && std::ranges::all_of(channel.routes, [](const Route& route) {
      return route.protocol->brokered;
    });
    const auto namesake = sender_by_name_.find(comparable(message.name.text));
    const auto neighbour = connections_.neighbours.find(id);
    if (namesake != sender_by_name_.end() && namesake->second->service != message.service) {
      origin.likely_cause = namesake->second->service + " sends " + describe_message(*namesake->second) +
                            "; if that is meant, make the addresses and protocols agree";
    } else if (neighbour != connections_.neighbours.end()) {
      const auto& other = system_.messages[neighbour->second];
      origin.likely_cause =
          other.service + " sends " + describe_message(other) +
          "; if that is the same message, give both the same `name`, or else add the sender's document";
      origin.sender_is_needed &= message.name.declared && other.name.declared;
    } else if (channel.is_in_catalog()) {
      origin.likely_cause = "if a service of the catalog sends it, list it under `sends` on that service's page";
    } else if (channel.address.empty() && !message.to_requester) {
      origin.likely_cause = "give the channel an `address`, or add the sender's document";
    }
  }

  /// Each event gets the shortest label that no different message has: its type, its full name, or that and its
  /// address.
  void choose_labels() {
    const auto short_name = [](const Message& one) {
      return one.name.nameless ? one.label() : without_package(one.label());
    };
    std::map<std::string, std::set<std::string>> names;
    std::map<std::string, std::set<std::string>> addresses;
    for (const auto& [event, message] : sources_) {
      names[short_name(*message)].insert(message->label());
      addresses[message->label()].insert(event->subject);
    }
    for (const auto& [event, message] : sources_) {
      event->short_name = names[short_name(*message)].size() == 1 ? short_name(*message) : message->label();
      if (addresses[message->label()].size() > 1 && !message->name.nameless)
        event->short_name += " on " + event->subject;
    }
  }

  void add_notice(const Message& sent, const Message& received) {
    design_.notices.push_back({assumed_connection,
                               checker::Severity::note,
                               received.location,
                               received.service + " receives " + describe_message(received) + "; this is taken to be " +
                                   describe_message(sent) + ", which " + sent.service + " sends",
                               sent.name.is_same(received.name)
                                   ? "to make it certain, give both channels the same address"
                                   : "to make it certain, give both messages the same `name`",
                               {},
                               {received.service, received.label()},
                               ""});
  }

  [[nodiscard]] contract::Step step_for(const Operation& operation, const std::string& name,
                                        const std::string& service) const {
    contract::Step step;
    step.name = step.rpc = step.input = name;
    step.participant = step.service = service;
    step.location = operation.location;
    const auto triggers = events_of(operation.receives);
    step.triggers.assign(triggers.begin(), triggers.end());
    step.trigger_fields.resize(triggers.size());
    if (triggers.size() != 1) step.start = triggers.empty() ? contract::Start::command : contract::Start::any_of;
    for (const auto id : operation.sends) step.outcomes.push_back({.fields = {""}, .events = events_[id]});
    return step;
  }

  const System& system_;
  Connections connections_;
  std::vector<std::vector<std::string>> events_;  ///< that each message is sent or received as
  std::vector<std::pair<contract::EventType*, const Message*>> sources_;
  std::map<std::string, const Message*> sender_by_name_;
  UniqueNames event_names_;
  Design design_;
};

}  // namespace

Design design_of(const System& system) { return DesignBuilder(system).build(); }

}  // namespace quadrille::asyncapi
