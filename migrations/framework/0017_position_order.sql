-- Events are read by position. Transaction ids lose their meaning when a database moves to another server.
DROP INDEX quadrille.events_commit_order;

-- Logical replication and table copies leave a sequence behind its table.
CREATE FUNCTION quadrille.advance_sequence(sequence_name regclass, newest bigint)
RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  PERFORM pg_advisory_xact_lock(hashtext('quadrille.advance_sequence'));
  IF newest > coalesce(pg_sequence_last_value(sequence_name), 0) THEN
    PERFORM setval(sequence_name, newest);
  END IF;
END
$$;

-- Before it takes positions, a writer announces a lower bound for them as a shared advisory lock, which blocks no one.
-- The upper 16 bits of the lock's key are a fixed tag.
CREATE FUNCTION quadrille.before_append() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off AS $$
DECLARE
  newest bigint;
BEGIN
  IF current_setting('quadrille.appending', true) = 'on' THEN
    RETURN NULL;
  END IF;
  SELECT coalesce(max(e.position), 0) INTO newest FROM quadrille.events e;
  IF newest > coalesce(pg_sequence_last_value('quadrille.events_position_seq'), 0) THEN
    PERFORM quadrille.advance_sequence('quadrille.events_position_seq', newest);
  END IF;
  PERFORM pg_advisory_xact_lock_shared((20804::bigint << 48) | newest), set_config('quadrille.appending', 'on', true);
  RETURN NULL;
END
$$;
CREATE TRIGGER before_append BEFORE INSERT ON quadrille.events FOR EACH STATEMENT EXECUTE FUNCTION quadrille.before_append();

CREATE FUNCTION quadrille.before_audit() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  newest bigint := (SELECT max(a.position) FROM quadrille.audit a);
BEGIN
  IF newest > coalesce(pg_sequence_last_value('quadrille.audit_position_seq'), 0) THEN
    PERFORM quadrille.advance_sequence('quadrille.audit_position_seq', newest);
  END IF;
  RETURN NULL;
END
$$;
CREATE TRIGGER before_audit BEFORE INSERT ON quadrille.audit FOR EACH STATEMENT EXECUTE FUNCTION quadrille.before_audit();

-- A later statement sees every event that will ever have this position or a lower one.
CREATE FUNCTION quadrille.settled_position() RETURNS bigint LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $$
  SELECT least(
    (SELECT coalesce(max(e.position), 0) FROM quadrille.events e),
    (SELECT min(((l.classid::bigint & 65535) << 32) | l.objid::bigint) FROM pg_locks l JOIN pg_database d ON d.oid = l.database
     WHERE d.datname = current_database() AND l.locktype = 'advisory' AND l.mode = 'ShareLock' AND l.objsubid = 1
       AND l.classid::bigint >> 16 = 20804))
$$;

REVOKE ALL ON FUNCTION quadrille.advance_sequence, quadrille.before_append, quadrille.before_audit, quadrille.settled_position FROM PUBLIC;
GRANT EXECUTE ON FUNCTION quadrille.settled_position TO quadrille_service;
