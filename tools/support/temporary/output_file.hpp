#pragma once

#include "support/temporary/temporary_path.hpp"

#include <filesystem>
#include <fstream>
#include <optional>
#include <vector>

namespace quadrille {

/// Who may read a file that was written.
enum class Readers {
  usual,  ///< as the umask says, or as those could who read what had the name
  owner   ///< nobody else: it holds events, with all that persons have said in them
};

/// A file that a command writes: beside its name, which it gets when it is whole. Whatever has the name stays as it is
/// until then, also where the work fails in the middle. What is no regular file, such as a terminal, a pipe or
/// /dev/stdout, is written as it comes. Used by one thread.
class OutputFile {
 public:
  /// `inputs`: what the command reads, none of which may be replaced; and no .proto file ever is, as none is written
  /// this way. Throws std::runtime_error that names the file, here and in finish().
  explicit OutputFile(std::filesystem::path file, const std::vector<std::filesystem::path>& inputs = {},
                      Readers readers = Readers::usual);

  [[nodiscard]] std::ostream& stream() { return output_; }
  void finish();

 private:
  void create(Readers readers);

  const std::filesystem::path file_;
  const std::filesystem::path target_;  ///< where links of that name lead
  std::optional<TemporaryPath> unfinished_;
  std::ofstream output_;
};

}  // namespace quadrille
