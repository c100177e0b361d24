-- Format 3 stored a call as not applied (status 4) if its step threw afterwards, and counted that in `rejections`. Such a call
-- stands: it is answered (2) if its answer is stored, and unknown (3) otherwise.
UPDATE quadrille.calls SET status = CASE WHEN answer IS NULL THEN 3 ELSE 2 END WHERE status = 4 AND rejections > 0;

-- The calls of `step.outside` are those whose name is not their identity. Their caught errors were stored but never replayed, and
-- `step.call` would replay them. The mark of a poll, NotYet (3) after the provider's answer, means the same for both.
UPDATE quadrille.calls SET thrown = 0 WHERE name <> identity AND thrown <> 0 AND NOT (status = 2 AND thrown = 3);

ALTER TABLE quadrille.calls DROP COLUMN version, DROP COLUMN rejections;
