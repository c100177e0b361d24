-- The fields and enum values of the messages that programs have used with this database. A program that would misread them does not start.
CREATE TABLE quadrille.shapes (
  type   text COLLATE "C" NOT NULL,  -- a message or an enum
  number integer NOT NULL,
  name   text COLLATE "C" NOT NULL,
  kind   text NOT NULL,
  PRIMARY KEY (type, number, name)
);
GRANT SELECT, INSERT, DELETE ON quadrille.shapes TO quadrille_service;
