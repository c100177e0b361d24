-- Appends like quadrille.append_events, and raises SQLSTATE QD001 with the name of a stream that has moved. Conflicts are
-- rare, so the insert does not search for one first.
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
  IF 1 < ANY (versions) THEN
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
