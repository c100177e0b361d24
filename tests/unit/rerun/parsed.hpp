#pragma once

#include <google/protobuf/text_format.h>

#include <stdexcept>
#include <string>

namespace quadrille {

/// A message from Protobuf's text format.
template <class Message>
Message parsed(const std::string& text) {
  Message message;
  if (!google::protobuf::TextFormat::ParseFromString(text, &message)) throw std::invalid_argument(text);
  return message;
}

}  // namespace quadrille
