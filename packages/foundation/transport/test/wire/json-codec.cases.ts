import test from "ava";
import { jsonCodec, UnencodableMessageError } from "../../src/index.ts";

test("a value that JSON cannot represent is refused, and nothing is written", (t) => {
  const codec = jsonCodec();
  const circle: { self?: unknown } = {};
  circle.self = circle;
  const writer = codec.encode({ a: 1 });
  for (const message of [undefined, () => 1, Symbol("s"), circle, 1n])
    t.throws(() => codec.encode(message, writer), {
      instanceOf: UnencodableMessageError,
      code: "ERR_UNENCODABLE_MESSAGE",
    });
  t.deepEqual(codec.decode(writer.finish()), { a: 1 });
  t.is(codec.decode(codec.encode(null).finish()), null);
});

test("a value arrives unchanged, or is refused with its path", (t) => {
  const codec = jsonCodec();
  class Point {
    x = 1;
  }
  for (const value of [
    ...[Number.NaN, 1 / 0, [undefined], Array(1), () => 1, Promise.resolve(), new Error("x")],
    ...[new Date(0), new Map(), new Set(), /x/, Buffer.of(1), Uint8Array.of(1), new Point()],
    ...[{ toJSON: () => 1 }, { [Symbol.iterator]: 1 }, Object.assign([1], { total: 1 })],
  ])
    t.throws(() => codec.encode({ items: [value] }), {
      instanceOf: UnencodableMessageError,
      message: / at items\.0/,
    });
  const plain = { list: [null, "\ud800", false, 1e300], row: { a: 1 } };
  const sent = { ...plain, row: Object.assign(Object.create(null), plain.row), missing: undefined };
  t.deepEqual(codec.decode(codec.encode(sent).finish()), plain);
});

test("a plain object with a hidden toJSON is sent in that form, whatever its fields hold", (t) => {
  const codec = jsonCodec();
  const operation = Object.defineProperty({ bytes: Buffer.of(1) }, "toJSON", { value: () => "packed" });
  t.deepEqual(codec.decode(codec.encode({ operation }).finish()), { operation: "packed" });
});
