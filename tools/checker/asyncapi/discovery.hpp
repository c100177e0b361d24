#pragma once

#include "checker/asyncapi/documents.hpp"

namespace quadrille::asyncapi {

/// A file that declares an AsyncAPI version.
struct FoundDocument {
  std::filesystem::path file;
  bool named = false;  ///< on the command line, and not just found in a folder
  std::variant<Value, InputError> content;
};

struct FoundInput {
  std::vector<FoundDocument> documents;                 ///< each once
  std::vector<std::filesystem::path> pages;             ///< of catalogs
  std::vector<std::filesystem::path> catalogs;          ///< their settings files
  std::vector<std::filesystem::path> empty_catalogs;    ///< the same for catalogs without pages
  std::vector<std::filesystem::path> others;            ///< that could describe a service, but are not AsyncAPI
  std::vector<std::filesystem::path> beside_contracts;  ///< documents and catalogs in folders of Quadrille contracts

  /// If so, the paths are taken to be Protobuf contracts.
  [[nodiscard]] bool is_empty() const { return documents.empty() && pages.empty() && empty_catalogs.empty(); }
};

/// Sorts the files and the contents of the folders. An unrelated file gets a warning if it was named or might have been
/// meant. Throws std::runtime_error for a missing file, and for a mixture with contracts.
[[nodiscard]] FoundInput find_input(const std::vector<std::filesystem::path>& paths, Documents& documents);

}  // namespace quadrille::asyncapi
