-- Retention of events: `quadrille archive expire` moves old aggregates out of the database.

-- Finds the correlation values of an aggregate. Building the index blocks the steps that store one; for a large table,
-- create it beforehand with CREATE INDEX CONCURRENTLY under the same name.
CREATE INDEX IF NOT EXISTS correlations_by_key ON quadrille.correlations (key);

-- Sagas that start in this database and have ended in an aggregate that may be archived by now.
CREATE TABLE quadrille.archived_ends (
  saga_id  text COLLATE "C" PRIMARY KEY,
  ended_at timestamptz NOT NULL
);

-- Streams that are being removed. A row that outlives its command means that the subscribers' applied versions may be wrong.
CREATE TABLE quadrille.expiring (
  category text COLLATE "C" NOT NULL,
  key      text COLLATE "C" NOT NULL,
  version  bigint NOT NULL,
  PRIMARY KEY (category, key)
);
GRANT SELECT ON quadrille.archived_ends TO quadrille_service;

-- The participant has handled every event that was recorded before this day (UTC).
ALTER TABLE quadrille.identity ADD COLUMN expired_before date NOT NULL DEFAULT '1970-01-01';

-- Such an event is a duplicate, although its inbox row and its stream's applied version may be gone: its claim fails.
CREATE FUNCTION quadrille.skip_expired() RETURNS trigger LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  RETURN CASE WHEN NEW.day < (SELECT expired_before FROM quadrille.identity) THEN NULL ELSE NEW END;
END
$$;
-- Retention is longer than a week, so current events do not call the function. Unreadable messages have no day.
CREATE TRIGGER skip_expired BEFORE INSERT ON quadrille.inbox
  FOR EACH ROW WHEN (NEW.day < CURRENT_DATE - 6 AND NEW.day <> '1970-01-01') EXECUTE FUNCTION quadrille.skip_expired();

-- The references (FIELD=VALUE) of the archived saga that the row is about. Erasure finds the row's texts by them.
ALTER TABLE quadrille.audit ADD COLUMN refers_to text[];
-- Of an erasure: quadrille.v1.ActTaken.Erasure.
ALTER TABLE quadrille.audit ADD COLUMN erasure bytea;
CREATE INDEX audit_erasures ON quadrille.audit (at) WHERE erasure IS NOT NULL;

-- After an erasure, an aggregate gets no snapshot until every instance has read its events again.
CREATE TABLE quadrille.snapshot_pauses (
  category text COLLATE "C" NOT NULL,
  key      text COLLATE "C" NOT NULL,
  until    timestamptz      NOT NULL,
  PRIMARY KEY (category, key)
);
GRANT SELECT ON quadrille.snapshot_pauses TO quadrille_service;

CREATE FUNCTION quadrille.skip_paused_snapshot() RETURNS trigger LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  RETURN CASE WHEN EXISTS (SELECT FROM quadrille.snapshot_pauses p WHERE p.category = NEW.category COLLATE "C"
                           AND p.key = NEW.key COLLATE "C" AND p.until > clock_timestamp()) THEN NULL ELSE NEW END;
END
$$;
CREATE TRIGGER skip_paused_snapshot BEFORE INSERT ON quadrille.snapshots
  FOR EACH ROW EXECUTE FUNCTION quadrille.skip_paused_snapshot();

-- Erasure finds an archived saga by the fingerprints of its references. Its values may still be in an aggregate that
-- has stayed, in the tracker or in a backup.
CREATE TABLE quadrille.archived_sagas (
  saga_id    text COLLATE "C" PRIMARY KEY,
  refers_to  bigint[] NOT NULL,
  kept_until date     NOT NULL
);
GRANT SELECT ON quadrille.archived_sagas TO quadrille_service;

-- Keys whose aggregates are archived. A step would take such a key for a new one, and do its work again.
-- The rows stay for ever, because nothing limits how late a command can be.
CREATE TABLE quadrille.archived_keys (
  fingerprint bigint PRIMARY KEY
);
GRANT SELECT ON quadrille.archived_keys TO quadrille_service;

CREATE FUNCTION quadrille.fingerprint(key text) RETURNS bigint LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT ('x' || left(encode(sha256(convert_to(key, 'UTF8')), 'hex'), 16))::bit(64)::bigint
$$;

CREATE FUNCTION quadrille.refuse_archived_key() RETURNS trigger LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off AS $$
DECLARE
  targets text[];
BEGIN
  IF (SELECT min(fingerprint) FROM quadrille.archived_keys) IS NULL THEN
    RETURN NULL;  -- without retention, nothing is hashed
  END IF;
  IF TG_TABLE_NAME = 'calls' THEN
    targets := ARRAY(SELECT c.aggregate FROM added c WHERE c.status = 1);
  ELSE
    -- An imported event is stored, so that it does not hold up other imports. The step that it starts is refused.
    targets := ARRAY(SELECT e.key FROM added e WHERE e.version = 1 AND e.category <> 'supervision'
                     AND (e.source <> (SELECT participant FROM quadrille.identity)) IS NOT TRUE);
  END IF;
  IF NOT EXISTS (SELECT FROM quadrille.archived_keys
                 WHERE fingerprint = ANY (ARRAY(SELECT quadrille.fingerprint(k) FROM unnest(targets) AS k))) THEN
    RETURN NULL;
  END IF;
  RAISE check_violation USING MESSAGE = 'the aggregate of this key is archived; use a new key, or free this one '
    'as described under "Retention of events" in data.md';
END
$$;
CREATE TRIGGER refuse_archived_key AFTER INSERT ON quadrille.events REFERENCING NEW TABLE AS added
  FOR EACH STATEMENT EXECUTE FUNCTION quadrille.refuse_archived_key();
-- The record of a call commits before the call is made.
CREATE TRIGGER refuse_archived_key AFTER INSERT ON quadrille.calls REFERENCING NEW TABLE AS added
  FOR EACH STATEMENT EXECUTE FUNCTION quadrille.refuse_archived_key();

-- Only its command tells erasure whom a call is about if the saga has no event. The runtime drops a command that will
-- not run again, so it is kept here for as long as the request and the answer.
ALTER TABLE quadrille.calls ADD COLUMN ended_command bytea NOT NULL DEFAULT '';

CREATE FUNCTION quadrille.keep_ended_command() RETURNS trigger LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off AS $$
BEGIN
  UPDATE quadrille.calls SET ended_command = OLD.command
  WHERE saga_id = NEW.saga_id AND name = NEW.name AND (request <> '' OR answer IS NOT NULL)
    AND NOT EXISTS (SELECT FROM quadrille.events e WHERE e.saga_id COLLATE "C" = NEW.saga_id AND e.category <> 'supervision');
  RETURN NULL;
END
$$;
-- It waits for the commit, because a step stores its calls before its events.
CREATE CONSTRAINT TRIGGER keep_ended_command AFTER UPDATE ON quadrille.calls INITIALLY DEFERRED
  FOR EACH ROW WHEN (OLD.command <> '' AND NEW.command = '') EXECUTE FUNCTION quadrille.keep_ended_command();
