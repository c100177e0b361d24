#include "support/temporary/output_file.hpp"

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <stdexcept>
#include <string>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace quadrille {
namespace {

namespace fs = std::filesystem;

std::runtime_error unwritable(const fs::path& file, int error) {
  return std::runtime_error("cannot write " + file.string() + ": " + std::generic_category().message(error));
}

/// Links of /proc, to which /dev/stdout leads, stand for what a program has open: others may write it as well.
bool is_open_already(const fs::path& file) {
  std::error_code none;
  return fs::weakly_canonical(fs::absolute(file).parent_path(), none).string().starts_with("/proc/");
}

fs::path follow_links(fs::path file) {
  constexpr int most = 40;  // as Linux has it
  std::error_code none;
  for (int links = 0; links < most && fs::is_symlink(file, none) && !is_open_already(file); ++links)
    file = file.parent_path() / fs::read_symlink(file, none);
  return file;
}

void refuse_to_replace(const fs::path& file, const std::vector<fs::path>& inputs) {
  const auto is_same = [&](const fs::path& input) {
    std::error_code none;
    return fs::equivalent(input, file, none);
  };
  if (file.extension() == ".proto" || std::ranges::any_of(inputs, is_same))
    throw std::runtime_error(file.string() + " is an input, and would be lost: name another file to write");
  if (::access(file.c_str(), W_OK) != 0) throw unwritable(file, errno);
}

}  // namespace

OutputFile::OutputFile(fs::path file, const std::vector<fs::path>& inputs, Readers readers)
    : file_(std::move(file)), target_(follow_links(file_)) {
  std::error_code none;
  const bool is_regular = fs::is_regular_file(target_, none);
  if (is_regular) refuse_to_replace(target_, inputs);
  if (is_regular ? is_open_already(target_) : fs::exists(target_, none))
    output_.open(target_, std::ios::binary | std::ios::app);
  else
    create(readers);
  if (!output_) throw unwritable(file_, errno);
}

void OutputFile::create(Readers readers) {
  const auto beside = target_.string() + ".part-" + std::to_string(::getpid());
  std::error_code none;
  fs::remove(beside, none);  // of a process that had this number and was killed
  const int created =
      ::open(beside.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, readers == Readers::owner ? 0600 : 0666);
  if (created < 0) throw unwritable(file_, errno);
  ::close(created);
  unfinished_.emplace(beside);
  if (const auto old = fs::status(target_, none); readers == Readers::usual && fs::exists(old))
    fs::permissions(beside, old.permissions(), none);
  output_.open(beside, std::ios::binary);
}

void OutputFile::finish() {
  output_.close();
  if (!output_) throw std::runtime_error("cannot write all of " + file_.string() + "; is the disk full?");
  if (!unfinished_) return;
  std::error_code failed;
  fs::rename(unfinished_->path(), target_, failed);
  if (failed) throw unwritable(file_, failed.value());
}

}  // namespace quadrille
