// Input arrives exactly or is refused.

import { seededRandom, TimeoutError } from "@coterie/host";
import { divertWarnings, parseExactJson } from "@coterie/options";
import test from "ava";
import { parseChanges, problemOf } from "../../src/server-shell/http-api/index.ts";

function warningsOf(act) {
  const warnings = [];
  const end = divertWarnings((text) => warnings.push(text));
  try {
    act();
  } finally {
    end();
  }
  return warnings;
}

test("JSON: a fraction may be rounded, but an integer keeps its digits or is refused", (t) => {
  for (const text of "9007199254740991 -0 0e999 1.50000000000000000000 1E+22 0.10000000000000001 4.9E-324 1.0000076293945312 33.3333333333333333 -0.1234567890123456789 3.33333333333333333e-7 0.99999999999999999999 99999999999999.99".split(
    " ",
  ))
    t.is(parseExactJson(text), Number(text));
  for (const text of "9007199254740993 -9007199254740993.0 9.007199254740993e15 1152921504606846976 1e400 1e-400 9007199254740993.5".split(
    " ",
  )) {
    t.throws(() => parseExactJson(`{"a\\\\":[${text}]}`), { message: /Send it as a string/ }, text);
    t.is(parseExactJson(`"\\"${text}"`), `"${text}`);
  }
  const random = seededRandom(1);
  const floats = new Float64Array(Uint32Array.from({ length: 4_000 }, () => random.uint32()).buffer);
  for (const float of floats.filter(Number.isFinite))
    t.deepEqual(parseExactJson(`[${float},${float.toExponential(16)}]`), [float, float]);
});

test("JSON: only a key that one object has twice is refused", (t) => {
  t.notThrows(() => parseExactJson('{"a":{"a":"a","b":"}:"},"b":[{"a":1},{"a":1}]}'));
  for (const text of ['{"a":{},"a" :2}', '[{"a":1,"\\u0061":2}]'])
    t.throws(() => parseExactJson(text), { message: /twice/ });
  for (const text of ['{"if":{"a":1},"if":{}}', '{"put":{"a":"\\ud800"}}'])
    t.throws(() => parseChanges(Buffer.from(text)), { code: "MALFORMED_TRANSACTION" });
});

test("an unexpected error is logged, and is no outage", (t) => {
  const warnings = warningsOf(() => {
    t.like(problemOf(new TypeError("a bug"), true), { status: 500, details: { mayHaveHappened: true } });
    for (const error of [new TimeoutError("late"), { code: "RAFT_NOT_LEADER" }, AbortSignal.abort().reason])
      t.is(problemOf(error, true).status, 503);
  });
  t.is(warnings.length, 1);
});
