-- The snapshot reads the rows of this part. The log has those of the steps.
SET time_zone = '+00:00';
CREATE TABLE kinds (
  id int PRIMARY KEY, tiny tinyint, big bigint, price decimal(12, 2), twice double, word varchar(10), bytes varbinary(4), tree json,
  mood enum('calm', 'wild'), tags set('a', 'b'), flags bit(10), year year, day date, span time(1), milli datetime(3), micro datetime(6),
  instant timestamp(3) NULL
);
INSERT INTO kinds VALUES (
  1, -128, 9223372036854775807, -1234567890.10, 0.1, 'a"é😀', x'00ff', '{"a": [1, null]}', 'wild', 'a,b', b'1000000001', 2024, '2024-02-29',
  '-838:59:58.5', '2024-02-29 12:00:00.5', '9999-12-31 23:59:59.999999', '2024-02-29 12:00:00.5'
);
CREATE TABLE orders (id int PRIMARY KEY, user_id int NOT NULL, shop varchar(8) NOT NULL DEFAULT 'web', note varchar(8) DEFAULT 'none', card text);

-- Step: insertions.
INSERT INTO kinds SELECT 2, tiny, big, price, twice, word, bytes, tree, mood, tags, flags, year, day, span, milli, micro, instant FROM kinds;
INSERT INTO orders VALUES (1, 7, 'app', NULL, 'secret'), (2, 7, 'app', 'gift', 'secret'), (3, 0, 'web', NULL, NULL);

-- Step: updates and deletions.
UPDATE orders SET user_id = 8 WHERE id = 1;
DELETE FROM orders WHERE id > 1;

-- Step: a truncation.
TRUNCATE orders;
INSERT INTO orders VALUES (4, 9, 'app', NULL, 'secret');
