// The codecs fall back to the general encoding when a template does not match, which hides most mistakes in templates.
import { values } from "@coterie/state-machine";
import test from "ava";
import { compact } from "../../src/core/encoding/codec.ts";
import { commands, results } from "../../src/core/encoding/put-codec.ts";
import { Template } from "../../src/core/encoding/template.ts";
import { allKeys } from "../../src/core/key-range.ts";

const general = compact();
const sample = (count, name, size) => ({ count, name, inner: { size, isLast: true } });
const template = new Template(["number", "text", "number"], sample);
const numbers = [0, 1, 127, 128, 16_383, 16_384, 2 ** 32, Number.MAX_SAFE_INTEGER];

test("a template writes and reads numbers and texts of every length", (t) => {
  for (const number of numbers)
    for (const text of ["", "a", "x".repeat(127), "x".repeat(128), "x".repeat(20_000)]) {
      const bytes = template.write(number, text, number);
      t.true(Buffer.from(general.encode(sample(number, text, number))).equals(bytes));
      t.deepEqual(template.read(bytes), [number, text, number]);
    }
  t.is(template.write(-1, "a", 1), undefined);
  t.is(template.write(1, "\xe4", 1), undefined);
});

test("a template reads only what it could have written", (t) => {
  const bytes = Buffer.from(template.write(300, "name", 5));
  let read = 0;
  for (let at = 0; at < bytes.length; at++) {
    t.is(template.read(bytes.subarray(0, at)), undefined);
    for (const bit of [1, 128]) {
      const changed = Buffer.from(bytes);
      changed[at] ^= bit;
      const fields = template.read(changed);
      if (fields === undefined) continue;
      read++;
      t.deepEqual(Buffer.from(template.write(...fields)), changed);
    }
  }
  t.is(read, 7, "the bytes of the fields");
  t.is(template.read(Buffer.concat([bytes, Buffer.of(0)])), undefined);
  const at = bytes.indexOf(0xac);
  const endless = Buffer.concat([bytes.subarray(0, at), Buffer.alloc(7, 0xff), bytes.subarray(at)]);
  t.is(template.read(endless), undefined, "a number of nine bytes");
});

test("a transaction that is almost a single put loses none of its parts", (t) => {
  const put = { type: "put", key: "key", value: "value", lease: 0 };
  const remove = { type: "delete", keys: allKeys };
  const condition = { keys: allKeys, target: "version", relation: "=", operand: 0 };
  for (const conditions of [[], [condition]])
    for (const steps of [[], [put], [put, put], [remove], [{ ...put, lease: -3 }], [{ ...put, key: "\xff" }]])
      for (const others of [[], [remove]])
        for (const more of [{}, { after: 0 }, { guard: 0 }, { after: 70, guard: 2 }]) {
          const command = { type: "transaction", if: conditions, do: steps, else: others, ...more };
          const bytes = commands.encode(command);
          t.true(Buffer.from(general.encode(command)).equals(bytes));
          t.is(JSON.stringify(commands.decode(bytes)), JSON.stringify(command));
        }
});

test("a result that is almost that of a single put loses none of its parts", (t) => {
  const previous = { key: "key", value: "value", created: 2, revision: 3, version: 4, lease: 5 };
  const first = { previous: null };
  for (const answers of [[], [first], [first, first], [{ previous }], [{ deleted: 1 }]])
    for (const succeeded of [true, false])
      for (const lease of [0, 9]) {
        const result = { revision: 200, succeeded, answers, lease };
        const bytes = results.encode(result);
        t.true(Buffer.from(values().encode(result)).equals(bytes));
        t.deepEqual(results.decode(bytes), result);
      }
  t.deepEqual(results.decode(results.encode({ refused: "guard" })), { refused: "guard" });
});
