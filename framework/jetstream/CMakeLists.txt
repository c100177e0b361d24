quadrille_library(jetstream
  SOURCES ack_subject.cpp config.cpp connection.cpp consumer_begin.cpp consumer_progress.cpp domain_check.cpp handshake.cpp inquiry.cpp jetstream_broker.cpp layout_proposal.cpp layout_watch.cpp limits.cpp login.cpp mailbox.cpp merged_reader.cpp mismatch.cpp publisher.cpp push_consumer.cpp receiver.cpp request_reply.cpp server_api.cpp server_url.cpp silence_watch.cpp stream_admin.cpp stream_follower.cpp stream_reader.cpp subject_tap.cpp subscription_reaper.cpp tool_settings.cpp topology.cpp translate.cpp wire.cpp
  DEPS quadrille::core Threads::Threads
  PRIVATE quadrille::url QuadrilleDep::nats OpenSSL::Crypto nlohmann_json::nlohmann_json ${CMAKE_DL_LIBS})
