-- The trigger of 0033 fills the new columns. This is a transaction of its own, so it locks only these rows and not their table.
UPDATE quadrille.waiting SET reason = reason WHERE kind = '';
