# The events and steps of all participants.
file(GLOB_RECURSE protos CONFIGURE_DEPENDS *.proto)
quadrille_contract(@project@_contracts PROTOS ${protos})
