import { runInNewContext } from "node:vm";
import test from "ava";
import { errorText, isBytes, isDate, isError, kindOfValue } from "../../src/index.ts";

test("bytes, dates and errors of another realm are recognized", (t) => {
  const values: unknown[] = [
    ...runInNewContext("[Uint8Array.of(1), new Date(0), new TypeError('no'), Int8Array.of(1), {}, null]"),
  ];
  const accepted = [isBytes, isDate, isError].map((is) => values.filter(is));
  t.deepEqual(accepted, [[values[0]], [values[1]], [values[2]]]);
  t.is(errorText(values[2]), "no");
  t.regex(errorText(values[2], "stack"), /\n +at /);
});

test("storable objects have their kind in any realm, and subclasses and namesakes have none", (t) => {
  const kindsOf = (code: string) => Array.from(runInNewContext(`[${code}]`), kindOfValue).join();
  t.is(
    kindsOf("[], {}, Object.create(null), new Date(), new Map(), new Set(), Uint8Array.of()"),
    "array,object,object,Date,Map,Set,Uint8Array",
  );
  t.is(
    kindsOf("new (class extends Map {})(), new (class Set {})(), Int8Array.of(), /a/, new (class {})()"),
    ",,,,",
  );
  t.deepEqual([Buffer.of(), new Date()].map(kindOfValue), ["Buffer", "Date"]);
  t.deepEqual(
    [isError(AbortSignal.abort().reason), isBytes(new DataView(new ArrayBuffer(1)))],
    [true, false],
  );
});
