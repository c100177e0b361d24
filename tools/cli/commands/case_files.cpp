#include "cli/commands/case_options.hpp"
#include "replay/casefile/case_file.hpp"

#include <fstream>
#include <stdexcept>

namespace quadrille::tool {

void for_each_case(const std::string& file, const std::function<void(const casefile::v1::Case&)>& take) {
  std::ifstream input(file, std::ios::binary);
  if (!input) throw std::runtime_error("cannot read " + file);
  casefile::Reader reader(input, file);
  while (const auto one = reader.next()) take(*one);
}

}  // namespace quadrille::tool
