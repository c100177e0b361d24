#pragma once

#include <array>
#include <pwd.h>

namespace quadrille::embedded {

/// getpwnam() for servers that start on several threads. The entry is valid until this thread's next call.
[[nodiscard]] inline const passwd* find_user(const char* name) {
  thread_local passwd entry{};
  thread_local std::array<char, 4096> texts{};
  passwd* found = nullptr;
  return getpwnam_r(name, &entry, texts.data(), texts.size(), &found) == 0 ? found : nullptr;
}

}  // namespace quadrille::embedded
