-- Finds a saga's events without a scan. Building the index blocks appends; for a large table, create it beforehand with
-- CREATE INDEX CONCURRENTLY under the same name.
CREATE INDEX IF NOT EXISTS events_by_saga ON quadrille.events (saga_id COLLATE "C");

-- The effects of each step, for replay. May contain personal data. Participants delete expired rows.
CREATE TABLE quadrille.step_records (
  position    bigint GENERATED ALWAYS AS IDENTITY,
  recorded_at timestamptz      NOT NULL DEFAULT now(),
  saga_id     text COLLATE "C" NOT NULL,
  record      bytea            NOT NULL,  -- quadrille.control.v1.StepRecord
  PRIMARY KEY (saga_id, position)
);
CREATE INDEX step_records_by_age ON quadrille.step_records (recorded_at);

GRANT SELECT, INSERT, DELETE ON quadrille.step_records TO quadrille_service;
