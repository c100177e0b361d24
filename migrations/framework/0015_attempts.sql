-- Steps that run outside a transaction. A row commits before the step starts and is deleted with the step's result.
-- It keeps other work away from the key, and it counts the starts of a step that crashes its process.
CREATE TABLE quadrille.attempts (
  key        text COLLATE "C" PRIMARY KEY,
  job        text        NOT NULL,  -- the message, timer or command
  owner      text        NOT NULL,  -- as in quadrille.leases
  starts     integer     NOT NULL,
  expires_at timestamptz NOT NULL
) WITH (autovacuum_vacuum_scale_factor = 0.01, autovacuum_vacuum_threshold = 500, autovacuum_vacuum_cost_delay = 0);
GRANT SELECT, INSERT, UPDATE, DELETE ON quadrille.attempts TO quadrille_service;
