#pragma once

#include "contract/model.hpp"

#include <google/protobuf/compiler/code_generator.h>

#include <string>

namespace quadrille {

/// Faults as the error text that protoc prints.
[[nodiscard]] std::string fault_text(const std::vector<contract::Fault>& faults);

/// Writes `x.steps.hpp` with one base class per participant. A contract with a fault is refused with its place,
/// its cause and the repair.
class StepsGenerator final : public google::protobuf::compiler::CodeGenerator {
 public:
  [[nodiscard]] uint64_t GetSupportedFeatures() const override { return FEATURE_PROTO3_OPTIONAL; }
  bool Generate(const google::protobuf::FileDescriptor* file, const std::string& parameter,
                google::protobuf::compiler::GeneratorContext* context, std::string* error) const override;
};

}  // namespace quadrille
