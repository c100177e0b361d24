#pragma once

#include "checker/import_roots.hpp"
#include "checker/protobuf_callbacks.hpp"
#include "contract/model.hpp"

#include <google/protobuf/compiler/importer.h>

#include <set>

namespace quadrille::checker {

/// Builds descriptors from .proto files. Reports each cause of failure once and drops the errors that follow from it.
class SourceImporter final : google::protobuf::compiler::SourceTree,
                             ImportErrors,
                             google::protobuf::DescriptorDatabase {
 public:
  explicit SourceImporter(SourceLayout layout);

  /// The descriptors of the input files; incomplete if there are faults.
  [[nodiscard]] std::vector<const google::protobuf::FileDescriptor*> import_inputs();
  [[nodiscard]] const std::vector<contract::Fault>& faults() const { return faults_; }
  [[nodiscard]] const google::protobuf::DescriptorPool& pool() const { return pool_; }
  /// The path to show for an import name.
  [[nodiscard]] std::string path_of(const std::string& name) const;

 private:
  using FileProto = google::protobuf::FileDescriptorProto;

  google::protobuf::io::ZeroCopyInputStream* Open(SourceTreeName requested) override;
  void on_error(const std::string& name, int line, int column, const std::string& message) override;
  bool FindFileByName(DatabaseName requested, FileProto* file) override;
  bool FindFileContainingSymbol(DatabaseName, FileProto*) override { return false; }
  bool FindFileContainingExtension(DatabaseName, int, FileProto*) override { return false; }

  [[nodiscard]] std::vector<std::filesystem::path> copies_of(const std::string& name) const;
  /// Records the fault that makes a file unreadable and silences its further errors.
  void refuse(const std::string& name, contract::Fault fault);
  void add(contract::Fault fault);

  const SourceLayout layout_;
  google::protobuf::compiler::SourceTreeDescriptorDatabase parser_;
  google::protobuf::DescriptorPool pool_;
  std::string open_text_;  ///< of the file being parsed; imports are opened after it is closed
  std::map<std::string, std::string> paths_;
  std::map<std::string, int> import_depths_;
  std::set<std::string> silenced_;
  std::set<std::string> missing_;  ///< imports that were not found and not yet reported
  std::vector<contract::Fault> faults_;
};

}  // namespace quadrille::checker
