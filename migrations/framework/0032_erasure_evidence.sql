-- The values that an unfinished `quadrille erase` has removed from this database's events. A repetition needs them to
-- recognize the copies that steps have made in the meantime. Only the owner can read them, and the command deletes them.
CREATE TABLE quadrille.erasure_evidence (
  reference text NOT NULL,
  event_id text NOT NULL,
  erased_values bytea NOT NULL
);
