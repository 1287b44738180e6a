import { isDeepStrictEqual } from "node:util";
import { runInNewContext } from "node:vm";
import { anyCharacter } from "@coterie/test-support/situations";
import test from "ava";
import * as fc from "fast-check";
import { json, NotKeptError, ValueFormatError, values } from "../src/index.ts";

const codec = values<unknown>();
const kept = (value: unknown): unknown => codec.decode(codec.encode(value));

const { value: anything } = fc.letrec((tie) => ({
  value: fc.oneof(
    { depthSize: "small", withCrossShrink: true },
    fc.constantFrom<unknown>(
      undefined,
      null,
      true,
      false,
      -0,
      Number.NaN,
      Number.POSITIVE_INFINITY,
      "\ud800",
      "",
    ),
    fc.double(),
    fc.integer(),
    fc.maxSafeInteger(),
    fc.bigInt(),
    fc.string({ unit: anyCharacter }),
    // Lengths from 128 on take two bytes.
    fc.integer({ min: 0, max: 300 }).map((length) => "x".repeat(length)),
    fc.integer({ min: 0, max: 150 }).map((length) => "é".repeat(length)),
    fc.date({ noInvalidDate: false }),
    fc.uint8Array(),
    fc.uint8Array().map((bytes) => Buffer.from(bytes)),
    fc.array(tie("value")),
    fc.sparseArray(tie("value"), { maxLength: 5 }),
    fc.dictionary(fc.string(), tie("value")),
    fc.array(fc.tuple(tie("value"), tie("value"))).map((entries) => new Map(entries)),
    fc.array(tie("value")).map((members) => new Set(members)),
  ),
}));

test("plain values are decoded as they were", async (t) => {
  await fc.assert(
    fc.property(anything, (value) => isDeepStrictEqual(kept(value), value)),
    { numRuns: 2_000 },
  );
  t.pass();
});

test("equal values have equal bytes on every member", (t) => {
  const value = { a: [1, new Map([["k", 2n]])], b: "ä" };
  t.deepEqual(codec.encode(value), codec.encode(kept(value)));
});

test("an object that occurs twice is one object after decoding, and may contain itself", (t) => {
  const shared = { n: 1 };
  const one = kept({ a: shared, b: new Set([shared]) }) as { a: object; b: Set<object> };
  t.true(one.b.has(one.a));
  const ring: { self?: unknown } = {};
  ring.self = ring;
  const read = kept(ring) as { self: unknown };
  t.is(read.self, read);
});

test("long strings and byte arrays are decoded as they were", (t) => {
  const value = { text: "é".repeat(500_000), bytes: new Uint8Array(1_000_000).map((_, i) => i % 251) };
  t.true(isDeepStrictEqual(kept(value), value));
});

test("rare values are decoded as they were", (t) => {
  const text = `\ufeff${"a text with a byte order mark".repeat(2)}`;
  for (const value of [
    text,
    JSON.parse('{"__proto__": {"a": 1}, "b": 2}'),
    Object.create(null),
    -(2 ** 53),
    2 ** 53 - 1,
  ])
    t.true(isDeepStrictEqual(kept(value), value));
});

test("decoded bytes do not change when the buffer that they were read from is reused", (t) => {
  const value = { bytes: Uint8Array.of(1, 2), buffer: Buffer.from([3]), text: "four" };
  const encoded = codec.encode(value);
  const decoded = codec.decode(encoded);
  encoded.fill(0xff);
  t.deepEqual(decoded, value);
});

test("where there is no Buffer, it is decoded as a Uint8Array of its own", (t) => {
  const encoded = codec.encode(Buffer.from([1, 2]));
  const { Buffer: original } = globalThis;
  Reflect.deleteProperty(globalThis, "Buffer");
  try {
    const decoded = codec.decode(encoded);
    encoded.fill(0xff);
    t.is(Object.getPrototypeOf(decoded), Uint8Array.prototype);
    t.deepEqual([...(decoded as Uint8Array)], [1, 2]);
  } finally {
    globalThis.Buffer = original;
  }
});

