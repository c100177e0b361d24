set(QUADRILLE_CONTRACTS_DIR ${CMAKE_CURRENT_SOURCE_DIR} CACHE INTERNAL "Where quadrille/v1/options.proto is imported from")

# The vocabulary alone: everything that reads contracts needs it, nothing else of ours.
quadrille_messages(quadrille_options PROTOS quadrille/v1/options.proto quadrille/v1/orchestration.proto quadrille/v1/registration.proto quadrille/v1/supervision_events.proto quadrille/control/v1/control.proto quadrille/control/v1/history.proto)
add_library(quadrille::options ALIAS quadrille_options)
quadrille_merge_messages(quadrille_options)
