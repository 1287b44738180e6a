import test from "ava";
import { transactionId } from "../../../src/core/transaction-id.ts";
import { keyValues } from "../../../src/index.ts";

const id = (serial: number): string => transactionId({ node: "a", log: "log", startedAt: 1_000, serial });
const put = (value: unknown, key = "x") => ({ op: "put", key, value });
const get = { op: "get", key: "x" };

test("an older transaction takes a lock from a younger one, unless that is prepared", async (t) => {
  const store = keyValues({ name: "store" });
  await store.perform(id(2), put("younger"));
  await store.perform(id(1), put("older"));
  await t.throwsAsync(store.perform(id(2), get), { code: "COMMIT_CONFLICT" });
  await t.throwsAsync(store.prepare(id(2), []), { code: "COMMIT_CONFLICT" });
  await store.prepare(id(1), []);
  const waiting = store.perform(id(0), get);
  await store.commit(id(1));
  t.is(await waiting, "older");
});

test("invalid operations and oversized transactions are rejected", async (t) => {
  const store = keyValues({ name: "store", transactionBytesMax: 20 });
  for (const wrong of [
    undefined,
    null,
    { op: "drop", key: "x" },
    { op: "get" },
    put(undefined),
    put(() => {}),
  ])
    await t.throwsAsync(store.perform(id(1), wrong), { code: "COTERIE_OPTION" });
  await store.perform(id(2), put("0123456789"));
  await t.throwsAsync(store.perform(id(2), put("0123456789", "y")), { message: /transactionBytesMax/ });
  t.throws(() => keyValues({ name: "no name" }), { code: "COTERIE_OPTION" });
});

test("with deadlock detection, only the youngest transaction of a deadlock is aborted", async (t) => {
  const store = keyValues({ name: "store", deadlocks: "detect" });
  const at = (serial: number, key: string) => store.perform(id(serial), put(serial, key));
  await at(3, "a");
  await at(1, "b");
  await at(2, "c");
  const waits = [at(1, "a"), at(3, "c")];
  // This closes the cycle: 2 waits for 1, which waits for 3, which waits for 2.
  const last = at(2, "b");
  await t.throwsAsync(waits[1]!, { code: "COMMIT_CONFLICT" });
  await waits[0];
  await store.prepare(id(1), []);
  await store.commit(id(1));
  await last;
  await store.commitAlone!(id(2));
  t.deepEqual(
    ["a", "b", "c"].map((key) => store.peek(key)),
    [1, 2, 2],
  );
});

test("a read sees its transaction's earlier write, even if that still waits for its lock", async (t) => {
  for (const deadlocks of ["wound-wait", "detect"] as const) {
    const store = keyValues({ name: "store", deadlocks });
    await store.perform(id(1), get);
    const pending = [get, put("new"), get].map((operation) => store.perform(id(2), operation));
    t.is(await pending[0], undefined, "a read before the write does not wait");
    await store.abort(id(1));
    t.is(await pending[2], "new");
  }
});
