#pragma once

#include <google/protobuf/compiler/importer.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/tokenizer.h>

#include <string>

/// Base classes for Protobuf's callbacks, whose names and parameter types differ between its releases.
namespace quadrille::checker {

template <class Result, class Class, class First, class... Rest>
First first_parameter(Result (Class::*)(First, Rest...));

/// The type of a name in an override of SourceTree, and in one of DescriptorDatabase.
using SourceTreeName = decltype(first_parameter(&google::protobuf::compiler::SourceTree::Open));
using DatabaseName = decltype(first_parameter(&google::protobuf::DescriptorDatabase::FindFileByName));

#if GOOGLE_PROTOBUF_VERSION >= 4022000
#define QUADRILLE_ERROR_CALLBACK RecordError
using ErrorText = absl::string_view;
#else
#define QUADRILLE_ERROR_CALLBACK AddError
using ErrorText = const std::string&;
#endif

/// Errors of a tokenizer or of the text format. Lines and columns count from 0.
class TextErrors : public google::protobuf::io::ErrorCollector {
  virtual void on_error(int line, int column, const std::string& message) = 0;
  void QUADRILLE_ERROR_CALLBACK(int line, int column, ErrorText message) final {
    on_error(line, column, std::string(message));
  }
};

/// Errors in imported files. Lines and columns count from 0.
class ImportErrors : public google::protobuf::compiler::MultiFileErrorCollector {
  virtual void on_error(const std::string& file, int line, int column, const std::string& message) = 0;
  void QUADRILLE_ERROR_CALLBACK(ErrorText file, int line, int column, ErrorText message) final {
    on_error(std::string(file), line, column, std::string(message));
  }
};

/// Errors of a pool that builds descriptors.
class BuildErrors : public google::protobuf::DescriptorPool::ErrorCollector {
  virtual void on_error(const std::string& element, const std::string& message) = 0;
  void QUADRILLE_ERROR_CALLBACK(ErrorText, ErrorText element, const google::protobuf::Message*, ErrorLocation,
                                ErrorText message) final {
    on_error(std::string(element), std::string(message));
  }
};

#undef QUADRILLE_ERROR_CALLBACK

}  // namespace quadrille::checker
