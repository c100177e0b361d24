-- How many of the job's earlier starts have ended in a crash of its own. The other ends have an unknown cause.
-- `blame` gets the value 3: the process has ended without naming a job, while several were running.
ALTER TABLE quadrille.attempts ADD COLUMN crashes smallint NOT NULL DEFAULT 0;
