#pragma once

#include "checker/asyncapi/channel.hpp"
#include "checker/asyncapi/message_name.hpp"
#include "checker/asyncapi/payload.hpp"

namespace quadrille::asyncapi {

/// Observed messages without a known sender belong to a service "stream NAME".
inline constexpr const char* unknown_sender_prefix = "stream ";
/// Marks an operation or a step that is a guess, and gives the reason.
inline constexpr const char* guess_key = "x-quadrille-guess";

/// A message that one application sends or receives on one channel, in any number of operations.
struct Message {
  std::string service;
  bool sent = false;
  bool reply = false;
  bool to_requester = false;  ///< a reply whose address comes with the request
  bool command = false;       ///< a command or query of a catalog
  bool observed = false;      ///< its name is the one on the wire, so no other name can mean it
  std::string guess = {};     ///< why the service is taken to send it, if that is not certain
  std::shared_ptr<const Channel> channel;
  MessageName name;
  std::string description;
  Payload payload;
  contract::Location location;

  [[nodiscard]] const std::string& label() const { return name.nameless ? channel->label() : name.text; }
};

/// Places in System::messages.
using MessageIds = std::vector<std::size_t>;

/// Sends its messages in response to those that it receives. Either list may be empty.
struct Operation {
  std::string name;
  contract::Location location;
  MessageIds receives;
  MessageIds sends;
  bool guessed = false;  ///< no recorded cause shows that response
};

/// One side of an operation with a `reply`.
struct Exchange {
  MessageIds requests;
  MessageIds replies;
};

/// The documents of one service, independent of their versions.
struct Application {
  contract::Participant participant;  ///< without steps
  std::vector<Operation> operations;
  std::string domain;  ///< its first tag
};

struct System {
  std::vector<Application> applications;
  std::vector<Message> messages;
  std::vector<Exchange> exchanges;
  std::map<std::string, std::size_t> places;  ///< in `applications`, by name

  /// Adds the application if it is new.
  Application& application(const std::string& name, const contract::Location& location);
};

/// A document, and how it is to be read.
struct Source {
  Value root;
  std::string service;  ///< usually its title; the documents of one service become one application
  bool publish_sends = false;

  [[nodiscard]] bool is_version_2() const { return root["asyncapi"].text().starts_with("2."); }
  /// Whether it was written from the traffic on a server.
  [[nodiscard]] bool is_observed() const { return root["info"]["x-quadrille-observed"].text() == "true"; }
};

/// Checks the version and returns the title. Throws InputError.
[[nodiscard]] std::string title_of_document(Documents& documents, const Value& root);

/// Adds the operations that can be read, and reports the others. If errors leave none, it throws InputError and adds
/// nothing.
void read_application(Documents& documents, const Source& source, System& system);

}  // namespace quadrille::asyncapi
