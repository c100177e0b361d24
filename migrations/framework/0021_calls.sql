-- Calls of steps to other systems. A row commits before its call is made. Its key is kept for ever. The request, the answer and
-- the command may contain personal data, and are erased at expires_at.
CREATE TABLE quadrille.calls (
  saga_id      text COLLATE "C" NOT NULL,
  name         text COLLATE "C" NOT NULL,  -- the idempotency key without the saga id
  identity     text        NOT NULL,
  step         text        NOT NULL,
  aggregate    text COLLATE "C" NOT NULL,
  job          text COLLATE "C" NOT NULL,  -- the message, timer or command
  cause_id     text        NOT NULL,
  item         text        NOT NULL,
  version      bigint      NOT NULL,
  position     integer     NOT NULL,
  shared       integer     NOT NULL,
  request      bytea       NOT NULL,
  answer       bytea,
  status       smallint    NOT NULL,  -- 1 started, 2 answered, 3 unknown, 4 failed, 5 dismissed, 6 confirmed
  rejections   integer     NOT NULL,
  stage        smallint    NOT NULL,  -- of its step: 1 pending, 2 abandoned, 3 concluded
  handed_over  boolean     NOT NULL,  -- to a compensation that has committed
  command_hash text        NOT NULL,
  command      bytea       NOT NULL,
  started_at   timestamptz NOT NULL,
  expires_at   timestamptz,
  sequence     bigint      GENERATED ALWAYS AS IDENTITY,
  PRIMARY KEY (saga_id, name)
) WITH (autovacuum_vacuum_scale_factor = 0.01, autovacuum_vacuum_threshold = 2000);
CREATE INDEX calls_open ON quadrille.calls (aggregate) WHERE stage = 1 OR ((stage = 2 OR status = 3) AND NOT handed_over);
CREATE INDEX calls_of_commands ON quadrille.calls (job) WHERE command_hash <> '';
CREATE INDEX calls_by_expiry ON quadrille.calls (expires_at) WHERE expires_at IS NOT NULL;

GRANT SELECT, INSERT, UPDATE ON quadrille.calls TO quadrille_service;
