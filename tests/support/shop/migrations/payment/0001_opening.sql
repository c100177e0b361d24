INSERT INTO quadrille.quantities (resource, total) VALUES
  ('account/ada', 5000000),
  ('account/barbara', 5000000),
  ('account/claude', 5000000),
  ('account/dennis', 5000000),
  ('account/edsger', 5000000),
  ('account/frances', 5000000),
  ('account/grace', 5000000),
  ('account/hedy', 5000000),
  ('account/ike', 10000),
  ('account/jean', 10000)
ON CONFLICT DO NOTHING;
