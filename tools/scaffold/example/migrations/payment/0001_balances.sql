INSERT INTO quadrille.quantities (resource, total) VALUES ('balance/ada', 10000000000), ('balance/bob', 0);
