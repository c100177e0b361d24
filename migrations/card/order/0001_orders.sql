CREATE TABLE orders (
  order_id text PRIMARY KEY,
  number bigint GENERATED ALWAYS AS IDENTITY,
  account text NOT NULL,
  cents bigint NOT NULL,
  status text NOT NULL DEFAULT 'placed',
  reason text NOT NULL DEFAULT ''
);
CREATE INDEX ON orders (account, number);
GRANT SELECT, INSERT, UPDATE (status, reason) ON orders TO quadrille_service;
