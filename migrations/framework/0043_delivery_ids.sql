-- Providers resend a webhook for days, so its id now stays until `quadrille archive expire` removes it.
UPDATE quadrille.idempotency_keys SET expires_at = expires_at + interval '36499 days'
WHERE request_hash = 'webhook' AND expires_at < now() + interval '2 days';
