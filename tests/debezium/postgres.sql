-- The snapshot reads the rows of this part. The log has those of the steps.
CREATE TYPE mood AS ENUM ('calm', 'wild');
CREATE TABLE kinds (
  id int PRIMARY KEY, yes bool, small smallint, big bigint, single real, double float8, price numeric(12, 2), exact numeric, cash money,
  word text, code char(3), bytes bytea, uuid uuid, tree jsonb, mood mood, flags bit(10), clock time, net inet, words text[], prices numeric(6, 2)[],
  days date[]
);
INSERT INTO kinds VALUES (
  1, true, -32768, 9223372036854775807, 1.5, 0.1, -1234567890.10, 123456789012345678901234567890.000100, 12.34,
  'a"é😀', 'ab', '\x00ff', '00112233-4455-6677-8899-aabbccddeeff', '{"a": [1.10, null]}', 'wild', '1000000001', '23:59:59.5', '10.0.0.0/8',
  '{a,NULL,"b c"}', '{-0.05,NULL}', '{2024-02-29}'
);

CREATE TABLE times (id int PRIMARY KEY, day date, milli timestamp(3), micro timestamp, instant timestamptz);
INSERT INTO times SELECT id, at::date, at::timestamp, at::timestamp, at::timestamptz FROM (VALUES
  (1, '2024-02-29 12:00:00.5+00'), (2, 'infinity'), (3, '-infinity'), (4, '9999-12-31 23:59:59+00'), (5, '0001-01-01 00:00:00+00')
) AS given (id, at);

-- The small target moves each of these values out of its row, so the log omits it if it is unchanged.
CREATE TABLE large (
  id int PRIMARY KEY, n int, word text, tree jsonb, bytes bytea, words text[], ints int[], bigs bigint[], uuids uuid[], trees jsonb[], days date[],
  smalls smallint[], singles real[], doubles float8[], prices numeric(6, 2)[], exacts numeric[], bools bool[], instants timestamptz[],
  exact numeric, flags varbit
) WITH (toast_tuple_target = 128);
SELECT format('ALTER TABLE large ALTER %I SET STORAGE EXTERNAL', attname) FROM pg_attribute WHERE attrelid = 'large'::regclass AND attnum > 2 \gexec
CREATE TABLE large_full (LIKE large INCLUDING ALL) WITH (toast_tuple_target = 128);
ALTER TABLE large_full REPLICA IDENTITY FULL;

CREATE TABLE orders (id int PRIMARY KEY, user_id int NOT NULL, shop text NOT NULL DEFAULT 'web', note text DEFAULT 'none', card text);
CREATE TABLE orders_full (LIKE orders INCLUDING ALL);
ALTER TABLE orders_full REPLICA IDENTITY FULL;

-- Step: insertions.
INSERT INTO kinds SELECT (jsonb_populate_record(kinds, '{"id": 2}')).* FROM kinds;
INSERT INTO kinds (id, single, double, exact) VALUES (3, 'NaN', '-Infinity', 'NaN');
INSERT INTO times SELECT id + 10, day, milli, micro, instant FROM times;

INSERT INTO large VALUES (
  1, 1, repeat('w', 2100), '{"a": "0123456789012345678901234567890123456789"}', repeat('b', 40)::bytea, array_fill('w'::text, '{4}'),
  array_fill(1, '{4}'), array_fill(1::bigint, '{4}'), array_fill('00112233-4455-6677-8899-aabbccddeeff'::uuid, '{2}'), array_fill('1'::jsonb, '{2}'),
  array_fill('2024-02-29'::date, '{4}'), array_fill(1::smallint, '{8}'), array_fill(0.5::real, '{4}'), array_fill(0.5::float8, '{4}'),
  array_fill(0.5, '{4}'), array_fill(0.5, '{4}'), array_fill(true, '{12}'), array_fill('2024-02-29 00:00+00'::timestamptz, '{2}'),
  repeat('1', 60)::numeric, repeat('1', 240)::varbit
);
INSERT INTO large_full SELECT * FROM large;

INSERT INTO orders VALUES (1, 7, 'app', NULL, 'secret'), (2, 7, 'app', 'gift', 'secret'), (3, 0, 'web', NULL, NULL);
INSERT INTO orders_full SELECT * FROM orders;

-- Step: updates and deletions.
UPDATE large SET n = 2;
UPDATE large_full SET n = 2;
UPDATE orders SET user_id = 8 WHERE id = 1;
UPDATE orders_full SET user_id = 8 WHERE id = 1;
DELETE FROM orders WHERE id > 1;
DELETE FROM orders_full WHERE id > 1;

-- Step: changed keys, and truncations.
UPDATE large SET id = 2;
UPDATE large_full SET id = 2;
TRUNCATE orders, orders_full;
INSERT INTO orders VALUES (4, 9, 'app', NULL, 'secret');
INSERT INTO orders_full SELECT * FROM orders;
