CREATE TABLE orders (id text PRIMARY KEY, item text, shipped boolean NOT NULL DEFAULT false);
GRANT SELECT, INSERT, UPDATE ON orders TO quadrille_service;
