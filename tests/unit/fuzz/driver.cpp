// Runs a target without libFuzzer, as every build has it: each input of its corpus, then a fixed number of seeded
// mutations. An input that ends the program is found in the file it has named.
#include "unit/fuzz/mutate.hpp"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <random>
#include <sys/mman.h>
#include <unistd.h>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);

namespace {

namespace fs = std::filesystem;

/// The input of now in a file, whatever may end the program: the kernel writes what is mapped.
class Witness {
 public:
  explicit Witness(const fs::path& file)
      : file_(file), descriptor_(::open(file.c_str(), O_RDWR | O_CREAT | O_TRUNC, 0644)) {
    void* mapped = MAP_FAILED;
    if (::ftruncate(descriptor_, most) == 0)
      mapped = ::mmap(nullptr, most, PROT_READ | PROT_WRITE, MAP_SHARED, descriptor_, 0);
    if (mapped == MAP_FAILED) throw std::runtime_error("cannot write " + file.string());
    bytes_ = static_cast<char*>(mapped);
  }
  ~Witness() {
    ::munmap(bytes_, most);
    ::close(descriptor_);
    fs::remove(file_);
  }
  Witness(const Witness&) = delete;
  Witness& operator=(const Witness&) = delete;

  void run(const std::string& input) {
    const auto size = std::min<std::size_t>(input.size(), most);
    std::memcpy(bytes_, input.data(), size);
    if (::ftruncate(descriptor_, static_cast<off_t>(size)) != 0) std::abort();
    LLVMFuzzerTestOneInput(reinterpret_cast<const std::uint8_t*>(input.data()), input.size());
    if (::ftruncate(descriptor_, most) != 0) std::abort();
  }

 private:
  static constexpr off_t most = 1 << 20;
  const fs::path file_;
  const int descriptor_;
  char* bytes_ = nullptr;
};

}  // namespace

int main(int argc, char** argv) {
  if (argc < 2 || argc > 4) {
    std::cerr << "usage: " << argv[0] << " CORPUS [MUTATIONS [SEED]]\n";
    return 2;
  }
  const auto mutations = argc > 2 ? std::strtoull(argv[2], nullptr, 10) : 0;
  const auto seed = argc > 3 ? std::strtoull(argv[3], nullptr, 10) : 1;
  const auto kept =
      fs::temp_directory_path() / (fs::path(argv[0]).filename().string() + "-" + std::to_string(::getpid()));
  std::cout << "seed " << seed << "; an input that ends this is in " << kept.string() << std::endl;

  std::vector<fs::path> files;
  for (const auto& entry : fs::directory_iterator(argv[1])) files.push_back(entry.path());
  std::ranges::sort(files);
  std::vector<std::string> corpus;
  for (const auto& file : files) {
    std::ifstream input(file, std::ios::binary);
    corpus.emplace_back(std::istreambuf_iterator<char>(input), std::istreambuf_iterator<char>());
  }
  if (corpus.empty()) {
    std::cerr << argv[1] << " holds no input\n";
    return 2;
  }
  Witness witness(kept);
  for (const auto& input : corpus) witness.run(input);
  std::mt19937_64 random(seed);
  std::uint64_t inputs = corpus.size();
  for (; inputs < corpus.size() + mutations; ++inputs) witness.run(quadrille::fuzz::mutated(corpus, random));
  std::cout << inputs << " inputs, none of which broke anything\n";
  return 0;
}
