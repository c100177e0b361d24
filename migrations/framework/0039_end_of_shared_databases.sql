-- Programs of 0.7.0 and earlier cannot work on this schema. All that they would miss changes in this one transaction, so they can
-- start again if it fails.

-- A later program does not start before this migration, so each running instance is an earlier one. It renews a lease every few seconds.
LOCK TABLE quadrille.leases IN EXCLUSIVE MODE;
DO $$
DECLARE
  running constant text := (SELECT string_agg(DISTINCT regexp_replace(owner, '/[^/]*$', ''), ', ')
                            FROM quadrille.leases WHERE expires_at > clock_timestamp());
BEGIN
  IF running IS NOT NULL THEN
    RAISE object_in_use USING MESSAGE = 'Quadrille 0.7.0 or earlier cannot work on the new schema, and these instances still run on '
      'database ' || current_database() || ': ' || running || '. Stop them, repeat `quadrille migrate`, and start the new program. '
      'An instance that was killed counts as running until its lease has expired.';
  END IF;
END
$$;
-- An instance lease that has expired now always stands for a crash. Some releases left one behind at an orderly stop.
DELETE FROM quadrille.leases WHERE starts_with(name, 'instance/');

-- Each instance writes its row of `versions` before it records anything, and again every ten seconds. An earlier one omits the new
-- column, and stops at the error of its default.
CREATE FUNCTION quadrille.refuse_earlier_release() RETURNS text LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  RAISE feature_not_supported USING MESSAGE = 'this database is migrated to Quadrille 0.8.0 or later, and this program is built with '
    'an earlier release; build it with the release of `quadrille migrate`';
END
$$;
GRANT EXECUTE ON FUNCTION quadrille.refuse_earlier_release TO quadrille_service;
ALTER TABLE quadrille.versions ADD COLUMN needed_migration text NOT NULL DEFAULT '';
ALTER TABLE quadrille.versions ALTER COLUMN needed_migration SET DEFAULT quadrille.refuse_earlier_release();

DROP FUNCTION quadrille.append;
DROP TABLE quadrille.heard_types;

-- Some releases did not reset `crashes`, which counts only the starts before the last one.
UPDATE quadrille.attempts SET crashes = greatest(starts - 1, 0) WHERE crashes >= starts;

-- Format 3 stored a call as not applied (status 4) if its step threw afterwards, and counted that in `rejections`. Such a call
-- stands: it is answered (2) if its answer is stored, and unknown (3) otherwise.
UPDATE quadrille.calls SET status = CASE WHEN answer IS NULL THEN 3 ELSE 2 END WHERE status = 4 AND rejections > 0;
-- The calls of `step.outside` are those whose name is not their identity. Their caught errors were stored but never replayed, and
-- `step.call` would replay them. The mark of a poll, NotYet (3) after the provider's answer, means the same for both.
UPDATE quadrille.calls SET thrown = 0 WHERE name <> identity AND thrown <> 0 AND NOT (status = 2 AND thrown = 3);
ALTER TABLE quadrille.calls DROP COLUMN version, DROP COLUMN rejections, ALTER COLUMN first_sent_at DROP DEFAULT;

-- Since 0034, `kind` and the columns beside it have all that `item`, `key` and `since` encoded for the releases up to 0.5.0.
DROP TRIGGER older_insert ON quadrille.waiting;
DROP TRIGGER older_update ON quadrille.waiting;
DROP FUNCTION quadrille.read_older_pending, quadrille.older_header;
UPDATE quadrille.waiting SET key = '', since = first_failed_at WHERE kind IN ('item', 'aside', 'follower');
DROP INDEX quadrille.waiting_left_types;
ALTER TABLE quadrille.waiting DROP COLUMN item, DROP COLUMN revision;
-- The messages that are kept for a newer version, and the followers. Items and messages that wait aside are polled by their step.
CREATE INDEX waiting_left_types ON quadrille.waiting (left_type) WHERE left_type <> '' AND kind NOT IN ('item', 'aside');
