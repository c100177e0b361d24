#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <string>
#include <thread>

namespace quadrille::support {

/// A way between two processes that a test can disturb: listens on a port of the loopback interface and hands on what
/// comes, in both directions, to another. Thread-safe.
class TcpLink {
 public:
  /// Changes each piece that the server sends.
  using Rewrite = std::function<void(std::string&)>;
  explicit TcpLink(Rewrite rewrite = {});
  ~TcpLink();
  TcpLink(const TcpLink&) = delete;
  TcpLink& operator=(const TcpLink&) = delete;

  [[nodiscard]] int port() const { return port_; }
  void lead_to(int port) { target_ = port; }

  enum class State {
    open,
    cut,      ///< what is there is closed, and nothing new gets through
    stalled,  ///< nobody is told anything: connections stay, and no byte moves
    slow,     ///< every piece takes `slowness` longer
    losing,   ///< connections stay, and what the server sends is dropped
  };
  static constexpr std::chrono::milliseconds slowness{40};
  void set(State state) { state_ = state; }
  /// Existing connections stay open and never move a byte again. New ones work. Returns once this holds.
  void silence_existing();
  [[nodiscard]] std::size_t bytes_lost() const { return lost_; }

 private:
  void run(const std::stop_token& stopping);

  const Rewrite rewrite_;
  int listener_ = -1;
  int port_ = 0;
  std::atomic<int> target_{0};
  std::atomic<State> state_{State::open};
  std::atomic<std::size_t> lost_{0};
  std::atomic<bool> silencing_{false};
  std::jthread thread_;
};

}  // namespace quadrille::support
