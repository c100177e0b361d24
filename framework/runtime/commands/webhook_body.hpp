#pragma once

#include "http/http_message.hpp"

#include <google/protobuf/message.h>
#include <nlohmann/json.hpp>

#include <optional>
#include <string>
#include <vector>

namespace quadrille::runtime {

/// The body of a provider's request, which is JSON or a form. Places are as in NoticeOptions. Invalid input throws
/// JsonError.
class WebhookBody {
 public:
  /// The request outlives this object.
  explicit WebhookBody(const http::Request& request);

  /// The string, integer or boolean at a place; empty if there is none.
  [[nodiscard]] std::string text_at(const std::string& place) const;
  /// The indexes of the array at a path, in order; none if nothing is there, and empty if it is no array.
  [[nodiscard]] std::optional<std::vector<std::size_t>> indexes_at(const std::string& path) const;
  /// Fills the command from the object at a path.
  void read(const std::string& path, google::protobuf::Message& command) const;

 private:
  const http::Request& request_;
  bool is_form_;
  nlohmann::json document_;
};

}  // namespace quadrille::runtime
