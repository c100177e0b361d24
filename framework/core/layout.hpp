#pragma once

#include "core/subject.hpp"

#include <string>
#include <vector>

namespace quadrille {

/// How a deployment spreads events over partitions and JetStream streams: framework/docs/operate/scaling.md.
struct Layout {
  static constexpr std::uint32_t max_partitions = 256;
  static constexpr std::uint32_t max_streams = 16;

  /// 1, or 16 and more. With 1, subjects still name one of 16 partitions, and one consumer reads all of them.
  std::uint32_t partitions = lane_count;
  std::uint32_t streams = 1;

  bool operator==(const Layout&) const = default;
  /// `EVT`, or `EVT_<n>` if there are several streams. `EVT` then copies from all of them.
  [[nodiscard]] std::string stream_of(std::uint32_t partition, const std::string& base = "EVT") const;
  /// The same for a consumer named `<participant>-<context>-<partition>`.
  [[nodiscard]] std::string stream_of_consumer(const std::string& consumer, const std::string& base = "EVT") const;
  [[nodiscard]] std::vector<std::string> subjects_of(std::uint32_t stream) const;
  /// Stored subjects name one of the 16 default partitions. This is the subject to publish.
  [[nodiscard]] std::string route(const std::string& subject, const std::string& key) const;

  /// The broker keeps this text as the description of `EVT`.
  [[nodiscard]] std::string text() const;
  /// The default layout for any other description.
  [[nodiscard]] static Layout from_text(const std::string& description);
};

/// The layout of a new deployment. A stream without a description has `Layout{}`, as in earlier releases.
inline constexpr Layout initial_layout{.partitions = 1};

/// The number at the end of a consumer's name; 0 if there is none.
[[nodiscard]] std::uint32_t partition_of_consumer(const std::string& consumer);

}  // namespace quadrille
