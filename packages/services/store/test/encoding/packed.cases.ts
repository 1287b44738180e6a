import { crc32 } from "node:zlib";
import test from "ava";
import { decodePacked, encodePacked } from "../../src/core/encoding/packed-transaction.ts";
import { commands } from "../../src/core/encoding/put-codec.ts";
import { oneKey } from "../../src/core/key-range.ts";

const put = (key, value) => ({ type: "put", key, value, lease: 0 });
const condition = { keys: oneKey("a\0"), target: "revision", relation: "=", operand: 2 ** 53 - 1 };
const allBytes = String.fromCharCode(...Array(256).keys());
const commit = (...steps) => ({
  type: "transaction",
  if: [condition],
  do: [{ type: "delete", keys: oneKey("b\n") }, { type: "delete", keys: { from: "", to: "\xff" } }, ...steps],
  else: [],
  omitsAnswers: true,
  reserveShare: 0.25,
  version: 6,
});
const puts = (count, value) => Array.from({ length: count }, (_, i) => put(`key/${i}`, value));

test("a packed transaction keeps every byte, and is deflated only if it has many small parts", (t) => {
  for (const [steps, isDeflated] of [
    [[put(allBytes, "")], false],
    [puts(20, allBytes), true],
    [puts(450, allBytes), true],
    [puts(500, allBytes), false],
    [puts(1, "x".repeat(5_000)), false],
  ]) {
    const bytes = commands.encode(commit(...steps));
    t.is(bytes[0], isDeflated ? 0x7e : 0x7d);
    t.deepEqual(commands.decode(Buffer.concat([Buffer.of(1), bytes]).subarray(1)), commit(...steps));
    t.throws(() => commands.decode(bytes.subarray(0, -2)));
  }
});

test("other transactions keep the general encoding", (t) => {
  const { omitsAnswers: _, ...earlier } = commit();
  const otherConditions = [{ relation: "<" }, { target: "version" }, { keys: { from: "a", to: "b" } }];
  for (const command of [
    earlier,
    commit({ ...put("a", "b"), lease: 7 }),
    commit({ type: "delete", keys: { from: "a", to: null } }),
    commit({ type: "get", keys: oneKey("a"), limit: 1 }),
    { ...commit(), else: [put("a", "b")] },
    ...otherConditions.map((other) => ({ ...commit(), if: [{ ...condition, ...other }] })),
  ]) {
    t.is(encodePacked(command), undefined);
    t.deepEqual(commands.decode(commands.encode(command)), command);
  }
});

test("a stored transaction that refers to the whole dictionary stays readable", (t) => {
  const { value } = decodePacked(Buffer.from("fouurtUBB565mUlsLFd29GheGM0LIzQvAAA=", "base64")).do[0];
  t.is(crc32(value), 3979127327);
});
