#pragma once

#include "@project@/@participant@/v1/@participant@_events.pb.h"

#include <string>

namespace @project@::@participant@ {

/// The state of one aggregate, rebuilt from the events of @participant@.
struct @Participant@ {
  std::string last;  ///< name of the newest event
};

}  // namespace @project@::@participant@
