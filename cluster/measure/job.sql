-- The order job for PostgreSQL, with the promises of Trivet's order service: one order for each business key, repeatable
-- requests, a trace, exact totals for each user, and a stock that never falls below zero. Each call is one round trip.
-- The benchmark cancels and refunds nothing, so the schema has no code for that.

-- The free space in the pages lets updates leave the indexes alone.
CREATE TABLE orders (
    order_id     bigint PRIMARY KEY,
    created_at   timestamptz NOT NULL DEFAULT now(),
    updated_at   timestamptz NOT NULL DEFAULT now(),
    business_key text NOT NULL UNIQUE,
    request_id   text NOT NULL UNIQUE,
    user_id      text NOT NULL,
    status       text NOT NULL DEFAULT 'awaiting_payment',
    amount       numeric(14, 2) NOT NULL,
    items        json NOT NULL,
    trace        jsonb NOT NULL
) WITH (fillfactor = 90);
CREATE INDEX orders_by_user ON orders (user_id, created_at DESC);

CREATE TABLE user_stats (
    user_id  text PRIMARY KEY,
    orders   bigint NOT NULL,
    spent    numeric NOT NULL,
    first_at timestamptz NOT NULL,
    last_at  timestamptz NOT NULL
) WITH (fillfactor = 70);

CREATE TABLE product_stock (product_id text PRIMARY KEY, available bigint NOT NULL CHECK (available >= 0));
INSERT INTO product_stock VALUES ('bench-hot', 0);

CREATE TABLE order_timeouts (order_id bigint PRIMARY KEY, due_at timestamptz NOT NULL, products json NOT NULL);
CREATE INDEX timeouts_by_time ON order_timeouts (due_at);

-- The variables of pgbench are numbers, so this derives the order from its number, as src/bench/job/buyer.rs does.
CREATE FUNCTION place_order(number bigint, user_number bigint, is_checkout boolean) RETURNS orders LANGUAGE plpgsql AS $$
DECLARE
    buyer    text := 'bench-' || user_number;
    request  text := md5('place ' || number);
    price    numeric := 0.01 * (100 + number * 53 % 9900);
    due      numeric := price;
    contents text;
    placed   orders;
BEGIN
    IF is_checkout THEN
        contents := format('[{"product_id":"bench-hot","quantity":1,"price":%s}]', price);
    ELSE
        due := 2 * price;
        contents := format('[{"product_id":"p-%s","quantity":1,"price":%s},{"product_id":"p-%s","quantity":1,"price":%s}]',
                           number * 17 % 10007, price, number * 101 % 10007, price);
    END IF;

    INSERT INTO orders (order_id, business_key, request_id, user_id, amount, items, trace)
    VALUES (number, 'bench-' || number, request, buyer, due, contents::json,
            jsonb_build_array(jsonb_build_object('to', 'awaiting_payment', 'at', now(), 'who', buyer, 'request_id', request)))
    ON CONFLICT (business_key) DO NOTHING
    RETURNING * INTO placed;
    IF NOT FOUND THEN
        -- A repeat gets the existing order, and fails if its content differs.
        SELECT * INTO STRICT placed FROM orders
        WHERE business_key = 'bench-' || number AND user_id = buyer AND amount = due AND items::text = contents;
        RETURN placed;
    END IF;

    INSERT INTO user_stats AS stats VALUES (buyer, 1, due, now(), now())
    ON CONFLICT (user_id) DO UPDATE
    SET orders = stats.orders + 1, spent = stats.spent + due,
        first_at = least(stats.first_at, now()), last_at = greatest(stats.last_at, now());

    IF is_checkout THEN
        INSERT INTO order_timeouts VALUES (number, now() + interval '30 minutes', '{"bench-hot":1}');
        -- The hot row comes last, so that its lock is as short as possible.
        UPDATE product_stock SET available = available - 1 WHERE product_id = 'bench-hot';
    END IF;
    RETURN placed;
END $$;

CREATE FUNCTION pay_order(number bigint) RETURNS orders LANGUAGE plpgsql AS $$
DECLARE
    request text := md5('pay ' || number);
    paid    orders;
BEGIN
    UPDATE orders
    SET status = 'paid', updated_at = now(),
        trace = trace || jsonb_build_object('from', status, 'to', 'paid', 'at', now(), 'who', 'bench', 'request_id', request)
    WHERE order_id = number AND status = 'awaiting_payment'
    RETURNING * INTO paid;
    IF NOT FOUND THEN
        -- Only a repeat of the request that has paid the order succeeds.
        SELECT * INTO STRICT paid FROM orders WHERE order_id = number AND trace -> 1 ->> 'request_id' = request;
    END IF;
    RETURN paid;
END $$;
