-- Format 1 stored an Idempotency-Key that was sent as an RFC 8941 string with its quotes, escapes and parameters. A repeated request
-- finds its response under the string's content. The old row stays until it expires, because Runtime::submit takes any key as it is.
INSERT INTO quadrille.idempotency_keys AS stored (scope, key, request_hash, status, response, expires_at)
SELECT DISTINCT ON (scope, content) scope, content, request_hash, status, response, expires_at
FROM quadrille.idempotency_keys,
     regexp_replace(substring(key FROM '^"((?:[^"\\]|\\["\\])+)"(?:;.*)?$'), '\\(.)', '\1', 'g') AS content
WHERE starts_with(key, '"') AND content IS NOT NULL AND expires_at > now()
ORDER BY scope, content, expires_at DESC
ON CONFLICT (scope, key) DO UPDATE SET request_hash = excluded.request_hash, status = excluded.status, response = excluded.response,
  expires_at = excluded.expires_at
WHERE stored.expires_at <= now();
