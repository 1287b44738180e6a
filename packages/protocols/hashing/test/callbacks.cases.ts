import test from "ava";
import { HashRing, InvalidOptionError, murmur3 } from "../src/index.ts";

const keys = { bytes: Uint8Array.of(1), string: "key", integer: 1 };
const hashWith = (method, callback) =>
  new HashRing(["a"], { hash: { ...murmur3, [method]: callback } }).hash(keys[method]);

test("a hash that would give all keys to one node is refused", (t) => {
  const results = [Promise.resolve(1), Buffer.from("abcd"), "9f3a", true, 1n];
  for (const method of Object.keys(keys))
    for (const callback of [async () => 1, ...results.map((result) => () => result)])
      t.throws(() => hashWith(method, callback), {
        instanceOf: InvalidOptionError,
        message: new RegExp(`^hash.${method} must`),
      });
});

test("a hash that converts to 32 bits keeps its value", (t) => {
  for (const result of [0, -7, 2 ** 40 + 7, 7.5, "7", Uint32Array.of(7)])
    t.is(
      hashWith("bytes", () => result),
      result >>> 0,
    );
});

test("a hash that fails only for some keys refuses those", (t) => {
  const polynomial = (text) => [...text].reduce((sum, one) => sum * 31 + one.charCodeAt(0), 0) % 4294967291;
  for (const result of [polynomial("x".repeat(300)), undefined, null, 0.5, 2 ** 90]) {
    const string = (text) => (text === "odd" ? result : polynomial(text));
    const ring = new HashRing(["a"], { hash: { ...murmur3, string } });
    t.is(ring.hash("abc"), 96354);
    t.throws(() => ring.owner("odd"), { name: "InvalidOptionError", message: /^hash.string has returned/ });
  }
});

test("a node in place of its id gets advice", (t) => {
  t.throws(() => new HashRing(["a"]).remove({ id: "a" }), { message: /node\.id/ });
});
