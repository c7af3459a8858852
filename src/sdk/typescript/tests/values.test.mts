// Documents that are read, changed and written back, and exact numbers.

import { deepEqual, equal, ok, throws } from "node:assert/strict";
import { test } from "node:test";

import { Decimal } from "trivet";

import { db, newTable, range, seeded } from "./support.mjs";

interface Cart {
  count: number;
  total: number;
  items: { price: number }[];
  rates: number[];
}

const carts = await newTable<Cart>();
const CART = '{"count":1,"total":19.90,"items":[{"price":1.10},{"price":2.00}],"rates":[0.10,0.1234567890123456789]}';
const textOf = async (key: string) => (await carts.get(key))?.text;

test("a change of json is written back, and moved numbers keep their digits", async () => {
  await carts.put("a", CART);
  const row = await carts.get("a");
  ok(row);
  row.json.count++;
  row.json.items.shift();
  row.json.rates.reverse();
  await carts.put("copy", row.json);
  equal(
    await textOf("copy"),
    '{"count":2,"total":19.90,"items":[{"price":2.00}],"rates":[0.1234567890123456789,0.10]}',
  );
  deepEqual((await carts.get("a"))?.json, JSON.parse(CART));
});

test("a copy keeps its digits with ifVersion and in a transaction", async () => {
  await carts.put("b", CART);
  const row = await carts.get("b");
  ok(row?.json);
  await carts.put("other", CART);
  for (const other of await carts.getMany(range(300).map(() => "other"))) ok(other?.json);
  await carts.put("b", { ...row.json, count: 2 }, { ifVersion: row.version });
  await db.transact(async (tx) => {
    const table = tx.table<Cart>(carts.name);
    const read = await table.get("b");
    if (read) table.put("b", { ...structuredClone(read.json), count: read.json.count + 1 });
  });
  equal(await textOf("b"), CART.replace('"count":1', '"count":3'));
});

test("random numbers keep their digits", async () => {
  const random = seeded(7);
  const pick = (...choices: string[]) => choices[random(choices.length)] ?? "";
  const digits = () =>
    range(1 + random(random(20) + 1))
      .map(() => pick("0", "0", "1", "9"))
      .join("");
  const table = db.table(carts.name);
  const roundTrip = async (index: number) => {
    const number =
      pick("", "-") +
      pick("0", `1${digits()}`) +
      pick("", `.${digits()}`, ".0000001") +
      pick("", "", "", "e2", "E-400");
    const text = pick(`[${number}]`, `{"":{"__proto__":${number}},"s":"1.0,"}`);
    const key = `random-${index}`;
    await table.put(key, text);
    const row = await table.get(key);
    for (const document of [row?.json, row?.exactJson]) {
      await table.put(key, document);
      equal(await textOf(key), text);
    }
  };
  await Promise.all(range(500).map(roundTrip));
});

test("an exact update computes with decimals", async () => {
  await carts.put("c", CART);
  const row = await carts.update("c", (cart) => ({ ...cart, total: new Decimal(cart.total).plus(0.2) }), {
    exact: true,
  });
  equal(row.text, CART.replace("19.90", "20.10"));
  await carts.patch("c", { add: { total: new Decimal("0.05") } }, { ifFields: [["total", "=", row.exactJson?.total]] });
  deepEqual((await carts.get("c"))?.exactJson?.total, new Decimal("20.15"));
});

test("clones of rows and of decimals work as the originals do", async () => {
  await carts.put("e", CART);
  for (const result of [await carts.get("e"), await carts.getOrLoad("loaded", () => CART, { ttlMs: 1000 })]) {
    ok(result);
    const clone = Object.assign(Object.create(Reflect.getPrototypeOf(result)) as object, result);
    for (const copy of [clone, new Proxy(result, {})]) {
      ok(copy.json && copy.exactJson);
      copy.json.count++;
      deepEqual([copy.json.count, result.json?.count], [2, 1]);
      await carts.put("e", structuredClone(copy.exactJson));
      equal(await textOf("e"), CART);
    }
  }
});

test("dates and instances of classes are values", async () => {
  class Line {
    at = new Date(0);
    id = 1n;
    price = new Decimal("9.90");
  }
  await db.table(carts.name).put("d", new Line());
  equal(await textOf("d"), '{"at":"1970-01-01T00:00:00.000Z","id":1,"price":9.90}');
});

test("decimals compute as whole hundredths do", () => {
  const random = seeded(11);
  const money = (hundredths: number) => (hundredths / 100).toFixed(2);
  for (const [left = 0, right = 0] of range(2000).map(() => [random(2001) - 1000, random(2001) - 1000])) {
    const decimal = new Decimal(money(left));
    equal(decimal.plus(right / 100).digits, money(left + right));
    equal(decimal.minus(`${right}e-2`).digits, money(left - right));
    equal(decimal.compare(money(right)), Math.sign(left - right));
    const product = Math.sign(left * right) * Math.round(Math.abs(left * right) / 100);
    equal(decimal.times(money(right)).round(2).digits, money(product));
  }

  equal(JSON.stringify(new Decimal("1e2").round(1)), '"100.0"');
  for (const wrong of ["", "1,5", "01", "1}", NaN, Infinity]) throws(() => new Decimal(wrong), RangeError);
  throws(() => new Decimal("1e999999999").plus(1), RangeError);
  // eslint-disable-next-line @typescript-eslint/restrict-comparison-operands -- the test expects this mistake to throw
  throws(() => new Decimal(9) < new Decimal(10), TypeError);
});

test("a changed json as its own condition means the value that was read", async () => {
  await carts.put("own", CART);
  const row = await carts.get("own");
  ok(row);
  const changed = row.json;
  changed.count++;

  await carts.put("own", changed, { ifValue: row.json });
  equal(await carts.put("own", changed, { ifValue: row.json }).catch(() => "refused"), "refused");
  await carts.put("own", CART, { ifValue: changed });
});
