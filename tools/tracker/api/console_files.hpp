#pragma once

#include "support/data/embedded_file.hpp"

#include <span>

namespace quadrille::tracker {

/// The files of console/.
[[nodiscard]] std::span<const data::EmbeddedFile> console_files();

}  // namespace quadrille::tracker
