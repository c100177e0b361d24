#pragma once

#include "load/load.hpp"
#include "local_servers/dev/system.hpp"

#include <map>
#include <string>

namespace quadrille::servers {

/// The reference shop and the tracker, with connection settings that a test chooses.
class Shop {
 public:
  using Environment = std::map<std::string, std::string>;

  /// Prepares the servers. All programs get `environment`.
  explicit Shop(const Environment& environment = {}, dev::System::Options options = {});

  [[nodiscard]] dev::System& system() { return system_; }
  void start();
  /// Places orders, and expects that they all finish, pass the audit and reach the tracker.
  void expect_orders_finish();
  /// The whole HTTP response.
  [[nodiscard]] std::string get(const std::string& participant, const std::string& path) const;

 private:
  embedded::TemporaryFolder folder_;
  dev::System system_;
  shop::Opening opening_ = shop::usual_opening();
  shop::Load load_{system_, opening_, 31};
};

}  // namespace quadrille::servers
