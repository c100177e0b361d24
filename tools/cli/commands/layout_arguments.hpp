#pragma once

#include "core/layout.hpp"

#include <CLI/CLI.hpp>

namespace quadrille::tool {

/// --partitions and --streams. `otherwise` describes the default.
inline void add_layout_options(CLI::App& command, Layout& layout, const std::string& otherwise) {
  command.add_option("--partitions", layout.partitions, "Number of partitions; default: " + otherwise + "16")
      ->check(
          [](const std::string& text) {
            return text == "1" || CLI::Range(lane_count, Layout::max_partitions)(text).empty()
                       ? ""
                       : "must be 1, or 16 to 256";
          },
          "1, or 16 to 256");
  command
      .add_option("--streams", layout.streams,
                  "Number of JetStream streams that share the partitions; default: " + otherwise + "1")
      ->check(CLI::Range(1U, Layout::max_streams));
}

}  // namespace quadrille::tool
