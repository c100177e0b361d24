-- Indexed text is compared byte by byte, so a change of the operating system's locale cannot hide a key.
-- This rebuilds the indexes on text and rewrites no table. The manual's event store page gives duration and locks.
DO $$
DECLARE
  target record;
BEGIN
  FOR target IN
    SELECT c.relname, c.reltuples, format('ALTER TABLE quadrille.%I ', c.relname) ||
           string_agg(format('ALTER %I TYPE text COLLATE "C"', a.attname), ', ') AS statement
    FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid
    WHERE c.relnamespace = 'quadrille'::regnamespace AND NOT c.relispartition
      AND a.atttypid = 'text'::regtype AND a.attcollation <> '"C"'::regcollation
      AND EXISTS (SELECT FROM pg_index i WHERE i.indrelid = c.oid AND a.attnum = ANY (i.indkey))
    GROUP BY c.relname, c.reltuples ORDER BY c.relname
  LOOP
    BEGIN
      EXECUTE target.statement;
    EXCEPTION WHEN unique_violation THEN
      -- The locale has changed already and let duplicates in. Those of bookkeeping tables are safe to drop.
      DECLARE
        duplicate text;
        ranking   text := CASE target.relname
          WHEN 'idempotency_keys' THEN 'scope, key ORDER BY expires_at < now(), expires_at'
          WHEN 'inbox'            THEN 'consumer, message_id, day'
          WHEN 'applied'          THEN 'consumer, category, key ORDER BY version DESC'
          WHEN 'snapshots'        THEN 'category, key ORDER BY version DESC'
          WHEN 'leases'           THEN 'name ORDER BY epoch DESC'
          WHEN 'beginnings'       THEN 'durable ORDER BY noted_at'
        END;
      BEGIN
        GET STACKED DIAGNOSTICS duplicate = PG_EXCEPTION_DETAIL;
        IF ranking IS NULL THEN
          RAISE EXCEPTION 'quadrille.% has duplicate keys from an earlier locale change. % Merge these rows and migrate again.',
            target.relname, duplicate;
        END IF;
        SET LOCAL enable_indexscan = off;  -- the old index is corrupt
        EXECUTE format('DELETE FROM quadrille.%1$I WHERE (tableoid, ctid) IN (SELECT tableoid, ctid FROM ('
                       'SELECT tableoid, ctid, row_number() OVER (PARTITION BY %2$s) AS place FROM quadrille.%1$I) AS r '
                       'WHERE place > 1)', target.relname, ranking);
        EXECUTE target.statement;
      END;
    END;
    -- The change drops the statistics of its columns. A new table must not be marked as empty.
    IF target.reltuples > 0 THEN
      EXECUTE format('ANALYZE quadrille.%I', target.relname);
    END IF;
  END LOOP;
END
$$;
