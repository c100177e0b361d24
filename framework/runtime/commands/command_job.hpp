#pragma once

#include "runtime/commands/command_request.hpp"
#include "runtime/engine/engine.hpp"
#include "runtime/steps/waits.hpp"

#include <future>

namespace quadrille::runtime {

/// One command. Its events and its stored response commit together.
class CommandJob final : public Job {
 public:
  /// `key` names the aggregate.
  CommandJob(JobSource& its_source, const Engine::Context& context, const PlannedStep& step, const std::string& key,
             MessagePtr command, CommandRequest request);

  void request(RowRequest& rows) override;
  [[nodiscard]] bool admit(JobRows& rows) override;
  void decide(UnitOfWork& unit) const override { unit.run(step_, *command_, cause_); }
  void record(JobRows& rows, bool admitted) override;
  [[nodiscard]] std::string shown(std::string error) const override;
  void cancelled() override {
    if (state.has_attempt) answer();  // the caller does not wait for the database to come back
  }

  [[nodiscard]] std::future<http::Response> future() { return promise_.get_future(); }
  void answer() {
    if (!std::exchange(answered_, true)) promise_.set_value(response());
  }
  [[nodiscard]] http::Response response() const;

 private:
  /// Finds the saga that the command continues. False if the command is refused.
  [[nodiscard]] bool join_saga(Transaction& transaction);
  [[nodiscard]] http::Response unchanged() const;

  const Engine::Context& context_;
  const PlannedStep& step_;
  const MessagePtr command_;
  const CommandRequest request_;
  const IdempotencyKeys::Name name_;
  Cause cause_;
  std::optional<http::Response> refusal_;
  IdempotencyKeys::Entry stored_;
  std::promise<http::Response> promise_;
  bool answered_ = false;
};

}  // namespace quadrille::runtime
