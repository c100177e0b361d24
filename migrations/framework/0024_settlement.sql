-- Applies the sum of a batch's changes to each counted resource, in the order given, and then its changes of holds.
-- The batch has decided without locks. Its decisions are right if the free amount lies between `lowest` and `highest`, and
-- each hold has the amount `before` (0: there is none). SQLSTATE QD002 says that this is not so, and QD003 that the
-- resource in the message is locked for longer than a commit takes.
CREATE FUNCTION quadrille.settle_resources(
  resources text[], writes boolean[], totals bigint[], helds bigint[], lowest bigint[], highest bigint[],
  hold_resources text[], holders text[], befores bigint[], afters bigint[], expiries bigint[])
RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET lock_timeout = '500ms' AS $$
DECLARE
  target text;
BEGIN
  FOR i IN 1 .. cardinality(resources) LOOP
    target := resources[i];
    IF writes[i] THEN
      UPDATE quadrille.quantities SET total = total + totals[i], held = held + helds[i]
      WHERE resource = target AND total - held BETWEEN lowest[i] AND highest[i] AND held + helds[i] >= 0;
      IF NOT FOUND AND lowest[i] <= 0 AND helds[i] >= 0 AND totals[i] >= helds[i] THEN
        INSERT INTO quadrille.quantities (resource, total, held) VALUES (target, totals[i], helds[i]) ON CONFLICT DO NOTHING;
      END IF;
    ELSE
      PERFORM WHERE coalesce((SELECT total - held FROM quadrille.quantities WHERE resource = target), 0)
                    BETWEEN lowest[i] AND highest[i];
    END IF;
    IF NOT FOUND THEN
      RAISE SQLSTATE 'QD002';
    END IF;
  END LOOP;
  FOR i IN 1 .. cardinality(holders) LOOP
    target := hold_resources[i];
    IF befores[i] > 0 THEN
      DELETE FROM quadrille.holds WHERE resource = target AND holder = holders[i] AND amount = befores[i];
      IF NOT FOUND THEN
        RAISE SQLSTATE 'QD002';
      END IF;
    END IF;
    IF afters[i] > 0 THEN
      INSERT INTO quadrille.holds (resource, holder, amount, expires_at)
      VALUES (target, holders[i], afters[i], to_timestamp(expiries[i] / 1000000.0)) ON CONFLICT DO NOTHING;
      IF NOT FOUND THEN
        RAISE SQLSTATE 'QD002';
      END IF;
    END IF;
  END LOOP;
EXCEPTION WHEN lock_not_available THEN
  RAISE SQLSTATE 'QD003' USING MESSAGE = target;
END
$$;
REVOKE ALL ON FUNCTION quadrille.settle_resources FROM PUBLIC;
GRANT EXECUTE ON FUNCTION quadrille.settle_resources TO quadrille_service;
