CREATE TABLE rooms (city text PRIMARY KEY, free int NOT NULL, state text NOT NULL DEFAULT 'open', version int NOT NULL DEFAULT 0);
CREATE TABLE bookings (trip text, city text);
GRANT SELECT, UPDATE ON rooms TO quadrille_service;
GRANT SELECT, INSERT, DELETE ON bookings TO quadrille_service;
INSERT INTO rooms VALUES ('oslo', 5);
