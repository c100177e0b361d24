-- Events that wait for the rest of their join. The transaction that runs the joining step deletes them.
CREATE TABLE quadrille.arrivals (
  join_id     text COLLATE "C" NOT NULL,
  slot        text COLLATE "C" NOT NULL,
  saga_id     text COLLATE "C" NOT NULL,
  traceparent text        NOT NULL,
  trigger     bytea       NOT NULL,
  arrived_at  timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (join_id, slot)
);
GRANT SELECT, INSERT, DELETE ON quadrille.arrivals TO quadrille_service;

-- Values by which a command or an external event finds the aggregate that waits for it.
CREATE TABLE quadrille.correlations (
  field text COLLATE "C" NOT NULL,
  value text COLLATE "C" NOT NULL,
  key   text COLLATE "C" NOT NULL,
  PRIMARY KEY (field, value)
);
GRANT SELECT, INSERT ON quadrille.correlations TO quadrille_service;

-- For cancelling timers, and for reporting the holds of a saga that has ended.
ALTER TABLE quadrille.deadlines ALTER key TYPE text COLLATE "C";
CREATE INDEX deadlines_key ON quadrille.deadlines (key);
CREATE INDEX holds_holder ON quadrille.holds (holder);
GRANT UPDATE ON quadrille.holds TO quadrille_service;
