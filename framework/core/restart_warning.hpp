#pragma once

#include <iostream>
#include <mutex>
#include <set>
#include <string>

namespace quadrille {

/// For a URL in the settings file that now names another server. Warns once for each value, without printing it.
inline void warn_that_restart_is_needed(const std::string& setting, const std::string& url) {
  static std::mutex mutex;
  static std::set<std::size_t> seen;
  const std::scoped_lock lock(mutex);
  if (seen.insert(std::hash<std::string>()(url)).second)
    std::cerr << "warning: " + setting +
                     " in the settings file has another address, so its login is not used; restart the service\n";
}

}  // namespace quadrille
