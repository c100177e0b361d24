quadrille_library(memory
  SOURCES memory_applied_versions.cpp memory_broker.cpp memory_deployments.cpp memory_inbox.cpp memory_leases.cpp
          memory_pending_messages.cpp memory_store.cpp switchboard.cpp
  DEPS quadrille::core Threads::Threads)
