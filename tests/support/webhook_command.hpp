#pragma once

#include "runtime/commands/webhook_body.hpp"

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/text_format.h>

#include <memory>
#include <stdexcept>

namespace quadrille::support {

/// A command with each kind of field that a webhook can fill. `fields` is in Protobuf's text format.
inline std::unique_ptr<google::protobuf::Message> webhook_command(const std::string& fields = {}) {
  constexpr const char* proto2_schema = R"(
    name: "older.proto" syntax: "proto2"
    enum_type { name: "Old" value [{ name: "OLD_PAID" number: 0 }, { name: "OLD_FAILED" number: 1 }] }
    enum_type { name: "Cause" value { name: "CAUSE_UNKNOWN" number: 0 } }
    message_type {
      name: "Older"
      field { number: 1 name: "state" type_name: "Old" }
      field { number: 2 name: "cause" type_name: "Cause" }
    })";
  constexpr const char* schema = R"(
    name: "hook.proto" syntax: "proto3" dependency: "older.proto"
    enum_type { name: "Verdict" value [{ name: "PAID" number: 0 }, { name: "FAILED" number: -1 }] }
    enum_type { name: "PaymentResult" value [{ name: "RESULT_UNSPECIFIED" number: 0 },
      { name: "RESULT_SUCCEEDED" number: 1 }, { name: "RESULT_ON_HOLD" number: 2 }] }
    enum_type { name: "CardKind" value [{ name: "CARD_KIND_DEBIT" number: 0 }, { name: "CARD_KIND_CREDIT" number: 1 }] }
    enum_type { name: "Fraud" value [{ name: "FRAUD_NONE" number: 0 }, { name: "FRAUD_STOLEN_CARD" number: 1 }] }
    message_type {
      name: "Hook"
      field { number: 90 name: "fraud" type: TYPE_ENUM type_name: "Fraud" }
      field { number: 1 name: "order_id" json_name: "reference_id" type: TYPE_STRING }
      field { number: 2 name: "total" json_name: "gross" type: TYPE_INT64 }
      field { number: 3 name: "id" json_name: "own_id" type: TYPE_STRING }
      field { number: 4 name: "their_id" json_name: "id" type: TYPE_INT32 }
      field { number: 5 name: "result" type_name: "PaymentResult" }
      field { number: 6 name: "kinds" type_name: "CardKind" label: LABEL_REPEATED }
      field { number: 7 name: "tags" type: TYPE_STRING label: LABEL_REPEATED }
      field { number: 8 name: "parts" type_name: "Hook" label: LABEL_REPEATED }
      field { number: 9 name: "part" type_name: "Hook" }
      field { number: 10 name: "notes" type_name: "NotesEntry" label: LABEL_REPEATED }
      field { number: 11 name: "is_live" type: TYPE_BOOL }
      field { number: 12 name: "code" json_name: "extra.code" type: TYPE_STRING }
      field { number: 13 name: "verdict" type_name: "Verdict" }
      field { number: 14 name: "verdicts" type_name: "VerdictsEntry" label: LABEL_REPEATED }
      field { number: 15 name: "older" type_name: "Older" }
      nested_type { name: "VerdictsEntry" options { map_entry: true }
        field [{ number: 1 name: "key" type: TYPE_STRING }, { number: 2 name: "value" type_name: "Verdict" }] }
      nested_type { name: "NotesEntry" options { map_entry: true }
        field [{ number: 1 name: "key" type: TYPE_STRING }, { number: 2 name: "value" type: TYPE_STRING }] }
    })";
  const auto parse = [](const std::string& text, google::protobuf::Message& message) {
    if (!google::protobuf::TextFormat::ParseFromString(text, &message)) throw std::invalid_argument(text);
  };
  static google::protobuf::DescriptorPool pool;
  static google::protobuf::DynamicMessageFactory factory;
  static const auto* const prototype = [&] {
    google::protobuf::FileDescriptorProto file;
    parse(proto2_schema, file);
    pool.BuildFile(file);
    parse(schema, file);
    return factory.GetPrototype(pool.BuildFile(file)->message_type(0));
  }();
  std::unique_ptr<google::protobuf::Message> command(prototype->New());
  parse(fields, *command);
  return command;
}

/// The body is a form or JSON.
inline http::Request webhook_request(const std::string& body) {
  http::Request request;
  request.headers["content-type"] = "application/x-www-form-urlencoded";
  request.body = body;
  return request;
}

/// Throws JsonError if the body is refused.
inline std::unique_ptr<google::protobuf::Message> read_webhook(const std::string& body) {
  auto command = webhook_command();
  runtime::WebhookBody(webhook_request(body)).read("", *command);
  return command;
}

}  // namespace quadrille::support
