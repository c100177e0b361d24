-- The participant that this database belongs to, and its recovery state. At most one row.
CREATE TABLE quadrille.identity (
  singleton      boolean     PRIMARY KEY DEFAULT true CHECK (singleton),
  participant    text        NOT NULL,
  stream_alarm   text        NOT NULL DEFAULT '',     -- a loss in the broker that needs `quadrille recover`
  lost_commits   boolean     NOT NULL DEFAULT false,  -- a running instance saw committed events disappear
  accepted_until timestamptz NOT NULL DEFAULT 'epoch' -- an operator has given up the missing events recorded before
);
-- A database in use belongs to the participant that used it first.
INSERT INTO quadrille.identity (participant)
SELECT name FROM coalesce((SELECT consumer FROM quadrille.versions ORDER BY since LIMIT 1),
                          (SELECT source FROM quadrille.events ORDER BY position LIMIT 1)) AS name
WHERE name IS NOT NULL;
GRANT SELECT, INSERT (participant), UPDATE (stream_alarm, lost_commits) ON quadrille.identity TO quadrille_service;

-- Known states of the broker's streams. A stream that no longer has a checkpoint's last message was shortened or replaced.
CREATE TABLE quadrille.checkpoints (
  stream        text COLLATE "C" NOT NULL,
  taken_at      timestamptz NOT NULL DEFAULT clock_timestamp(),
  layout        text        NOT NULL,
  last_sequence bigint      NOT NULL,
  last_time     text        NOT NULL,  -- when the broker stored that message
  own_subject   text        NOT NULL,  -- a subject of this participant, which it may read with any permissions
  own_sequence  bigint      NOT NULL,  -- the last message on it
  published     bigint      NOT NULL,  -- the stream had this participant's events up to this position
  consumed      bigint      NOT NULL,  -- this participant had handled the stream up to this sequence
  PRIMARY KEY (stream, taken_at)
);
GRANT SELECT, INSERT, DELETE ON quadrille.checkpoints TO quadrille_service;

-- What `quadrille recover` has not proven after it restored events. The participant does not start while there are rows.
CREATE TABLE quadrille.unproven (
  id        uuid   PRIMARY KEY,
  position  bigint NOT NULL,  -- of the step's first event; 0 if it has none
  saga_id   text   NOT NULL,
  step      text   NOT NULL,
  reason    text   NOT NULL,
  event_ids text[] NOT NULL,
  subject   text,             -- the step's trigger; NULL if it was not an event
  headers   jsonb,
  payload   bytea
);
GRANT SELECT ON quadrille.unproven TO quadrille_service;
