-- A participant's session avoids sequential scans, so asking whether the inbox is empty read a whole index every few seconds.
ALTER FUNCTION quadrille.maintain_inbox_days SET enable_seqscan = on;

-- As in 0022, but it finds a gap by the column `waits_for`.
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
    WHERE w.stuck AND w.state = 4 AND w.waits_for = 'gap' AND w.version - 1 = (
      SELECT a.version FROM quadrille.applied a WHERE a.consumer = w.consumer AND a.category = w.category AND a.key = w.key)
    LIMIT 2000 FOR UPDATE SKIP LOCKED));
  PERFORM quadrille.maintain_inbox_days(keep_days);
END
$$;
