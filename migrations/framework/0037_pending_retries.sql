-- A retry is polled before the backlog of its step, whose messages fell due earlier.
CREATE INDEX waiting_retries ON quadrille.waiting ((due_at AT TIME ZONE 'UTC')) WHERE (state = 1 AND attempts > 0) IS TRUE;
