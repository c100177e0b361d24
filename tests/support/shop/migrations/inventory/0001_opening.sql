INSERT INTO quadrille.quantities (resource, total) VALUES
  ('item/clock', 5000),
  ('item/lamp', 5000),
  ('item/radio', 5000),
  ('item/violin', 5000),
  ('item/telescope', 5)
ON CONFLICT DO NOTHING;
