// Contracts of others, as the registry brings them -> what the checker says, the drawings, the report. An input is the
// text of .proto files, imports first; a line `// file NAME` begins each.
#include "checker/check.hpp"
#include "checker/load.hpp"
#include "checker/protobuf_callbacks.hpp"
#include "graph/drawing.hpp"
#include "graph/export/export.hpp"
#include "graph/report/report.hpp"
#include "graph/scenario.hpp"
#include "quadrille/v1/options.pb.h"
#include "quadrille/v1/orchestration.pb.h"
#include "unit/fuzz/quiet.hpp"

#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <stdexcept>

using namespace quadrille;
using google::protobuf::FileDescriptor;
using google::protobuf::FileDescriptorProto;
using google::protobuf::FileDescriptorSet;

namespace {

class Silent final : public quadrille::checker::TextErrors {
  void on_error(int, int, const std::string&) override {}
};

std::optional<FileDescriptorProto> parse(std::string_view name, std::string_view text) {
  google::protobuf::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
  Silent silent;
  google::protobuf::io::Tokenizer tokens(&input, &silent);
  google::protobuf::compiler::Parser parser;
  FileDescriptorProto file;
  if (!parser.Parse(&tokens, &file)) return std::nullopt;
  file.set_name(std::string(name));
  return file;
}

void add_with_imports(const FileDescriptor& file, std::set<std::string>& added, FileDescriptorSet& set) {
  if (!added.insert(std::string(file.name())).second) return;
  for (int i = 0; i < file.dependency_count(); ++i) add_with_imports(*file.dependency(i), added, set);
  file.CopyTo(set.add_file());
}

/// What a contract may import.
const FileDescriptorSet& vocabulary() {
  static const auto set = [] {
    FileDescriptorSet files;
    std::set<std::string> added;
    for (const auto* type : {v1::Event::descriptor(), v1::SagaMove::descriptor()})
      add_with_imports(*type->file(), added, files);
    return files;
  }();
  return set;
}

void use(const checker::Contracts& contracts) {
  static_cast<void>(checker::check(contracts.reading()));
  if (!contracts.reading().faults.empty()) return;
  const checker::Graph graph(contracts.reading().model);
  const auto sagas = checker::sagas(graph);
  report::Report report{graph, {}, checker::check(graph, sagas)};
  for (const auto& saga : sagas) {
    static_cast<void>(graph::as_svg(graph::draw_saga(graph, saga)));
    static_cast<void>(exports::canvas(graph, saga));
    report.sagas.push_back({saga, graph::scenarios(graph, saga)});
  }
  static_cast<void>(report::as_html(report));
  static_cast<void>(exports::streams(graph.model()));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr std::string_view begin = "// file ";
  std::string_view rest(reinterpret_cast<const char*>(data), size);
  auto set = vocabulary();
  while (rest.starts_with(begin)) {
    rest.remove_prefix(begin.size());
    const auto text = rest.substr(0, rest.find(begin));
    rest.remove_prefix(text.size());
    const auto end_of_name = std::min(text.find('\n'), text.size());
    const auto file = parse(text.substr(0, end_of_name), text.substr(end_of_name));
    if (!file) return 0;
    *set.add_file() = *file;
  }
  try {
    use(checker::Contracts(set, "fuzzed"));
  } catch (const std::runtime_error&) {
    return 0;
  }
  return 0;
}
