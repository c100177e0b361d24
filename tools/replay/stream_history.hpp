#pragma once

#include "core/event.hpp"

#include <google/protobuf/descriptor.h>
#include <nlohmann/json.hpp>

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace quadrille::replay {

/// The merged payloads of one stream after each version: the newest value of every field that an event carried, and the
/// last event as "stage". This is not the service's state, which states.hpp asks for.
struct Version {
  Event event;
  nlohmann::ordered_json state;
  nlohmann::ordered_json changed;  ///< fields of the state that this version set: {"field": {"from": ..., "to": ...}}
};

/// One entry a version, oldest first; a version that came twice is told once. Without what is personal, here and below,
/// unless `personal`.
[[nodiscard]] std::vector<Version> history(std::vector<Event> events, const google::protobuf::DescriptorPool& pool,
                                           bool personal);

/// Of the events of several streams, by event id.
[[nodiscard]] std::map<std::string, Version> versions(const std::vector<Event>& events,
                                                      const google::protobuf::DescriptorPool& pool, bool personal);
/// What is known of each stream after the last of these events: a table.
[[nodiscard]] std::string standing(const std::vector<Event>& events, const google::protobuf::DescriptorPool& pool,
                                   bool personal);

/// The steps on one aggregate, for the Stepper. `events` are its stream, and `describe` is describe_saga() by saga id.
[[nodiscard]] nlohmann::ordered_json describe_stream(
    const std::vector<Event>& events, const std::function<nlohmann::ordered_json(const std::string&)>& describe);

[[nodiscard]] std::string as_text(const std::vector<Version>& versions);
[[nodiscard]] nlohmann::ordered_json as_json(const std::vector<Version>& versions);

}  // namespace quadrille::replay
