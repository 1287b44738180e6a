import { World } from "@coterie/simulation";
import test from "ava";
import { transactionId } from "../../../src/core/transaction-id.ts";
import { createCoordinator, keyValues, openKeyValues } from "../../../src/index.ts";
import { VirtualTime } from "../../support/virtual-time.ts";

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

test("each waiter names one blocker, and the holder of a hot key can use it again", async (t) => {
  for (const deadlocks of ["wound-wait", "detect"] as const) {
    const store = keyValues({ name: "store", deadlocks });
    const ids = Array.from({ length: 20 }, (_, i) => id(i));
    const writes = ids.map((one) => store.perform(one, put(one)));
    t.is(ids.flatMap((one) => store.blockersOf(one)).length, 19);
    for (const [i, one] of ids.entries()) {
      await writes[i];
      t.is(await store.perform(one, get), one);
      await store.commitAlone!(one);
    }
  }
});

test("a reader that waits for its turn names the writer, but not another reader", async (t) => {
  const store = keyValues({ name: "store" });
  await store.recover({ id: "a", clock: new VirtualTime() });
  await store.perform(id(1), get);
  const read = store.perform(id(2), get);
  t.deepEqual(store.blockersOf(id(2)), []);
  await store.perform(id(1), put(1));
  t.deepEqual(store.blockersOf(id(2)), [id(1)]);
  await store.commitAlone!(id(1));
  t.deepEqual([await read, store.blockersOf(id(2))], [1, []]);
});

test("a value that JSON would change is refused", async (t) => {
  const store = keyValues({ name: "store" });
  await store.perform(id(1), put({ at: new Date(0), none: undefined }));
  await t.throwsAsync(store.perform(id(1), put({ items: new Map() })), { message: /Map at items/ });
  await t.throwsAsync(store.perform(id(1), put(Number.NaN)), { code: "COTERIE_OPTION" });
});

test("an instance is refused if it has a getter for a private field, unless it has toJSON", async (t) => {
  class Money {
    #cents = 500;
    currency = "EUR";
    get cents() {
      return this.#cents;
    }
  }
  class Line {
    count = 2;
    get total() {
      return this.count * 5;
    }
  }
  const store = keyValues({ name: "store" });
  await t.throwsAsync(store.perform(id(1), put({ price: new (class Price extends Money {})() })), {
    message: /private field "cents" of an instance of Price at price/,
  });
  await store.perform(id(1), put([new Line(), Object.assign(new Money(), { toJSON: () => 500 })]));
  t.deepEqual(await store.perform(id(1), get), [{ count: 2 }, 500]);
});

test("put refuses options before it has an effect", (t) => {
  const session = keyValues({ name: "store" }).session(async () => t.fail());
  t.throws(() => session.put("x", 1, { ttlMs: 5 }), { code: "COTERIE_OPTION", message: /no options/ });
});

test("cut keys of transactions stay distinct after a restart, and only a durable store refuses its own", async (t) => {
  const world = new World({
    seed: 1,
    nodes: 1,
    async start(host) {
      const stores = [await openKeyValues(host, { name: "disk" }), keyValues({ name: "memory" })];
      return { stores, coordinator: await createCoordinator(host, { participants: stores }) };
    },
  });
  let calls = 0;
  const write = (at, key, options?) =>
    world.call("n1", ({ coordinator, stores }) =>
      coordinator.transaction((tx) => tx.on(stores[at]).put(key, ++calls), options),
    );
  for (let round = 0; round < 2; round++) {
    for (const key of ["\ud83c", "\ud83d", "\ufffd"]) await write(0, "x", { key });
    t.is(calls, 3);
    world.crash("n1");
    world.start("n1");
  }
  t.like(
    [await write(0, "\ud83c"), await write(1, "\ud83c")],
    [{ reason: "refused" }, { status: "committed" }],
  );
});

test("a reader with other participants keeps its locks until the decision, also over a crash", async (t) => {
  const world = new World({ seed: 1, nodes: 1, start: (host) => openKeyValues(host, { name: "store" }) });
  await world.runFor(100);
  await world.call("n1", (store) => store.perform(id(1), get));
  t.is(await world.call("n1", (store) => store.prepare(id(1), [{ node: "b", name: "other" }])), "yes");
  world.crash("n1");
  world.start("n1");
  await world.runFor(100);
  let isWritten = false;
  world.on("n1", (store) => void store.perform(id(0), put(1)).then(() => (isWritten = true)));
  await world.runFor(100);
  t.false(isWritten);
  await world.call("n1", (store) => store.commit(id(1)));
  await world.runFor(100);
  t.true(isWritten);
});
