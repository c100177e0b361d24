quadrille_library(postgres
  SOURCES array_text.cpp audit_trail.cpp batch_start.cpp bell.cpp calls.cpp connection.cpp conninfo.cpp deadlines.cpp event_copy.cpp event_log.cpp handshake.cpp housekeeping.cpp idempotency_keys.cpp inbox.cpp leases.cpp parameter.cpp plain_connection.cpp pool.cpp
          postgres_store.cpp quantities.cpp rows.cpp scratch_copies.cpp server_settings.cpp session.cpp session_setup.cpp
          key_locks.cpp postgres_history.cpp saga_records.cpp caller_transaction.cpp translate.cpp waiting.cpp
          answer_deadline.cpp applied_versions.cpp deployments.cpp joined_writes.cpp step_sql.cpp survey.cpp
          pending_rows.cpp
          replication/bytes.cpp replication/event_rows.cpp replication/frame.cpp replication/log_queue.cpp replication/pgoutput.cpp
          replication/replication_connection.cpp replication/slot.cpp replication/tail.cpp replication/tailing_source.cpp
  DEPS quadrille::core Threads::Threads
  PRIVATE QuadrilleDep::pq OpenSSL::SSL)
