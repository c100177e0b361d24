-- The inbox is maintained every few seconds, and never queues for a lock: every batch would queue behind it.
CREATE INDEX inbox_default_by_day ON quadrille.inbox_default (day);

CREATE OR REPLACE FUNCTION quadrille.maintain_inbox_days(keep_days integer)
RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET lock_timeout = '1ms' AS $$
DECLARE
  today     date := (now() AT TIME ZONE 'UTC')::date;
  first_day date := today - 1;
  this_day  date;
  partition text;
BEGIN
  -- A participant that has heard nothing yet may begin with all the days that the broker still has.
  IF NOT EXISTS (SELECT FROM quadrille.inbox) THEN
    first_day := today - least(keep_days, 8);
  END IF;
  -- Attaching a table blocks only the default partition. Creating a partition would block the whole inbox.
  FOR this_day IN SELECT first_day + n FROM generate_series(0, today + 3 - first_day) AS n LOOP
    partition := 'inbox_' || to_char(this_day, 'YYYYMMDD');
    CONTINUE WHEN to_regclass('quadrille.' || partition) IS NOT NULL
               OR EXISTS (SELECT FROM quadrille.inbox_default WHERE day = this_day);
    BEGIN
      LOCK TABLE quadrille.inbox_default IN ACCESS EXCLUSIVE MODE NOWAIT;
      EXECUTE format('CREATE TABLE quadrille.%I (LIKE quadrille.inbox)', partition);
      EXECUTE format('ALTER TABLE quadrille.inbox ATTACH PARTITION quadrille.%I FOR VALUES FROM (%L) TO (%L)',
                     partition, this_day, this_day + 1);
    EXCEPTION WHEN check_violation OR lock_not_available THEN
      NULL;  -- the default partition serves that day for now
    END;
  END LOOP;
  FOR partition IN
    SELECT c.relname FROM pg_inherits i JOIN pg_class c ON c.oid = i.inhrelid
    WHERE i.inhparent = 'quadrille.inbox'::regclass AND c.relname ~ '^inbox_[0-9]{8}$'
      AND substr(c.relname, 7) < to_char(today - keep_days, 'YYYYMMDD')
  LOOP
    BEGIN
      LOCK TABLE quadrille.inbox IN ACCESS EXCLUSIVE MODE NOWAIT;
      EXECUTE format('DROP TABLE quadrille.%I', partition);
    EXCEPTION WHEN lock_not_available THEN
      -- An inbox that is never idle gets its space back all the same.
      CONTINUE WHEN pg_relation_size(format('quadrille.%I', partition)) = 0;
      BEGIN
        EXECUTE format('LOCK TABLE quadrille.%I IN ACCESS EXCLUSIVE MODE NOWAIT', partition);
        EXECUTE format('TRUNCATE quadrille.%I', partition);
      EXCEPTION WHEN lock_not_available THEN
        NULL;
      END;
    END;
  END LOOP;
END
$$;

-- Unreadable messages (1970-01-01) stay, because nothing else shows that they were heard.
CREATE OR REPLACE FUNCTION quadrille.maintain_inbox(keep_days integer)
RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF keep_days < 8 THEN
    RAISE EXCEPTION 'the inbox has to remember for more than a week, not for % days', keep_days;
  END IF;
  IF NOT pg_try_advisory_xact_lock(hashtext('quadrille.maintain_inbox')) THEN
    RETURN;
  END IF;
  DELETE FROM quadrille.inbox_default WHERE ctid = ANY (ARRAY(
    SELECT ctid FROM quadrille.inbox_default
    WHERE day < (now() AT TIME ZONE 'UTC')::date - keep_days AND day <> '1970-01-01' LIMIT 20000 FOR UPDATE SKIP LOCKED));
  -- An event that was parked for a gap resumes when the gap has closed. After an erasure, its predecessor can be far
  -- behind it in the stream.
  UPDATE quadrille.waiting SET state = 2, attempts = 0, due_at = now() WHERE ctid = ANY (ARRAY(
    SELECT w.ctid FROM quadrille.waiting w
    WHERE w.stuck AND w.state = 4 AND w.step = '' AND w.reason LIKE 'version % of stream %' AND w.version - 1 = (
      SELECT a.version FROM quadrille.applied a WHERE a.consumer = w.consumer AND a.category = w.category AND a.key = w.key)
    LIMIT 2000 FOR UPDATE SKIP LOCKED));
  PERFORM quadrille.maintain_inbox_days(keep_days);
END
$$;
