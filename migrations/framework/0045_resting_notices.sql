-- A notice that rests behind an older one of its stream (state 3) is not read to find those that are in line.
DROP INDEX quadrille.waiting_notices_in_line;
CREATE INDEX waiting_notices_in_line ON quadrille.waiting (aggregate COLLATE "C", version)
  WHERE (kind = 'notice' AND NOT stuck AND waits_for IN ('turn', 'call', 'provider') AND state <> 3) IS TRUE;
