-- A call is sent again only within a window that begins at first_sent_at, because providers forget their keys. Existing rows
-- have none, and count from started_at. The default serves earlier releases, which reset started_at.
ALTER TABLE quadrille.calls
  ADD COLUMN first_sent_at timestamptz,
  ADD COLUMN step_time     timestamptz,                     -- step.now() of the attempt that sent it
  ADD COLUMN answer_type   text     NOT NULL DEFAULT '',
  ADD COLUMN thrown        smallint NOT NULL DEFAULT 0;     -- 1 Unknown, 2 retry, 3 NotYet, 4 park
ALTER TABLE quadrille.calls ALTER COLUMN first_sent_at SET DEFAULT now();
