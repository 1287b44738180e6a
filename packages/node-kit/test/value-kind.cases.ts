import { runInNewContext } from "node:vm";
import test from "ava";
import { errorText, isBytes, isDate, isError } from "../src/index.ts";

test("bytes, dates and errors of another realm are recognized", (t) => {
  const values: unknown[] = [
    ...runInNewContext("[Uint8Array.of(1), new Date(0), new TypeError('no'), Int8Array.of(1), {}, null]"),
  ];
  const accepted = [isBytes, isDate, isError].map((is) => values.filter(is));
  t.deepEqual(accepted, [[values[0]], [values[1]], [values[2]]]);
  t.is(errorText(values[2]), "no");
  t.regex(errorText(values[2], "stack"), /\n +at /);
});
