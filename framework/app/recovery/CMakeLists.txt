# Compares a participant's database with the broker. Participants and `quadrille recover` share it.
quadrille_library(recovery
  SOURCES broker_claim.cpp checkpoints.cpp database_checks.cpp delivery_audit.cpp event_scan.cpp event_shapes.cpp guard.cpp missed_events.cpp restore_effects.cpp retry_check.cpp sequence_check.cpp stream_repair.cpp
  DEPS quadrille::runtime quadrille::postgres quadrille::jetstream)
