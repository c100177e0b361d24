-- A timer that is due, a withdrawal and the retry of a command are pending messages of the consumer '/timers'.
-- `deadlines` keeps only the timers that have not run.
ALTER TABLE quadrille.waiting ADD COLUMN moved_to timestamptz;
CREATE INDEX waiting_timers ON quadrille.waiting (aggregate COLLATE "C", saga_id COLLATE "C") WHERE (kind = 'timer') IS TRUE;

-- Up to format 8, the name of the step had the kind of the work. A timer that had crashed the process was due in 100 years.
WITH moved AS (
  DELETE FROM quadrille.deadlines
  WHERE attempts > 0 OR step ~ ':(withdraw|resume)$'
  RETURNING *, starts_with(step, 'cancelled ') AS is_cancelled, due_at > now() + interval '50 years' AS has_crashed
), reports AS (  -- the stream of a report ends with the timer's id
  SELECT DISTINCT ON (key) right(key, 36) AS id, type = 'quadrille.v1.StepStuck' AS is_stuck
  FROM quadrille.events
  WHERE category = 'supervision' AND type IN ('quadrille.v1.StepStuck', 'quadrille.v1.StepResumed')
    AND right(key, 36) IN (SELECT id::text FROM moved)
  ORDER BY key, version DESC
)
INSERT INTO quadrille.waiting (consumer, message_id, category, key, version, step, kind, saga_id, aggregate, attempts, stuck, state,
  due_at, waits_for, reason, subject, payload, headers)
SELECT '/timers', m.id::text, '', '', 0, regexp_replace(m.step, '^cancelled |:(withdraw|resume)$', '', 'g'),
  CASE WHEN m.step ~ ':withdraw$' THEN 'withdrawal' WHEN m.step ~ ':resume$' THEN 'command' ELSE 'timer' END,
  m.saga_id, CASE WHEN octet_length(m.key) <= 1000 THEN m.key ELSE encode(sha256(convert_to(m.key, 'UTF8')), 'hex') END,
  m.attempts, m.has_crashed OR coalesce(r.is_stuck, false),
  CASE WHEN m.has_crashed THEN 4 ELSE 1 END,  -- parked, or a retry
  CASE WHEN m.has_crashed THEN now() ELSE m.due_at END,
  CASE WHEN m.is_cancelled THEN 'removal' WHEN m.has_crashed THEN 'crash_fix' WHEN m.attempts > 0 THEN 'retry' ELSE 'turn' END,
  CASE WHEN m.has_crashed THEN 'it has ended the process repeatedly; fix the step, and retry it'
    WHEN m.attempts > 0 THEN 'it has failed before the upgrade; the log has the error' ELSE 'waits for its turn' END,
  '', '',
  (SELECT string_agg(convert_to(name, 'UTF8') || '\x00'::bytea || convert_to(value, 'UTF8') || '\x00'::bytea, ''::bytea)
   FROM (VALUES ('ce-id', m.id::text), ('ce-type', 'quadrille.v1.Timer'), ('ce-source', 'quadrille'), ('ce-stream', 'timer-' || m.key),
     ('ce-subject', m.key), ('ce-version', '1'), ('ce-sagaid', m.saga_id), ('ce-causationid', m.causation_id), ('ce-hops', m.hops::text),
     ('ce-time', to_char(least(m.due_at, now()) AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"')),
     ('traceparent', split_part(m.traceparent, ' ', 1)), ('tracestate', substring(m.traceparent FROM ' (.*)$'))) AS header (name, value)
   WHERE value <> '')
FROM moved m LEFT JOIN reports r ON r.id = m.id::text;

ALTER TABLE quadrille.deadlines DROP COLUMN attempts;
