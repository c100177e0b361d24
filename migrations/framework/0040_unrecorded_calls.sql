-- Formats 1 and 2 have no records of calls. A step that has failed or was interrupted there may have made a call, which `step.call`
-- would repeat under a new key. Such work waits until an operator has looked at the provider.
-- The owner names of all releases with call records end in '+c', and the lease `relay` keeps that of the last instance.
DO $$
BEGIN
  IF EXISTS (SELECT FROM quadrille.leases WHERE name = 'relay' AND owner NOT LIKE '%+c') THEN
    -- 1 is the state of a retry, and 4 that of a parked message.
    UPDATE quadrille.waiting SET state = 4, stuck = true, waits_for = 'retry',
      reason = 'a release without call records has tried this step, and a retry would make its calls under new keys; '
               'check at the provider, then retry. Last error: ' || reason
    WHERE attempts > 0 AND state IN (1, 4) AND waits_for <> 'gap';

    -- A timer cannot be parked. As an interrupted attempt, it is suspended by the statement below when it falls due.
    UPDATE quadrille.deadlines SET due_at = least(due_at, now()) WHERE attempts > 0;
    INSERT INTO quadrille.attempts (key, job, owner, starts, expires_at)
    SELECT key, id::text, '', 1, now() FROM quadrille.deadlines WHERE attempts > 0 AND octet_length(key) <= 1000
    ON CONFLICT DO NOTHING;
  END IF;
END
$$;

-- The message of an interrupted attempt may be only in the broker. The runtime parks it when it arrives, because it gives up
-- after 8 starts with an unknown end (CrashCount::max_unknown) and a shared blame (3).
-- Housekeeping keeps the row for 8 days after `expires_at`.
UPDATE quadrille.attempts SET starts = 8, crashes = 0, blame = 3, expires_at = now() WHERE starts > 0 AND owner NOT LIKE '%+c';
