#pragma once

#include "runtime/engine/crashes/crash_count.hpp"

#include <string>

namespace quadrille::runtime {

/// What a job knows about the attempt rows on its keys. Its own attempt reserves the keys while its steps run without a
/// database lock. KeyGuard compares this with the stored rows in each transaction.
class JobAttempt {
 public:
  /// The attempt may have committed, so a transaction has to end it before the job leaves the engine.
  [[nodiscard]] bool exists() const { return exists_; }
  void begin() { exists_ = true; }
  /// The rows were never committed, or another instance has taken them over.
  void lose() { exists_ = false; }

  /// Another instance has begun the job and has ended before its commit.
  [[nodiscard]] bool was_interrupted() const { return was_interrupted_; }
  void note_interruption() { was_interrupted_ = true; }
  /// Some instance has stored an attempt for the job under its present key.
  [[nodiscard]] bool has_begun() const { return exists_ || was_interrupted_; }

  /// The run was abandoned. Its thread goes on, and may still end the process.
  [[nodiscard]] bool has_timed_out() const { return has_timed_out_; }
  void note_timeout() { has_timed_out_ = true; }

  [[nodiscard]] const CrashCount& crashes() const { return crashes_; }
  void note_crashes(CrashCount count) { crashes_ = count; }
  /// A run has ended without a crash.
  void forget_crashes() { crashes_ = {}; }

  /// Another transaction or instance had one of its keys in the last transaction.
  [[nodiscard]] bool is_blocked() const { return is_blocked_; }
  /// The id of the job whose attempt has last blocked it. Empty if that was a lock.
  [[nodiscard]] const std::string& blocked_by() const { return blocked_by_; }
  void block(std::string by) {
    is_blocked_ = true;
    blocked_by_ = std::move(by);
  }
  void unblock() { is_blocked_ = false; }

 private:
  bool exists_ = false;
  bool was_interrupted_ = false;
  bool has_timed_out_ = false;
  bool is_blocked_ = false;
  std::string blocked_by_;
  CrashCount crashes_;
};

}  // namespace quadrille::runtime
