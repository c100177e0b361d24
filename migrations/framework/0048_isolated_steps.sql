-- An append reads `events` twice: for the newest position, and for the version before its own. In a serializable
-- transaction, these reads would conflict with the appends of all other steps. The transaction that stores a step's
-- attempt therefore makes both checks with this function, and the step's own transaction then sets
-- `quadrille.is_append_prepared`. A restore or a move of the database after the checks would lose the attempt too.
CREATE FUNCTION quadrille.prepare_append(categories text[], keys text[], versions bigint[])
RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET enable_seqscan = off AS $$
DECLARE
  newest   bigint := (SELECT coalesce(max(e.position), 0) FROM quadrille.events e);
  conflict text;
BEGIN
  IF newest > coalesce(pg_sequence_last_value('quadrille.events_position_seq'), 0) THEN
    PERFORM quadrille.advance_sequence('quadrille.events_position_seq', newest);
  END IF;
  IF 0 < ANY (versions) THEN
    SELECT g.category || '-' || g.key INTO conflict FROM unnest(categories, keys, versions) AS g (category, key, version)
    WHERE g.version > 0 AND NOT EXISTS (
      SELECT FROM quadrille.events e WHERE e.category = g.category AND e.key = g.key AND e.version = g.version OFFSET 0)
    LIMIT 1;
    IF FOUND THEN
      RAISE SQLSTATE 'QD001' USING MESSAGE = conflict;
    END IF;
  END IF;
END
$$;
REVOKE ALL ON FUNCTION quadrille.prepare_append FROM PUBLIC;
GRANT EXECUTE ON FUNCTION quadrille.prepare_append TO quadrille_service;

-- The sequence's last value is a lower bound for the writer's positions too.
CREATE OR REPLACE FUNCTION quadrille.before_append() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off AS $$
DECLARE
  newest bigint;
BEGIN
  IF current_setting('quadrille.appending', true) = 'on' THEN
    RETURN NULL;
  END IF;
  IF current_setting('quadrille.is_append_prepared', true) = 'on' THEN
    newest := coalesce(pg_sequence_last_value('quadrille.events_position_seq'), 0);
  ELSE
    SELECT coalesce(max(e.position), 0) INTO newest FROM quadrille.events e;
    IF newest > coalesce(pg_sequence_last_value('quadrille.events_position_seq'), 0) THEN
      PERFORM quadrille.advance_sequence('quadrille.events_position_seq', newest);
    END IF;
  END IF;
  PERFORM pg_advisory_xact_lock_shared((20804::bigint << 48) | newest), set_config('quadrille.appending', 'on', true);
  RETURN NULL;
END
$$;

CREATE OR REPLACE FUNCTION quadrille.append_or_fail(
  ids uuid[], types text[], sources text[], subjects text[], categories text[], keys text[], versions bigint[],
  saga_ids text[], causation_ids text[], hop_counts integer[], contracts text[], traceparents text[], payloads bytea[],
  attempts integer[] DEFAULT '{}')
RETURNS bigint[] LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  positions bigint[];
  conflict  text;
BEGIN
  WITH recorded AS (
    INSERT INTO quadrille.events (id, type, source, subject, category, key, version, saga_id, causation_id, hops, contract,
                                  traceparent, payload, attempt)
    SELECT unnest(ids), unnest(types), unnest(sources), unnest(subjects), unnest(categories), unnest(keys), unnest(versions),
           unnest(saga_ids), unnest(causation_ids), unnest(hop_counts), unnest(contracts), unnest(traceparents), unnest(payloads),
           unnest(attempts || array_fill(1, ARRAY[cardinality(ids) - cardinality(attempts)]))
    RETURNING position
  ), entries AS (
    INSERT INTO quadrille.outbox SELECT position FROM recorded RETURNING position
  )
  SELECT array_agg(position ORDER BY position) INTO positions FROM entries;
  IF 1 < ANY (versions) AND current_setting('quadrille.is_append_prepared', true) IS DISTINCT FROM 'on' THEN
    SELECT g.category || '-' || g.key INTO conflict FROM unnest(categories, keys, versions) AS g (category, key, version)
    WHERE g.version > 1 AND NOT EXISTS (
      SELECT FROM quadrille.events e WHERE e.category = g.category AND e.key = g.key AND e.version = g.version - 1 OFFSET 0)
    LIMIT 1;
    IF FOUND THEN
      RAISE SQLSTATE 'QD001' USING MESSAGE = conflict;
    END IF;
  END IF;
  RETURN positions;
EXCEPTION WHEN unique_violation THEN
  -- The slower function names the stream.
  SELECT a.conflict INTO conflict FROM quadrille.append_events(ids, types, sources, subjects, categories, keys, versions, saga_ids,
                                                               causation_ids, hop_counts, contracts, traceparents, payloads, attempts) AS a;
  RAISE SQLSTATE 'QD001' USING MESSAGE = coalesce(conflict, 'unknown');
END
$$;
