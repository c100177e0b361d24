#pragma once

#include "core/text_file.hpp"

#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace quadrille {

/// A hash that changes with the content of the files. It leaves out pipes, which can be read only once.
[[nodiscard]] inline std::size_t content_hash(const std::vector<std::string>& files) {
  constexpr std::size_t max_mib = 16;
  std::string all;
  for (const auto& file : files) try {
      all += (std::filesystem::is_regular_file(file) ? read_file_bytes(file, max_mib) : "(no file)") + '\0';
    } catch (const std::runtime_error& error) {
      all += error.what();
    }
  return std::hash<std::string>()(all);
}

/// A value that is loaded from secret or certificate files, and follows their changes. Thread-safe.
template <class Value>
class Reloaded {
 public:
  using Warn = std::function<void(const std::string&)>;

  /// Calls `load`, and passes on what it throws. Empty file names are ignored.
  Reloaded(std::vector<std::string> files, std::function<Value()> load, Warn warn = {})
      : files_(std::move(files)), load_(std::move(load)), warn_(std::move(warn)) {}

  /// Reads the files. While they are unusable, as in the middle of a rotation, the previous value stays.
  [[nodiscard]] std::shared_ptr<Value> get() const {
    const std::scoped_lock lock(mutex_);
    if (const auto hash = content_hash(files_); hash != hash_) try {
        value_ = std::make_shared<Value>(load_());
        hash_ = hash;
      } catch (const std::exception& error) {
        if (warn_ && std::exchange(warned_hash_, hash) != hash)
          warn_(error.what() + std::string("; the previous content stays in use"));
      }
    return value_;
  }

 private:
  const std::vector<std::string> files_;
  const std::function<Value()> load_;
  const Warn warn_;
  mutable std::mutex mutex_;
  mutable std::size_t hash_ = content_hash(files_);
  mutable std::size_t warned_hash_ = 0;
  mutable std::shared_ptr<Value> value_ = std::make_shared<Value>(load_());
};

}  // namespace quadrille
