import { BinaryReader, BinaryWriter } from "@bufbuild/protobuf/wire";
import { anyCharacter } from "@coterie/test-support/situations";
import test from "ava";
import * as fc from "fast-check";
import { withLentFields } from "../../src/wire/restore-lent.ts";
import { FastWriter } from "../../src/wire/writer.ts";

/** One call of a writer. A fork contains the calls inside it. */
type Step = { name: Scalar; value: unknown } | { name: "fork"; inside: Step[] };
type Scalar = Exclude<keyof BinaryWriter, "finish" | "fork" | "join" | "tag">;

const uint32 = fc.oneof(fc.nat(300), fc.integer({ min: 0, max: 0xffff_ffff }));
const int32 = fc.oneof(fc.integer({ min: -300, max: 300 }), fc.integer());
const text = fc.oneof(
  fc.string({ maxLength: 60 }),
  fc.string({ unit: anyCharacter, maxLength: 200 }),
  fc.string({ unit: fc.constantFrom("é", "€", "𝄞", "\ud800", "\udc00", "a"), maxLength: 150 }),
  fc.constantFrom("x".repeat(127), "x".repeat(128), "é".repeat(64), "é".repeat(63), "€".repeat(6000)),
);
const unsigned64 = fc.oneof(
  fc.nat(300),
  fc.maxSafeNat(),
  fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }),
  fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }).map(String),
);
const signed64 = fc.oneof(
  fc.integer(),
  fc.maxSafeInteger(),
  fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
  fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }).map(String),
);

const values: Record<Scalar, fc.Arbitrary<unknown>> = {
  raw: fc.uint8Array({ maxLength: 300 }),
  bytes: fc.uint8Array({ maxLength: 300 }),
  uint32,
  int32,
  sint32: int32,
  fixed32: uint32,
  sfixed32: int32,
  bool: fc.boolean(),
  string: text,
  float: fc.oneof(fc.float(), fc.constant(-0)),
  double: fc.double(),
  uint64: unsigned64,
  fixed64: unsigned64,
  int64: signed64,
  sint64: signed64,
  sfixed64: signed64,
};

const { steps } = fc.letrec<{ steps: Step[] }>((tie) => ({
  steps: fc.array(
    fc.oneof(
      { maxDepth: 4, withCrossShrink: true },
      fc.oneof(
        ...Object.entries(values).map(([name, value]) =>
          value.map((v): Step => ({ name: name as Scalar, value: v })),
        ),
      ),
      tie("steps").map((inside): Step => ({ name: "fork", inside: inside as Step[] })),
    ),
    { maxLength: 12 },
  ),
}));

function write(writer: BinaryWriter, list: readonly Step[]): BinaryWriter {
  for (const step of list) {
    if (step.name === "fork") write(writer.fork(), step.inside).join();
    else (writer[step.name] as (value: unknown) => void).call(writer, step.value);
  }
  return writer;
}

function same(one: Uint8Array, other: Uint8Array): boolean {
  return Buffer.compare(one, other) === 0;
}

test("writes the same bytes as the original writer", async (t) => {
  await fc.assert(
    fc.property(steps, (list) =>
      t.true(same(write(new FastWriter(1), list).finish(), write(new BinaryWriter(), list).finish())),
    ),
    { numRuns: 40 },
  );
});

test("each call finds room, wherever the buffer ends", (t) => {
  const calls = [
    (writer) => writer.tag(2 ** 29 - 1, 2),
    (writer) => writer.uint32(2 ** 32 - 1).bool(true),
    (writer) => writer.int32(-1),
    (writer) => writer.uint64(2n ** 64n - 1n),
    (writer) => writer.sint64(-(2n ** 63n)),
    (writer) => writer.fixed64(2 ** 53 - 1),
    (writer) => writer.float(1.1).double(1.1),
    (writer) => writer.string("€".repeat(43)),
    (writer) => writer.string("a".repeat(48)),
    (writer) => writer.raw(new Uint8Array(24).fill(1)).bool(true),
    (writer) => writer.fork().fork().raw(new Uint8Array(128).fill(1)).join().join(),
  ];
  for (const call of calls) {
    const expected = call(new BinaryWriter()).finish();
    const wrong = [];
    for (let room = 0; room <= expected.length + 6; room++) {
      const writer = new FastWriter(room + 1);
      writer.bool(true).cut();
      if (!same(call(writer).cut(), expected)) wrong.push(room);
    }
    t.deepEqual(wrong, [], String(call));
  }
});

