#pragma once

#include "load/audit.hpp"
#include "load/load.hpp"
#include "local_servers/dev/system.hpp"
#include "local_servers/embedded/probe.hpp"
#include "quadrille/error.hpp"
#include "support/places.hpp"
#include "support/shared_postgres.hpp"
#include "support/test_seed.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <string>

namespace quadrille {

/// A shop of its own for each test: real servers on free ports in a temporary folder.
class ShopFixture : public ::testing::Test {
 protected:
  /// How this shop differs from the usual one.
  struct Variant {
    bool log_tailing = false;
    std::size_t nats_servers = 1;
  };

  ShopFixture() : ShopFixture(Variant{}) {}
  explicit ShopFixture(Variant variant)
      : system_(support::on_shared_server({.folder = folder_.path(),
                                           .services = services(),
                                           .log_tailing = variant.log_tailing,
                                           .nats_servers = variant.nats_servers})) {}

  static std::vector<dev::ServiceSpec> services() {
    auto specs = shop::shop_services(binaries());
    for (auto& spec : specs) spec.environment["QUADRILLE_LOG_LEVEL"] = "warn";
    for (auto& spec : specs)
      if (spec.participant == "order") spec.environment["QUADRILLE_TIMEOUT"] = "GiveUp=3s";
    return specs;
  }

  void SetUp() override { shop::open_shop(system_, opening_); }

  /// Every saga ends and nothing is violated. Prints the end of the logs where that fails.
  void expect_sound(shop::Load& load, std::chrono::seconds patience) {
    bool quiet = false;
    // The short timeout can cancel every order that is placed during an outage.
    embedded::await(
        [&] {
          quiet = shop::await_quiet(system_, load.orders().size(), patience);
          if (!quiet || shop::ends(system_).completed > 0) return true;
          load.place(3);
          return false;
        },
        patience);
    EXPECT_TRUE(quiet) << "sagas still run, or something is left over";
    for (const auto& violation : shop::audit(system_, opening_, load.orders())) ADD_FAILURE() << violation;
    // In a cluster any replica serves a read, also one that lacks messages after its restart.
    const auto all_published = [&] {
      try {
        return shop::unpublished(system_) == 0;
      } catch (const Error& error) {
        std::cout << "the stream is not readable: " << error.what() << std::endl;
        return false;
      }
    };
    EXPECT_TRUE(embedded::await(all_published, patience)) << "events that were recorded are not in the broker's stream";
    const auto ends = shop::ends(system_);
    std::cout << ends.completed << " completed, " << ends.cancelled() << " cancelled, " << ends.running << " running"
              << std::endl;
    EXPECT_GT(ends.completed, 0U);
    EXPECT_GT(ends.cancelled(), 0U);
    if (HasFailure())
      for (const auto& service : services())
        std::cout << service.participant << ":\n" << embedded::tail(system_.log(service.participant)) << std::endl;
    if (HasFailure() && std::getenv("QUADRILLE_KEEP") != nullptr)
      std::filesystem::copy(folder_.path(), std::getenv("QUADRILLE_KEEP"), std::filesystem::copy_options::recursive);
  }

  embedded::TemporaryFolder folder_;
  dev::System system_;
  shop::Opening opening_ = shop::usual_opening();
};

}  // namespace quadrille
