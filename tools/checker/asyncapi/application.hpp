#pragma once

#include "checker/asyncapi/documents.hpp"
#include "contract/model.hpp"

namespace quadrille::asyncapi {

/// A message on a channel.
struct ChannelMessage {
  std::string address;
  std::string name;            ///< empty for an anonymous message
  bool declared_name = false;  ///< from `name` or `messageId`, and not just a key in this document
  std::string description;
  std::vector<contract::Field> fields;
  std::map<std::string, std::string> field_descriptions;
};

/// Sends its messages in response to those that it receives. Either list may be empty.
struct Operation {
  std::string name;
  std::vector<ChannelMessage> receives;
  std::vector<ChannelMessage> sends;
};

/// One AsyncAPI document, independent of its version.
struct Application {
  contract::Participant participant;  ///< without steps
  std::vector<Operation> operations;
  std::string domain;  ///< its first tag
};

[[nodiscard]] Application read_application(Documents& documents, const Value& root);

}  // namespace quadrille::asyncapi
