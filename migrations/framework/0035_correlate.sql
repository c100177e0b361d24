-- Binds the correlation values of a batch in one statement. Fails like a version conflict if a value that has to be unique is bound to
-- another aggregate. The batch then binds them one by one, to find the step at fault.
CREATE FUNCTION quadrille.correlate(fields text[], texts text[], keys text[], are_unique boolean[]) RETURNS boolean
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  all_bound boolean := true;
BEGIN
  FOR i IN 1 .. cardinality(fields) LOOP
    INSERT INTO quadrille.correlations (field, value, key) VALUES (fields[i], texts[i], keys[i]) ON CONFLICT DO NOTHING;
    CONTINUE WHEN FOUND;
    CONTINUE WHEN (SELECT key FROM quadrille.correlations WHERE field = fields[i] AND value = texts[i]) = keys[i];
    all_bound := false;
    IF are_unique[i] THEN
      RAISE EXCEPTION 'a correlation value is taken' USING ERRCODE = 'QD001', DETAIL = keys[i];
    END IF;
  END LOOP;
  RETURN all_bound;
END
$$;
GRANT EXECUTE ON FUNCTION quadrille.correlate TO quadrille_service;
