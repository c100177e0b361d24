#pragma once

#include "contract/model.hpp"

#include <google/protobuf/descriptor.h>

namespace quadrille::contract {

/// A field for which copying by name would give an orchestrated saga a wrong value.
struct DataHazard {
  std::string field;  ///< full name
  Fault fault;
  std::vector<std::string> functions;  ///< of the orchestrator; overriding one of them removes the hazard
  bool expects_code = false;           ///< the contract shows that the author may fill the field by code
};

/// Empty for an orchestrator whose base class copies nothing into its data.
[[nodiscard]] std::vector<DataHazard> data_hazards(const google::protobuf::ServiceDescriptor& service,
                                                   const Orchestration& saga);

}  // namespace quadrille::contract
