quadrille_messages(legacy_messages PROTOS legacy/v1/legacy.proto)
