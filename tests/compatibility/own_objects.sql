-- What users may have built on the tables of format 1.
CREATE ROLE "Ana lyst";
CREATE ROLE reader;
CREATE ROLE intern;
CREATE SCHEMA reports AUTHORIZATION "Ana lyst";
GRANT USAGE ON SCHEMA reports, quadrille TO PUBLIC;
GRANT SELECT ON quadrille.events, quadrille.deadlines TO "Ana lyst";
CREATE FUNCTION public.ignore() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
CREATE FUNCTION public.inner_name() RETURNS text LANGUAGE sql AS 'SELECT current_user::text';
CREATE FUNCTION public.outer_name() RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN inner_name(); END';

CREATE TRIGGER on_order AFTER INSERT ON quadrille.events FOR EACH ROW WHEN (NEW.category = 'order') EXECUTE FUNCTION public.ignore();
ALTER TABLE quadrille.events DISABLE TRIGGER on_order;
CREATE POLICY "no tests" ON quadrille.events AS RESTRICTIVE FOR SELECT TO reader, intern USING (key NOT LIKE 'test%');
COMMENT ON POLICY "no tests" ON quadrille.events IS 'Hides test orders';

SET ROLE "Ana lyst";
CREATE VIEW reports."it's; a view" WITH (security_barrier) AS
  SELECT key, version, type FROM quadrille.events WHERE key <> 'a\b;' WITH LOCAL CHECK OPTION;
COMMENT ON VIEW reports."it's; a view" IS 'Ana''s \ view';
COMMENT ON COLUMN reports."it's; a view".key IS 'The order';
ALTER VIEW reports."it's; a view" ALTER version SET DEFAULT 1;
CREATE TRIGGER no_updates INSTEAD OF UPDATE ON reports."it's; a view" FOR EACH ROW EXECUTE FUNCTION public.ignore();
CREATE RULE no_deletes AS ON DELETE TO reports."it's; a view" DO INSTEAD NOTHING;
GRANT SELECT ON reports."it's; a view" TO reader WITH GRANT OPTION;
GRANT SELECT (type) ON reports."it's; a view" TO PUBLIC;
REVOKE TRUNCATE ON reports."it's; a view" FROM "Ana lyst";

-- The older view depends on the newer one.
CREATE VIEW reports.top AS SELECT 0::bigint AS orders;
CREATE MATERIALIZED VIEW reports.lengths WITH (fillfactor = 70, toast.autovacuum_enabled = false) AS
  SELECT key, count(*) AS events, public.outer_name() AS refreshed_by FROM reports."it's; a view" GROUP BY key;
CREATE OR REPLACE VIEW reports.top AS SELECT count(*) AS orders FROM reports.lengths JOIN reports."it's; a view" USING (key);
CREATE UNIQUE INDEX lengths_key ON reports.lengths (key);
COMMENT ON INDEX reports.lengths_key IS 'For concurrent refreshes';
ALTER MATERIALIZED VIEW reports.lengths CLUSTER ON lengths_key, ALTER key SET STATISTICS 7, ALTER key SET STORAGE MAIN;
CREATE STATISTICS reports.length_statistics ON key, events FROM reports.lengths;
CREATE MATERIALIZED VIEW reports.unfilled AS SELECT category FROM quadrille.events WITH NO DATA;
CREATE MATERIALIZED VIEW reports.untouched AS SELECT max(position), clock_timestamp() FROM quadrille.events;
CREATE VIEW reports.timers AS SELECT key FROM quadrille.deadlines;

CREATE FUNCTION reports.all_lengths() RETURNS SETOF reports.lengths LANGUAGE sql AS 'TABLE reports.lengths';
CREATE FUNCTION reports.last_key() RETURNS text SECURITY DEFINER BEGIN ATOMIC SELECT max(key) FROM quadrille.events; END;
REVOKE ALL ON FUNCTION reports.last_key FROM PUBLIC;

SET ROLE reader;
GRANT SELECT ON reports."it's; a view" TO intern;
RESET ROLE;
ALTER DEFAULT PRIVILEGES IN SCHEMA reports GRANT ALL ON TABLES TO intern;