test("a value that cannot be stored is refused, with the path to it", (t) => {
  class Account {}
  const refused = (value: unknown): string =>
    t.throws(() => codec.encode(value), { instanceOf: NotKeptError })!.path;
  t.is(
    refused(() => 1),
    "",
  );
  t.is(refused({ users: [{}, { check: () => true }] }), ".users[1].check");
  t.is(refused({ "two words": new Map([["k", new Account()]]) }), '["two words"].get("k")');
  t.is(refused([new Set([1, new WeakMap()])]), "[0].values[1]");
  t.is(refused(new Map([[undefined, new Account()]])), ".get(undefined)");
  t.is(refused({ price: new Float64Array(1) }), ".price");
  t.is(refused({ found: /a/.exec("a") }), ".found");
  t.is(refused({ [Symbol("s")]: 1 }), "");
  t.throws(() => codec.encode({ a: new Account() }), {
    message: /a Account, which cannot be stored\. Use plain/,
  });
});

test("values that json() has written can be read", (t) => {
  for (const value of [{ add: 1 }, [1, "two"], "text", 7, -7, true, null])
    t.deepEqual(codec.decode(json().encode(value)), value);
});

test("bytes that are no encoded value are refused", (t) => {
  const whole = codec.encode({ a: [1, "two"], m: new Map([[1, new Date(5)]]) });
  for (let length = 0; length < whole.length; length++)
    t.throws(() => codec.decode(whole.subarray(0, length)), { instanceOf: ValueFormatError });
  t.throws(() => codec.decode(Uint8Array.of(0x1f)), { instanceOf: ValueFormatError });
  t.throws(() => codec.decode(Uint8Array.of(0x10, 0xff, 0xff, 0xff, 0x7f)), { instanceOf: ValueFormatError });
  t.throws(() => codec.decode(Uint8Array.of(1, 1)), { instanceOf: ValueFormatError });
  t.throws(() => codec.decode(Uint8Array.of(0x22, 0xff, 0x22)), { instanceOf: ValueFormatError });
});

test("encoded values do not share memory, even if a getter encodes another value", (t) => {
  const earlier = codec.encode("earlier");
  const outer = {
    first: "text",
    get second() {
      return kept({ other: "a longer text than the first" });
    },
  };
  t.deepEqual(kept(outer), { ...outer });
  t.is(codec.decode(earlier), "earlier");
});

test("bytes that are decoded from a Buffer are a copy, and not a Buffer", (t) => {
  const input = Buffer.from(codec.encode(new Uint8Array([1, 2])));
  const decoded = codec.decode(input);
  input.fill(0);
  t.true(isDeepStrictEqual(decoded, new Uint8Array([1, 2])));
});

test("thousands of similar keys are told apart", (t) => {
  const keys = Array.from({ length: 3_000 }, (_, i) => [`k${i}`, `é${i}`, `Ã©${i}`]).flat();
  const object = Object.fromEntries(keys.map((key, i) => [key, i]));
  for (const round of [1, 2]) t.true(Object.keys(kept(object)).join() === keys.join(), `round ${round}`);
});

test("values of another realm are kept, and a hidden symbol is no reason to refuse an object", (t) => {
  const foreign = runInNewContext("({ a: new Map([[new Date(0), new Set([Uint8Array.of(1)])]]) })");
  Object.defineProperty(foreign, Symbol("hidden"), { value: 1 });
  t.deepEqual(kept(foreign), { a: new Map([[new Date(0), new Set([Uint8Array.of(1)])]]) });
});

test("a reference to an object that was not decoded, and a number that does not end, are refused", (t) => {
  for (const bytes of [Uint8Array.of(0x10, 1, 0x15, 1), Uint8Array.of(0x04, ...Array(8).fill(0x80), 1)])
    t.throws(() => codec.decode(bytes), { name: "ValueFormatError" });
});
