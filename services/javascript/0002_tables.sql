CREATE TABLE stock (item text PRIMARY KEY, count bigint NOT NULL);
CREATE TABLE decided (order_id text PRIMARY KEY);
CREATE TABLE inbox (message_id text PRIMARY KEY);
CREATE TABLE outbox (cause text PRIMARY KEY, subject text NOT NULL, envelope json NOT NULL, payload bytea NOT NULL);
CREATE TABLE parked (envelope json NOT NULL, payload bytea NOT NULL, reason text NOT NULL);

GRANT SELECT, UPDATE (count) ON stock TO quadrille_service;
GRANT INSERT ON decided, inbox, parked TO quadrille_service;
GRANT SELECT, INSERT, DELETE ON outbox TO quadrille_service;

INSERT INTO stock VALUES ('book', 1000000), ('lamp', 0);
