-- Under a publication, PostgreSQL refuses to delete from a table without a replica identity, and erasure would fail.
ALTER TABLE quadrille.erasure_evidence REPLICA IDENTITY FULL;
