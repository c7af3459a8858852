-- The paid orders of past_orders.py, for the schema of job.sql. A user has ordered at different times, so the orders of
-- one user lie in different pages, and so do those of users with adjacent numbers.
INSERT INTO orders
SELECT number, at, at, 'bench-' || number, md5('place ' || number), buyer, 'paid', 2 * price,
       format('[{"product_id":"p-%s","quantity":1,"price":%s},{"product_id":"p-%s","quantity":1,"price":%s}]',
              number * 17 % 10007, price, number * 101 % 10007, price)::json,
       jsonb_build_array(
           jsonb_build_object('to', 'awaiting_payment', 'at', at, 'who', buyer, 'request_id', md5('place ' || number)),
           jsonb_build_object('from', 'awaiting_payment', 'to', 'paid', 'at', at, 'who', 'bench', 'request_id', md5('pay ' || number)))
FROM generate_series(0::bigint, :orders - 1) AS number,
     LATERAL (SELECT to_timestamp(1700000000 + number * 1.009) AS at,
                     'bench-' || number * 7919 % :users AS buyer,
                     0.01 * (100 + number * 53 % 9900) AS price) AS derived;

INSERT INTO user_stats SELECT user_id, count(*), sum(amount), min(created_at), max(created_at) FROM orders GROUP BY user_id;
VACUUM ANALYZE orders, user_stats;
CHECKPOINT;
