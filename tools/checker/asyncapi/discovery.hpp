#pragma once

#include "checker/asyncapi/documents.hpp"

namespace quadrille::asyncapi {

/// The AsyncAPI documents among files and in folders, each once. Empty if the paths are Protobuf contracts.
/// Unrelated files are skipped, with a warning if they were named or might have been meant. A damaged AsyncAPI document
/// throws, because a graph without it would look complete.
[[nodiscard]] std::vector<Value> find_documents(const std::vector<std::filesystem::path>& paths, Documents& documents);

}  // namespace quadrille::asyncapi
