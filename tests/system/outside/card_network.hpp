#pragma once

#include <httplib.h>

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <thread>

namespace shop::outside {

/// Somebody else's service behind HTTP, which keeps no promise but one: a key is charged once, and can be asked for.
///
///   POST /charges/KEY?order=ID&cents=N   charges, and answers how much was charged by this key
///   DELETE /charges/ID                   gives back the order's latest charge, if any
///
/// A charge that is late or held up gets a status 504 at once, as from a gateway that has given up on it.
class CardNetwork {
 public:
  CardNetwork();
  ~CardNetwork();

  [[nodiscard]] int port() const { return port_; }
  /// From now on charges are answered too late for anybody to hear.
  void answer_late(bool late);
  /// From now on charges are on their way for as long as this: they arrive when it ends.
  void hold_up(bool held);

  [[nodiscard]] std::int64_t charged() const;
  [[nodiscard]] int charges() const;  ///< that took money

 private:
  void charge(const httplib::Request& request, httplib::Response& response);
  void take(const std::string& key, std::int64_t cents);

  mutable std::mutex mutex_;
  std::map<std::string, std::int64_t> cents_by_key_;
  std::map<std::string, std::string> key_by_order_;
  std::map<std::string, std::int64_t> on_their_way_;
  int charges_ = 0;
  bool late_ = false;
  bool held_ = false;
  httplib::Server server_;
  int port_ = 0;
  std::thread thread_;
};

}  // namespace shop::outside
