INSERT INTO quadrille.quantities (resource, total) VALUES ('stock/book', 1000000), ('stock/lamp', 0), ('stock/piano', 1);
