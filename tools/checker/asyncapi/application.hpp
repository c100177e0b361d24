#pragma once

#include "checker/asyncapi/channel.hpp"
#include "checker/asyncapi/message_name.hpp"
#include "checker/asyncapi/payload.hpp"

namespace quadrille::asyncapi {

/// A message that one application sends or receives on one channel, in any number of operations.
struct Message {
  std::string service;
  bool sent = false;
  bool reply = false;
  bool to_requester = false;  ///< a reply whose address comes with the request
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
  std::vector<Message> messages;  ///< those of an application are adjacent
  std::vector<Exchange> exchanges;
};

/// Adds one document. Documents of one title must follow each other, and become one application. Throws InputError.
void read_application(Documents& documents, const Value& root, bool publish_sends, System& system);

}  // namespace quadrille::asyncapi
