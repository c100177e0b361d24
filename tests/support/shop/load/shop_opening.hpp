#pragma once

#include "local_servers/dev/system.hpp"

#include <cstdint>
#include <map>
#include <string>

namespace quadrille::shop {

/// What is on the accounts and the shelves when the shop opens.
struct Opening {
  std::map<std::string, std::int64_t> cents_by_customer;
  std::map<std::string, std::int64_t> pieces_by_item;
};

/// A dozen customers, some of them poor, and a handful of items, some of them scarce: orders of it end in every way.
[[nodiscard]] Opening usual_opening();

/// Leaves accounts and shelves that are there as they are.
void open_shop(const dev::System& system, const Opening& opening);
/// The same for the one that is conducted.
void open_orchestrated_shop(const dev::System& system, const Opening& opening);

/// The shop, with its programs in `binaries`; and the one that is conducted.
[[nodiscard]] std::vector<dev::ServiceSpec> shop_services(const std::filesystem::path& binaries);
[[nodiscard]] std::vector<dev::ServiceSpec> orchestrated_services(const std::filesystem::path& binaries);

}  // namespace quadrille::shop
