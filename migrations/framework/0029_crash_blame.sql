-- Who is at fault if the attempt's process has ended: 0 unknown, 1 this job, 2 another job.
ALTER TABLE quadrille.attempts ADD COLUMN blame smallint NOT NULL DEFAULT 0;
