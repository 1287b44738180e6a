import test from "ava";
import * as fc from "fast-check";
import { HistoryError } from "../../src/errors.ts";
import { formatHistory, parseHistory, readHistory } from "../../src/history/json-lines.ts";
import { createRecorder } from "../../src/history/recorder.ts";
import { smallHistory } from "../support/arbitrary.ts";

test("complete operations and separate events give the same history", async (t) => {
  const events = `
# a client's log
{"process":"a","type":"invoke","time":1,"input":{"op":"put","key":"x","value":1}}
{"process":"b","type":"invoke","time":2,"input":{"op":"get","key":"x"}}
{"process":"a","type":"unknown","time":5}
{"process":"b","type":"ok","time":6,"output":1}
{"process":"a","type":"invoke","time":7,"input":{"op":"get","key":"x"}}
{"process":"b","type":"invoke","time":8,"input":{"op":"get","key":"x"}}
{"process":"b","type":"failed","time":9}
`;
  const history = parseHistory(events);
  t.deepEqual(history, [
    {
      process: "a",
      invokedAt: 1,
      completedAt: 5,
      input: { op: "put", key: "x", value: 1 },
      outcome: "unknown",
    },
    { process: "b", invokedAt: 2, completedAt: 6, input: { op: "get", key: "x" }, output: 1, outcome: "ok" },
    { process: "a", invokedAt: 7, input: { op: "get", key: "x" }, outcome: "unknown" },
    { process: "b", invokedAt: 8, completedAt: 9, input: { op: "get", key: "x" }, outcome: "failed" },
  ]);
  t.deepEqual(parseHistory(formatHistory(history)), history);
  for (const size of [1, 7, 100]) {
    const pieces = events.match(new RegExp(`.{1,${size}}`, "gs")) ?? [];
    t.deepEqual(await readHistory(pieces), history);
  }
  t.deepEqual(parseHistory(`\uFEFF${events.trim().replaceAll("\n", "\r\n")}`), history);
});

test("formatting is reversible", async (t) => {
  const call = fc.record({ input: fc.jsonValue(), output: fc.jsonValue() });
  await fc.assert(
    fc.property(smallHistory(call), (history) => {
      t.deepEqual(parseHistory(formatHistory(history)), JSON.parse(JSON.stringify(history)));
    }),
  );
});

const start = '{"process":1,"type":"invoke","time":1,"input":null}';
const invalid: Readonly<Record<string, readonly [text: string, line: number, reason: RegExp]>> = {
  "a truncated line": [`${start}\n{"process":1,"ty`, 2, /not JSON \(truncated\?\): \{"process":1,"ty/],
  "a line that is no object": ["\n[1]", 2, /must be a JSON object/],
  "no process": ['{"type":"invoke","time":1}', 1, /process must be/],
  "no time": ['{"process":1,"type":"invoke","input":1}', 1, /time must be a number, not undefined/],
  "a time that is text": [
    '{"process":1,"invokedAt":"3","outcome":"unknown"}',
    1,
    /invokedAt must be a number/,
  ],
  "an unknown type": ['{"process":1,"type":"info","time":1}', 1, /type must be .* not "info"/],
  "an unknown outcome": ['{"process":1,"invokedAt":1,"outcome":"fine"}', 1, /outcome must be .* not "fine"/],
  "ok without an end": ['{"process":1,"invokedAt":1,"outcome":"ok"}', 1, /needs completedAt/],
  "an end without a call": [
    `${start}\n\n{"process":2,"type":"ok","time":2}`,
    3,
    /process 2 has no operation to end/,
  ],
  "two calls at once": [`${start}\n${start}`, 2, /starts an operation before its last one has ended/],
  "an end before its call": [`#\n${start}\n{"process":1,"type":"ok","time":0}`, 2, /before it was invoked/],
  "a line too long": [`# ${"x".repeat(200)}`, 1, /at least 202 characters, and 100 are allowed/],
  "too many operations": [
    [1, 2, 3, 4].map((n) => `{"process":${n},"type":"invoke","time":1}`).join("\n"),
    4,
    /more than the allowed 3 operations/,
  ],
};

for (const [what, [text, line, reason]] of Object.entries(invalid)) {
  test(`${what} causes an error with its line and the reason`, (t) => {
    const limits = { lineLengthMax: 100, operationsMax: 3 };
    const error = t.throws(() => parseHistory(text, limits), { instanceOf: HistoryError, message: reason });
    t.is(error?.line, line);
    t.true(error?.message.startsWith(`line ${line}: `));
  });
}

test("a file without line ends is rejected before it fills the memory", async (t) => {
  let pieces = 0;
  const endless = function* (): Generator<string> {
    for (;;) {
      pieces++;
      yield "x".repeat(1000);
    }
  };
  await t.throwsAsync(readHistory(endless(), { lineLengthMax: 10_000 }), { instanceOf: HistoryError });
  t.true(pieces < 20);
});

test("any text is parsed or causes a typed error", async (t) => {
  const piece = fc.constantFrom(
    start,
    '{"process":1,"type":"ok","time":2}',
    "{",
    "null",
    "\n",
    '"',
    "}",
    ",",
    "é",
  );
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 12 }), (pieces) => {
      try {
        t.true(Array.isArray(parseHistory(pieces.join(""))));
      } catch (error) {
        t.true(error instanceof HistoryError);
      }
    }),
    { numRuns: 300 },
  );
});

test("a recorder records operations and unknown outcomes", (t) => {
  const recorder = createRecorder<string, number>();
  const first = recorder.invoke("a", 1, "x");
  const second = recorder.invoke("b", 2, "y");
  second.ok(3, 7);
  recorder.invoke("b", 4, "z").failed(5);
  recorder.invoke("c", 6, "w").unknown(8);
  const history = recorder.history();
  first.ok(9, 1);
  t.deepEqual(history, [
    { process: "a", invokedAt: 1, input: "x", outcome: "unknown" },
    { process: "b", invokedAt: 2, completedAt: 3, input: "y", output: 7, outcome: "ok" },
    { process: "b", invokedAt: 4, completedAt: 5, input: "z", outcome: "failed" },
    { process: "c", invokedAt: 6, completedAt: 8, input: "w", outcome: "unknown" },
  ]);
  t.is(recorder.history()[0]?.outcome, "ok");
  t.throws(() => first.failed(10), { instanceOf: HistoryError, message: /ended twice/ });
});

test("a line of the maximum length needs no line end, and an output that is false, 0 or empty is kept", async (t) => {
  for (const output of [false, 0, ""]) {
    const line = JSON.stringify({
      process: 0,
      invokedAt: 0,
      completedAt: 0,
      input: 0,
      output,
      outcome: "ok",
    });
    for (const text of [line, `${line}\n`])
      t.deepEqual(await readHistory([...text], { lineLengthMax: line.length }), [JSON.parse(line)]);
  }
  t.like(parseHistory('{"process":1,"invokedAt":1,"completedAt":null,"outcome":"unknown"}'), { length: 1 });
});

test("bytes may arrive in one reused buffer, and a file that ends within a character is refused", async (t) => {
  const bytes = Buffer.from(`${start}\n# é`);
  const reused = function* (length: number) {
    const buffer = Buffer.alloc(1);
    for (const byte of bytes.subarray(0, length)) yield buffer.fill(byte);
  };
  t.is((await readHistory(reused(bytes.length))).length, 1);
  await t.throwsAsync(readHistory(reused(bytes.length - 1)), { message: /not valid utf-8/ });
  await t.throwsAsync(readHistory(reused(1)), { message: /not JSON/ });
});
