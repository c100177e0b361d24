CREATE TABLE stock (item text PRIMARY KEY, count bigint NOT NULL CHECK (count >= 0));
GRANT SELECT, UPDATE (count) ON stock TO quadrille_service;
INSERT INTO stock VALUES ('book', 1000), ('pen', 1000), ('lamp', 0);
