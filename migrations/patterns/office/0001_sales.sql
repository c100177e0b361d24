CREATE TABLE sales (order_id text PRIMARY KEY, cents bigint NOT NULL);
GRANT SELECT, INSERT ON sales TO quadrille_service;
