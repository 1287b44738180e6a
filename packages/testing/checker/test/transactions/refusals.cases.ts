import test from "ava";
import { checkTransactions, HistoryError } from "../../src/index.ts";

for (const model of ["list-append", "register"] as const) {
  const isList = model === "list-append";
  const write = (key, value) => [isList ? "append" : "w", key, value];
  const read = (key, value = null) => ["r", key, isList && value !== null ? [value] : value];
  const abort = ["abort"];
  /** Each transaction begins `gap` after the one before it, and takes 1. */
  const check = (gap, ...outputs) =>
    checkTransactions(
      outputs.map((output, process) => {
        const invokedAt = process * gap;
        const input = output.includes(abort) ? [write("z", process)] : [];
        return { process, invokedAt, completedAt: invokedAt + 1, input, output, outcome: "ok" };
      }),
      { model },
    );
  const kinds = (gap, ...outputs) => [...check(gap, ...outputs).counts.keys()];

  test(`${model}: a refusal must not rest on a stale or torn read`, (t) => {
    t.deepEqual(kinds(2, [write("x", 1)], [read("x"), abort]), ["G-single-realtime"]);
    t.deepEqual(kinds(2, [read("x", 1), abort], [write("x", 1)]), ["G1c-realtime"]);
    t.deepEqual(kinds(0, [write("x", 1), write("y", 1)], [read("x"), read("y", 1), abort]), ["G-single"]);
    t.deepEqual(kinds(0, [write("x", 1)], [read("x"), abort]), []);
  });

  test(`${model}: only a refusal itself sees its writes`, (t) => {
    const refusal = [read("x"), write("x", 1), read("x", 1), abort];
    t.deepEqual(kinds(2, refusal, [read("x")], [read("x"), write("x", 2)], [read("x", 2)]), []);
    t.deepEqual(kinds(2, refusal, [read("x")], [read("x", 1)]), ["G1a"]);
  });

  test(`${model}: a refusal may end before its writes, but has no steps after its end`, (t) => {
    t.like(check(0, [read("x"), abort]).judged, { answers: 1, gaps: undefined });
    t.throws(() => check(0, [abort, read("x")]), { instanceOf: HistoryError });
  });
}
