-- Retention of events: `quadrille archive expire` moves old aggregates out of the database.

-- Finds the correlation values of an aggregate. Building the index blocks the steps that store one; for a large table,
-- create it beforehand with CREATE INDEX CONCURRENTLY under the same name.
CREATE INDEX IF NOT EXISTS correlations_by_key ON quadrille.correlations (key);

-- Sagas that start in this database and have ended in an aggregate that may be archived by now.
CREATE TABLE quadrille.archived_ends (
  saga_id  text COLLATE "C" PRIMARY KEY,
  ended_at timestamptz NOT NULL
);

-- Streams that are being removed. A row that outlives its command means that subscribers may lack their applied version.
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
