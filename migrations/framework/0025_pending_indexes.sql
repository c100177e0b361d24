-- The pending table is usually empty when a statement is planned, and PostgreSQL then takes any index that applies, even if
-- it has to read all of it. Each lookup therefore has exactly one index that applies: the primary key alone has the plain
-- column `consumer`, which other lookups hide as `consumer || ''`. `IS TRUE` gives a partial index a predicate of its own.
DROP INDEX quadrille.waiting_streams, quadrille.waiting_gaps, quadrille.waiting_left, quadrille.waiting_left_types;
CREATE INDEX waiting_streams ON quadrille.waiting (category, key, version);
CREATE INDEX waiting_gaps ON quadrille.waiting ((consumer || '')) WHERE (state = 2) IS TRUE;
CREATE INDEX waiting_left ON quadrille.waiting (left_category, left_key, left_version) WHERE (left_type <> '') IS TRUE;
CREATE INDEX waiting_left_types ON quadrille.waiting (left_type) WHERE left_type <> '';
-- Each step's pending messages are polled separately, so that the backlog of one does not delay the others.
CREATE INDEX waiting_steps ON quadrille.waiting ((consumer || ''), step COLLATE "C", due_at) WHERE (state <> 4) IS TRUE;

CREATE OR REPLACE FUNCTION quadrille.wake_next() RETURNS trigger LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  head record;
BEGIN
  FOR head IN
    SELECT DISTINCT gone.consumer, (SELECT o.message_id FROM quadrille.waiting o
      WHERE o.consumer || '' = gone.consumer AND o.category = gone.category AND o.key = gone.key ORDER BY o.version LIMIT 1)
    FROM gone WHERE gone.category <> ''
  LOOP
    UPDATE quadrille.waiting SET state = CASE state WHEN 3 THEN 1 ELSE state END, due_at = first_failed_at
    WHERE consumer = head.consumer AND message_id = head.message_id AND (state IN (2, 3)) IS TRUE;
  END LOOP;
  RETURN NULL;
END
$$;
