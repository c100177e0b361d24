CREATE TABLE payments (
  order_id text PRIMARY KEY,
  charge_id text NOT NULL,
  cents bigint NOT NULL,
  refunded boolean NOT NULL DEFAULT false
);
GRANT SELECT, INSERT, UPDATE (refunded) ON payments TO quadrille_service;
