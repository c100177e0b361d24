#pragma once

#include "core/clock.hpp"
#include "operations/admin/members.hpp"
#include "quadrille/control/v1/control.pb.h"

#include <nlohmann/json.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace quadrille::admin {

/// Where an event, or what of a saga, is: across all participants and the broker.
struct Trace {
  std::string id;
  /// What each participant says; a Failure where it could not be asked.
  std::vector<control::v1::Answer> said;
  /// Of a saga, as the tracker tells it; nothing where none runs, or none knows it.
  std::vector<control::v1::SagaPart> saga;
  struct InStream {
    std::uint64_t sequence = 0;
    std::string subject;
    std::string type;
    std::string stream;
    std::string saga_id;
    std::string source;  ///< `STREAM SEQUENCE`, if EVT has copied it from another stream
  };
  std::optional<InStream> in_stream;
  /// How far each durable is that takes the event.
  struct AtConsumer {
    std::string participant;
    std::string consumer;
    std::string state;  ///< pending, delivered (and not acknowledged, or out of order), acknowledged
  };
  std::vector<AtConsumer> consumers;

  /// Somebody knows it.
  [[nodiscard]] bool found() const;
};

/// `id` of an event or of a saga. Reads the stream to find an event: one subject of it where its recorder answers.
/// If no participant knows the id, `saga_of_key` is asked for the saga that has it as its business key.
[[nodiscard]] Trace trace(Broker& broker, const jetstream::JetStreamSettings& settings,
                          const std::vector<Member>& members, const std::string& id,
                          const std::function<std::string()>& saga_of_key = {});

[[nodiscard]] std::string as_text(const Trace& trace, TimePoint now);
[[nodiscard]] nlohmann::ordered_json as_json(const Trace& trace);

}  // namespace quadrille::admin
