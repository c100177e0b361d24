#pragma once

#include "quadrille/detail/declared_setting.hpp"

#include <mutex>
#include <string>
#include <vector>

namespace quadrille::runtime {

/// The Setting and Secret objects of this process, oldest first.
struct SettingList {
  [[nodiscard]] static SettingList& of_this_process();

  std::recursive_mutex mutex;  ///< a setting's check may construct another
  std::vector<detail::DeclaredSetting*> settings;
  int closed = 0;  ///< see OwnSettings::close()
};

/// QUADRILLE_BANK_URL for bank-url.
[[nodiscard]] std::string variable_of_setting(const std::string& name);

}  // namespace quadrille::runtime
