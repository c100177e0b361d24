#include "tracker/projection/external_contracts.hpp"

#include "checker/load.hpp"
#include "operations/deploy/external_contracts.hpp"

namespace quadrille::tracker {

std::vector<quadrille::v1::Registration> external_contracts(const std::filesystem::path& path) {
  const checker::Contracts contracts(std::vector{path}, {});
  if (const auto& faults = contracts.reading().faults; !faults.empty())
    throw std::runtime_error(faults.front().location.file + ": " + faults.front().what + "; run `quadrille check`");
  return deploy::external_contracts(contracts);
}

}  // namespace quadrille::tracker
