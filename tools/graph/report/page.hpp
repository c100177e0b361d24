#pragma once

#include "support/data/embedded_file.hpp"

#include <span>

/// The sources in page/, as they were when this program was built.
namespace quadrille::report {

[[nodiscard]] std::span<const data::EmbeddedFile> page_files();

}  // namespace quadrille::report
