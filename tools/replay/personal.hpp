#pragma once

#include "core/event.hpp"

#include <google/protobuf/descriptor.h>
#include <nlohmann/json.hpp>

#include <string>

namespace quadrille::replay {

/// Puts "(personal)" in place of what is personal, at any depth of a payload as decode() gives it. Of a type that the
/// pool does not know only the reason stays, for nothing says what it holds. `today`: contracts newer than those the
/// event was said by, where marks may have been added.
void hide_personal(nlohmann::ordered_json& payload, const std::string& type,
                   const google::protobuf::DescriptorPool& pool,
                   const google::protobuf::DescriptorPool* today = nullptr);

/// The text with "(personal)" in place of the event's personal values. Empty if the event cannot be decoded.
[[nodiscard]] std::string without_personal_values(std::string text, const Event& event,
                                                  const google::protobuf::DescriptorPool& pool);

/// decode(), without what is personal unless `personal`.
[[nodiscard]] nlohmann::ordered_json content_of(const Event& event, const google::protobuf::DescriptorPool& pool,
                                                bool personal);

}  // namespace quadrille::replay
