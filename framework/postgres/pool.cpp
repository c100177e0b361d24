#include "postgres/pool.hpp"

#include "core/busy.hpp"

#include <string>
#include <utility>

namespace quadrille::postgres {

ConnectionPtr Pool::take() {
  constexpr std::chrono::seconds patience{10};
  constexpr std::chrono::seconds after_refusal{1};
  const auto deadline = std::chrono::steady_clock::now() + patience;
  for (;;) {
    if (auto idle = await_turn(deadline)) return idle;
    try {
      auto connection = std::make_unique<Connection>(settings_);
      {
        const std::scoped_lock lock(mutex_);
        --opening_;
        ++open_;
        has_logged_in_ = true;
        refusal_.clear();
      }
      had_again();
      return connection;
    } catch (const Error& error) {
      const std::scoped_lock lock(mutex_);
      --opening_;
      freed_.notify_all();
      lost_one_ |= open_ == 0;
      // After the start, a refused login is usually a rotated password whose file has not arrived yet.
      if (error.disposition() != Disposition::retry && !has_logged_in_) throw;
      if (open_ == 0) throw Busy(error);
      // The server has no more connections for this role. If it is down instead, the open ones are lost soon.
      refusal_ = error.what();
      if (std::chrono::steady_clock::now() >= deadline) throw Busy(refusal_);
      open_again_at_ = std::chrono::steady_clock::now() + after_refusal;
    }
  }
}

ConnectionPtr Pool::await_turn(std::chrono::steady_clock::time_point deadline) {
  std::unique_lock lock(mutex_);
  const auto place = waiters_.insert(waiters_.end(), std::this_thread::get_id());
  const auto has_turn = [&] {
    const bool may_open =
        open_ + opening_ < settings_.connections && (open_ == 0 || std::chrono::steady_clock::now() >= open_again_at_);
    return place == waiters_.begin() && (!idle_.empty() || may_open);
  };
  constexpr std::chrono::milliseconds recheck{250};  // for open_again_at_
  bool served = has_turn();
  while (!served && std::chrono::steady_clock::now() < deadline) served = freed_.wait_for(lock, recheck, has_turn);
  waiters_.erase(place);
  freed_.notify_all();
  if (!served && !refusal_.empty()) throw Busy(refusal_);
  if (!served)
    throw Busy("all " + std::to_string(settings_.connections) +
               " database connections are in use (setting database-connections)");
  if (idle_.empty()) {
    ++opening_;
    return nullptr;
  }
  auto connection = std::move(idle_.back());
  idle_.pop_back();
  return connection;
}

void Pool::give_back(ConnectionPtr connection) {
  const std::scoped_lock lock(mutex_);
  idle_.push_back(std::move(connection));
  freed_.notify_all();
}

void Pool::had_again() {
  {
    const std::scoped_lock lock(mutex_);
    if (!std::exchange(lost_one_, false)) return;
  }
  settings_.reconnected();
}

void Pool::lost() {
  const std::scoped_lock lock(mutex_);
  lost_one_ = true;
  open_ -= 1 + static_cast<int>(idle_.size());
  idle_.clear();  // the server went away or restarted: the idle ones are as dead as this one
  freed_.notify_all();
}

}  // namespace quadrille::postgres
