#include "cli/commands/case_options.hpp"
#include "replay/casefile/case_file.hpp"

#include <filesystem>
#include <fstream>
#include <stdexcept>

namespace quadrille::tool {

void for_each_case(const std::string& file, const std::function<void(const casefile::v1::Case&)>& take) {
  std::ifstream input(file, std::ios::binary);
  if (!input) throw std::runtime_error("cannot read " + file);
  casefile::Reader reader(input, file);
  while (const auto one = reader.next()) take(*one);
}

bool names_case_file(const std::string& reference) {
  if (std::error_code error; !std::filesystem::is_regular_file(reference, error)) return false;
  try {
    std::ifstream input(reference, std::ios::binary);
    return reference.ends_with(".case") || casefile::Reader(input, reference).next();
  } catch (const std::exception&) {
    return false;
  }
}

}  // namespace quadrille::tool