test("a nested message or a text is preceded by its length, at each change of that length's width", (t) => {
  for (const length of [0x80, 0x4000, 0x20_0000].flatMap((edge) => [edge - 1, edge])) {
    const text = `${"é".repeat(20)}${"a".repeat(length - 40)}`;
    const content = Buffer.from(text);
    const expected = new BinaryWriter().bytes(content).bool(true).finish();
    t.true(same(new FastWriter().fork().raw(content).join().bool(true).finish(), expected), `${length}`);
    t.true(same(new FastWriter().string(text).bool(true).finish(), expected), `${length}`);
  }
});

test("lent fields return to their places among other fields, at any depth", (t) => {
  const write = (writer) => {
    writer
      .uint32(8)
      .uint64(2 ** 40)
      .uint32(18)
      .fork();
    writer.uint32(13).fixed32(7).uint32(18).string("x".repeat(130));
    writer.uint32(26).fork().uint32(10).bytes(new Uint8Array(300).fill(1)).join();
    writer.uint32(34).bytes(new Uint8Array(200).fill(2)).uint32(41).double(0.1).join();
    return writer.uint32(26).string("end");
  };
  const writer = new FastWriter();
  writer.lendFrom(200);
  const lent = new Map(write(writer).lent.map(({ at, bytes }) => [at, bytes]));
  t.is(writer.lentBytes, 500);
  const frame = writer.cut();
  t.true(same(withLentFields(frame, 0, frame.length, lent), write(new BinaryWriter()).finish()));
  lent.set([...lent.keys()][0], new Uint8Array(299));
  t.throws(() => withLentFields(frame, 0, frame.length, lent), { instanceOf: RangeError });
});

test("rejects the same values as the original writer", async (t) => {
  const odd = fc.oneof(
    fc.double(),
    fc.constantFrom(
      -1,
      2 ** 32,
      2 ** 31,
      -(2 ** 31) - 1,
      0.5,
      Number.NaN,
      Infinity,
      2 ** 64,
      -(2 ** 63) - 1e4,
      3.5e38,
    ),
  );
  const name = fc.constantFrom<Scalar>(
    ...(Object.keys(values) as Scalar[]).filter((n) => !["raw", "bytes", "string", "bool"].includes(n)),
  );
  const outcome = (writer: BinaryWriter, step: Step): string => {
    try {
      return Buffer.from(write(writer, [step]).finish()).toString("hex");
    } catch {
      return "refused";
    }
  };
  await fc.assert(
    fc.property(name, odd, (n, value) => {
      const step: Step = { name: n, value };
      t.is(outcome(new FastWriter(), step), outcome(new BinaryWriter(), step));
    }),
    { numRuns: 300 },
  );
});

test("finished frames do not change when more is written after them [slow]", async (t) => {
  await fc.assert(
    fc.property(fc.array(steps, { maxLength: 10 }), (frames) => {
      const writer = new FastWriter(16);
      const cut = frames.map((list) => (write(writer, list) as FastWriter).cut());
      t.true(frames.every((list, i) => same(cut[i]!, write(new BinaryWriter(), list).finish())));
    }),
    { numRuns: 6 },
  );
});

test("rewind removes half a message, and reserved numbers can be filled in", (t) => {
  const writer = new FastWriter(1);
  writer.uint32(7);
  const position = writer.reserve32();
  const before = writer.length;
  writer.fork().string("half of it, and long enough to grow the buffer more than once".repeat(50));
  writer.rewind(before);
  t.throws(() => writer.join(), { message: /fork stack empty/ });
  writer.string("whole");
  writer.patch32(position, 0xfedc_ba98);
  const reader = new BinaryReader(writer.cut());
  t.is(reader.uint32(), 7);
  t.is(reader.fixed32(), 0xfedc_ba98);
  t.is(reader.string(), "whole");
});

test("a 64-bit integer outside its range is refused", (t) => {
  for (const value of [-1, 2n ** 64n])
    t.throws(() => new FastWriter().uint64(value), { message: /invalid uint64/ });
  for (const value of [2n ** 63n, -(2n ** 63n) - 1n])
    t.throws(() => new FastWriter().int64(value), { message: /invalid int64/ });
});
