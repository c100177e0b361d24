#pragma once

#include <google/protobuf/text_format.h>

#include <stdexcept>
#include <string>

namespace patterns {

template <class Message>
Message make(const std::string& text = "id: '1'") {
  Message message;
  if (!google::protobuf::TextFormat::ParseFromString(text, &message)) throw std::invalid_argument(text);
  return message;
}

}  // namespace patterns
