-- If the attempt's process ends without naming a job, the job does not start again before this time.
ALTER TABLE quadrille.attempts ADD COLUMN restart_at timestamptz NOT NULL DEFAULT 'epoch';
