-- The normalised shop for PostgreSQL. It has no foreign keys, because Trivet checks none either.

CREATE TABLE shop_users (id integer PRIMARY KEY, name text, comment text);
CREATE TABLE shop_products (id integer PRIMARY KEY, title text, comment text);
CREATE TABLE shop_orders (id bigint PRIMARY KEY, user_id integer, status text, created_ms bigint, line_count integer, comment text);
CREATE TABLE shop_lines (
    order_id bigint, position integer, product_id integer, quantity integer, price numeric, comment text,
    PRIMARY KEY (order_id, position)
);
CREATE INDEX ON shop_orders (user_id, created_ms DESC);
CREATE INDEX ON shop_orders (created_ms);

-- Writes the rows that `trivet bench shop` writes.
CREATE FUNCTION place_order(number bigint, buyer integer, products integer) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO shop_orders VALUES (number, buyer, 'paid', extract(epoch FROM now()) * 1000, 1 + number % 7, md5(random()::text));
    INSERT INTO shop_lines
    SELECT number, line, 1 + floor(random() * products), line, 19.99, md5(random()::text) FROM generate_series(1, 1 + number % 7) line;
END $$;
