CREATE TABLE seats (city text PRIMARY KEY, free int NOT NULL);
GRANT SELECT, INSERT, UPDATE ON seats TO quadrille_service;
