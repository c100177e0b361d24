// Loads the plugin given as its argument and checks that both use the same descriptor.
#include "tea_events.pb.h"

#include <dlfcn.h>
#include <iostream>

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  auto* plugin = dlopen(argv[1], RTLD_NOW);
  auto* symbol = plugin == nullptr ? nullptr : dlsym(plugin, "event_descriptor");
  if (symbol == nullptr) {
    std::cerr << dlerror() << "\n";
    return 1;
  }
  return reinterpret_cast<const void* (*)()>(symbol)() == tea::TeaBrewed::descriptor() ? 0 : 1;
}
