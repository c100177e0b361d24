#include "checker/load.hpp"

#include "checker/proto_files.hpp"
#include "checker/protobuf_callbacks.hpp"
#include "checker/source_importer.hpp"
#include "contract/completion.hpp"
#include "contract/unsupported.hpp"
#include "core/text_file.hpp"
#include "core/utf8.hpp"

#include <google/protobuf/descriptor.pb.h>

#include <algorithm>
#include <optional>
#include <stdexcept>

namespace quadrille::checker {
namespace {

namespace fs = std::filesystem;

struct FirstBuildError final : BuildErrors {
  void on_error(const std::string& element, const std::string& message) override {
    if (text.empty()) text = to_text(element + ": " + message);
  }
  std::string text;
};

void refuse_unsupported(const google::protobuf::FileDescriptorSet& set, const std::string& name) {
  for (const auto& file : set.file())
    if (const auto fault = contract::unsupported(file))
      throw std::runtime_error(name + ": " + file.name() + ": " + fault->what + "; " + fault->repair);
}

}  // namespace

struct Contracts::Sources {
  std::unique_ptr<SourceImporter> importer;  ///< null for a descriptor set
  google::protobuf::DescriptorPool of_set;
  std::optional<contract::Completion> complete;
};

Contracts::Contracts(const std::vector<fs::path>& paths, const std::vector<fs::path>& import_roots)
    : sources_(std::make_unique<Sources>()) {
  if (std::ranges::none_of(paths, is_descriptor_set)) {
    read_sources(paths, import_roots);
    return;
  }
  if (paths.size() > 1)
    throw std::runtime_error(
        "a descriptor set is read by itself: make one of all files with protoc --include_imports "
        "--include_source_info");
  const auto& file = paths.front();
  if (!fs::exists(file)) throw std::runtime_error(file.string() + ": no such file");
  constexpr std::size_t max_mib = 128;
  const auto bytes = read_file_bytes(file, max_mib);
  google::protobuf::FileDescriptorSet set;
  const bool parsed = set.ParseFromString(bytes);
  if (!parsed && contract::parse_without_options(bytes, set)) refuse_unsupported(set, file.string());
  if (!parsed || set.file_size() == 0)
    throw std::runtime_error(file.string() +
                             " is not a descriptor set; make one with protoc --descriptor_set_out=FILE "
                             "--include_imports --include_source_info");
  read_descriptor_set(set, file.string());
}

Contracts::Contracts(const google::protobuf::FileDescriptorSet& set, const std::string& name)
    : sources_(std::make_unique<Sources>()) {
  read_descriptor_set(set, name);
}

void Contracts::read_descriptor_set(const google::protobuf::FileDescriptorSet& set, const std::string& name) {
  refuse_unsupported(set, name);
  std::vector<const google::protobuf::FileDescriptor*> descriptors;
  for (const auto& one : set.file()) {
    FirstBuildError error;
    const auto* descriptor = sources_->of_set.BuildFileCollectingErrors(one, &error);
    if (descriptor == nullptr) {
      for (const auto& imported : one.dependency())
        if (sources_->of_set.FindFileByName(imported) == nullptr)
          throw std::runtime_error(name + " lacks " + imported + ", which " + one.name() +
                                   " imports, or holds it too late; make it with protoc --include_imports");
      throw std::runtime_error(name + ": " + one.name() + " is invalid (" + error.text +
                               "); build the descriptor set again");
    }
    if (!is_brought_along(one.name())) descriptors.push_back(descriptor);
  }
  reading_ = contract::read(sources_->complete.emplace(descriptors).files());
}

void Contracts::read_sources(const std::vector<fs::path>& paths, const std::vector<fs::path>& import_roots) {
  sources_->importer = std::make_unique<SourceImporter>(find_layout(paths, import_roots));
  const auto descriptors = sources_->importer->import_inputs();
  reading_.faults = sources_->importer->faults();
  if (!reading_.faults.empty()) return;
  reading_ = contract::read(sources_->complete.emplace(descriptors).files());
  name_files();
}

Contracts::~Contracts() = default;
Contracts::Contracts(Contracts&&) noexcept = default;
Contracts& Contracts::operator=(Contracts&&) noexcept = default;

const google::protobuf::DescriptorPool& Contracts::pool() const {
  if (sources_->complete && !sources_->complete->files().empty()) return *sources_->complete->files().front()->pool();
  return sources_->importer ? sources_->importer->pool() : sources_->of_set;
}

void Contracts::name_files() {
  const auto rename = [&](contract::Location& location) { location.file = sources_->importer->path_of(location.file); };
  for (auto& fault : reading_.faults) rename(fault.location);
  for (auto& [name, event] : reading_.model.events) rename(event.location);
  for (auto& saga : reading_.model.sagas) rename(saga.location);
  for (auto& stream : reading_.model.streams) rename(stream.location);
  for (auto& participant : reading_.model.participants) {
    rename(participant.location);
    for (auto& step : participant.steps) rename(step.location);
    if (participant.orchestration)
      for (auto& step : participant.orchestration->steps) rename(step.location);
  }
}

}  // namespace quadrille::checker
