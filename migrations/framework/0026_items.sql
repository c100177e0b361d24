-- An item of a fan-out that runs beside the others: its fan-out, number and own key. Its stream has passed it, so its place is
-- in the columns left_*, which hold back the stream's later messages. An earlier release runs such rows one after another.
-- Their `since` is infinite, because housekeeping deletes the old ones among the other rows of this form.
ALTER TABLE quadrille.waiting ADD COLUMN item text COLLATE "C" NOT NULL DEFAULT '';
DROP INDEX quadrille.waiting_left_types;
CREATE INDEX waiting_left_types ON quadrille.waiting (left_type, item) WHERE left_type <> '';

-- Most rows are updated once at most, so they need little room for new versions.
ALTER TABLE quadrille.applied SET (fillfactor = 90);
