// Settings files, and the policy file and baseline of the checker.
#include "checker/policy.hpp"
#include "quadrille/setting.hpp"
#include "runtime/config/settings.hpp"
#include "unit/fuzz/memory_file.hpp"
#include "unit/fuzz/promise.hpp"

#include <array>
#include <cstdint>
#include <iostream>
#include <stdexcept>

using namespace quadrille;

namespace {

template <class File>
void read_as(const std::string& path) {
  try {
    const File file{std::filesystem::path(path)};
  } catch (const std::runtime_error& error) {
    fuzz::expect(std::string(error.what()).find(path) != std::string::npos, "an error names the file");
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const fuzz::MemoryFile file({reinterpret_cast<const char*>(data), size});
  auto path = file.path();
  const Setting<int> fee{"fee", "", 0};
  const Setting<double> rate{"rate", "", 0};
  const Setting<bool> live{"live", "", false};
  const Setting<std::chrono::milliseconds> grace{"grace", "", std::chrono::seconds(1)};
  std::array<char, 8> program{"payment"};
  std::array<char, 9> flag{"--config"};
  std::array<char*, 4> arguments{program.data(), flag.data(), path.data(), nullptr};
  std::cerr.setstate(std::ios::failbit);  // it says what is wrong, each time
  const auto parsed = runtime::parse_settings(3, arguments.data(), "payment");
  std::cerr.clear();
  fuzz::expect(!parsed.exit_code || *parsed.exit_code == 2, "a wrong file is refused");
  read_as<checker::Policy>(path);
  read_as<checker::Baseline>(path);
  return 0;
}
