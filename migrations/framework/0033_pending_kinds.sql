-- What a pending message is, and what it waits for. The values are those of PendingKind and WaitsFor in ports/pending_message.hpp.
ALTER TABLE quadrille.waiting
  ADD COLUMN kind             text    NOT NULL DEFAULT '',
  ADD COLUMN saga_id          text    NOT NULL DEFAULT '',
  ADD COLUMN aggregate        text    NOT NULL DEFAULT '',
  ADD COLUMN fan_out          text    NOT NULL DEFAULT '',
  ADD COLUMN item_number      bigint  NOT NULL DEFAULT 0,
  ADD COLUMN waits_for        text    NOT NULL DEFAULT '',
  ADD COLUMN awaited          text    NOT NULL DEFAULT '',
  ADD COLUMN needs_settlement boolean NOT NULL DEFAULT false,
  ADD COLUMN revision         bigint  NOT NULL DEFAULT 0;  -- raised by each writer that fills the columns above

-- The rest serves the releases up to 0.5.0, which may run beside this one. They keep these facts in the reason, in the headers and
-- in the columns `item` and `key`. A trigger derives the new columns from each row that they write.

CREATE FUNCTION quadrille.older_header(headers bytea, name text, is_encoded boolean) RETURNS text
LANGUAGE plpgsql IMMUTABLE SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  nul constant bytea := decode('00', 'hex');
  place constant integer := position(nul || convert_to(name, 'UTF8') || nul IN nul || headers);
  value bytea := substring(headers FROM place + length(name) + 1);
BEGIN
  IF place = 0 THEN RETURN NULL; END IF;
  value := substring(value FOR position(nul IN value) - 1);
  IF is_encoded AND position('%'::bytea IN value) > 0 THEN
    SELECT string_agg(coalesce(decode(part[1], 'hex'), convert_to(part[2], 'UTF8')), '') INTO value
    FROM regexp_matches(convert_from(value, 'UTF8'), '%([0-9A-Fa-f]{2})|(.)', 'g') AS part;
  END IF;
  RETURN convert_from(value, 'UTF8');
EXCEPTION WHEN data_exception THEN
  RETURN '';  -- an unreadable message may have any bytes
END
$$;

CREATE FUNCTION quadrille.read_older_pending() RETURNS trigger LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  -- "FAN_OUT NUMBER KEY", "waits SAGA_HASH KEY" or "after SAGA_HASH KEY"
  words constant text[] := CASE WHEN NEW.left_type <> '' THEN regexp_match(NEW.item || NEW.key, '^([^ ]*) ([^ ]*) (.*)$') END;
BEGIN
  NEW.kind := CASE
    WHEN NEW.consumer LIKE '%/notices' THEN 'notice'
    WHEN NEW.consumer LIKE '%/exports' THEN CASE WHEN NEW.message_id LIKE '%-rejected' THEN 'rejection' ELSE 'copy' END
    WHEN words[1] = 'waits' THEN 'aside'
    WHEN words[1] = 'after' THEN 'follower'
    WHEN words IS NOT NULL THEN 'item'
    WHEN substring(NEW.subject FOR 4) <> 'evt.' AND quadrille.older_header(NEW.headers, 'Quadrille-Import', false) IS NOT NULL THEN 'import'
    ELSE 'event' END;
  NEW.saga_id := coalesce(CASE NEW.kind
    WHEN 'import' THEN quadrille.older_header(NEW.headers, 'Quadrille-Import-Saga', false)
    ELSE quadrille.older_header(NEW.headers, 'ce-sagaid', true) END, '');
  NEW.aggregate := coalesce(words[3], NEW.aggregate);
  IF NEW.kind = 'item' THEN
    NEW.fan_out := words[1];
    NEW.item_number := words[2];
  END IF;
  NEW.waits_for := CASE
    WHEN NEW.reason LIKE 'waits for provider %' AND NEW.reason_class = 5 THEN 'provider'
    WHEN NEW.reason LIKE '%the participant is catching up, and a later message%' THEN 'catch_up'
    WHEN NEW.reason ~ '^waits for [0-9]' THEN 'time'
    WHEN NEW.reason LIKE 'waits for step %' THEN 'call'
    WHEN NEW.reason LIKE 'waits for a newer version %' THEN 'newer_version'
    WHEN NEW.reason LIKE 'waits for another version %' THEN 'other_version'
    WHEN NEW.reason = 'waits for its saga' THEN 'saga'
    WHEN NEW.reason LIKE 'the process ended %' THEN 'crash_fix'
    WHEN NEW.state = 2 OR (NEW.step = '' AND NEW.reason LIKE 'version % of stream %') THEN 'gap'
    WHEN NEW.attempts > 0 OR NEW.stuck THEN 'retry'
    ELSE 'turn' END;
  NEW.needs_settlement := strpos(NEW.reason, '`quadrille calls settle`') > 0;
  NEW.awaited := coalesce(CASE
    WHEN NEW.waits_for = 'provider' THEN substring(NEW.reason FROM '^waits for provider (.*?): ')
    WHEN NEW.needs_settlement THEN substring(NEW.reason FROM 'the call (.*?) of step ') END, '');
  RETURN NEW;
END
$$;

CREATE TRIGGER older_insert BEFORE INSERT ON quadrille.waiting
  FOR EACH ROW WHEN (NEW.revision = 0) EXECUTE FUNCTION quadrille.read_older_pending();
CREATE TRIGGER older_update BEFORE UPDATE OF reason ON quadrille.waiting
  FOR EACH ROW WHEN (NEW.revision = OLD.revision) EXECUTE FUNCTION quadrille.read_older_pending();
GRANT EXECUTE ON FUNCTION quadrille.older_header TO quadrille_service;
