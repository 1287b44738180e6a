import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import {
  type Change,
  CompactedError,
  createStore,
  FutureRevisionError,
  type Keys,
  LeaseLostError,
  type Store,
  StoreOptionError,
} from "../src/index.ts";
import { run } from "./support/run.ts";
import { bothWays, clients, members } from "./support/stores.ts";

type Calls = Pick<Store, "get" | "put" | "delete" | "range" | "txn" | "lease" | "compact">;

/** The calls of a node's store, to be awaited outside the world. */
function callsOf(world: World<Store>, id = "n1"): Calls {
  const call =
    (name: keyof Calls) =>
    (...given: unknown[]) =>
      run(world, async (store) => (store[name] as (...given: unknown[]) => Promise<unknown>)(...given), id);
  return new Proxy({} as Calls, { get: (_, name) => call(name as keyof Calls) });
}

/** The next changes of a watch, in short. */
async function take(changes: AsyncIterator<Change>, count: number): Promise<string[]> {
  const received = [];
  for (let i = 0; i < count; i++) {
    const { value } = await changes.next();
    received.push(
      `${value.revision} ${value.type} ${value.key} ${value.previous?.value ?? "-"} ${value.entry?.value ?? "-"}`,
    );
  }
  return received;
}

bothWays("puts, gets, deletes and lists text and bytes in the order of their bytes", async (t, stores) => {
  const world = await stores(1);
  const store = callsOf(world);
  t.is(await store.get("schlüssel"), null);
  t.is(await store.put("schlüssel", "größe 😀"), 2);
  t.is(await store.put(Uint8Array.of(255, 0), Uint8Array.of(0, 128)), 3);
  await store.put("b", "");
  await store.put("b", "again");
  t.like(await store.get("schlüssel"), {
    key: "schlüssel",
    value: "größe 😀",
    revision: 2,
    created: 2,
    version: 1,
    lease: 0,
  });
  const { entries, revision, rest } = await store.range({});
  t.deepEqual(entries.map(({ key }) => key).slice(0, 2), ["b", "schlüssel"]);
  t.deepEqual(entries[2]!.keyBytes, Uint8Array.of(255, 0));
  t.deepEqual(entries[2]!.valueBytes, Uint8Array.of(0, 128));
  t.like(entries[0], { created: 4, revision: 5, version: 2 });
  t.deepEqual([revision, rest], [5, null]);
  t.is(await store.delete({ from: "b", to: "c" }), 1);
  t.is(await store.delete("b"), 0);
  t.is(world.node("n1")!.revision, 6);
});

bothWays("a prefix can be combined with from and to", async (t, stores) => {
  const world = await stores(8);
  const store = callsOf(world);
  await store.txn({ do: ["a", "b/1", "b/2", "b/3", "c"].map((put) => ({ put, value: "" })) });
  const keys = async (range: Keys) => (await store.range(range)).entries.map(({ key }) => key);
  t.deepEqual(await keys({ prefix: "b/", from: "b/2" }), ["b/2", "b/3"]);
  t.deepEqual(await keys({ prefix: "b/", from: "a", to: "b/3" }), ["b/1", "b/2"]);
  t.deepEqual(await keys({ prefix: "b/", from: "c" }), []);
  t.is(await store.delete({ prefix: "b/", to: "b/2" }), 1);
});

bothWays("all pages of a listing show the same revision", async (t, stores) => {
  const world = await stores(2);
  const names = Array.from({ length: 25 }, (_, i) => `item/${String(i).padStart(2, "0")}`);
  const seen = await run(world, async (store) => {
    await store.txn({ do: names.map((put) => ({ put, value: "old" })) });
    await store.put("item0", "not of them");
    const listed: string[][] = [];
    for await (const { key, value } of store.entries({ prefix: "item/" }, { limit: 10 })) {
      if (listed.length === 5) await store.delete({ prefix: "item/2" });
      if (listed.length === 6) await store.put("item/15", "new");
      listed.push([key, value]);
    }
    return listed;
  });
  t.deepEqual(
    seen,
    names.map((name) => [name, "old"]),
  );
});

bothWays(
  "reads old revisions until they are compacted, and refuses compacted and future ones",
  async (t, stores) => {
    const world = await stores(3);
    const store = callsOf(world);
    const first = await store.put("a", "1");
    const second = await store.put("a", "2");
    await store.delete("a");
    t.is((await store.get("a", { revision: first }))?.value, "1");
    await store.compact(second);
    t.is((await store.get("a", { revision: second }))?.value, "2");
    t.like(await t.throwsAsync(store.get("a", { revision: first }), { instanceOf: CompactedError }), {
      compacted: second,
    });
    await t.throwsAsync(store.compact(first), { instanceOf: CompactedError });
    await t.throwsAsync(store.get("a", { revision: 99 }), { instanceOf: FutureRevisionError });
    await t.throwsAsync(
      run(world, async (on) => on.watch("a", { from: second }).next()),
      { instanceOf: CompactedError },
    );
    t.deepEqual(await run(world, (on) => take(on.watch("a", { from: second + 1 }), 1)), ["4 delete a 2 -"]);
  },
);

for (const groups of [1, 2])
  test(`a watch of ${groups} groups refuses a revision that the store lacks, but not one that only its member lacks`, async (t) => {
    const world = new World<Store>({
      seed: 4,
      nodes: 3,
      start: (host, voters) =>
        createStore(host, {
          log: createRaft,
          voters,
          groups,
        }),
    });
    await world.until(() => world.node("n1")?.status().leader != null, 10_000);
    const store = callsOf(world);
    const first = await store.put("a", "1");
    await t.throwsAsync(
      run(world, (on) => on.watch({}, { from: first + 1_000 }).next()),
      { code: "STORE_COMPACTED", message: /does not exist.*restore.*Read the keys again/ },
    );

    const heal = world.partition(["n1", "n2"], ["n3"]);
    await world.runFor(5_000);
    const from = (await store.put("a", "2")) + 1;
    await store.put("a", "3");
    t.true(world.node("n3")!.revision < from - 1);
    const closed = run(
      world,
      async (on) => {
        const watch = on.watch("a", { from });
        return (await Promise.all([watch.next(), watch.return!()]))[0];
      },
      "n3",
    );
    t.like(await closed, { done: true });
    let seen: unknown;
    world.on("n3", async (on) => {
      seen = await on.watch("a", { from }).next().catch(String);
    });
    await world.runFor(40_000);
    heal();
    await world.until(() => seen !== undefined, 60_000);
    t.like(seen, { value: { entry: { value: "3" } } });
  });

bothWays("a large history is compacted in steps", async (t, stores) => {
  const world = await stores(9);
  const store = callsOf(world);
  const names = Array.from({ length: 4_000 }, (_, i) => `${i}`);
  let revision = 0;
  for (let i = 0; i < 6; i++)
    ({ revision } = await store.txn({ do: names.map((put) => ({ put, value: `${i}` })) }));
  const { commitIndex } = world.node("n1")!.status();
  await store.compact(revision);
  t.is(world.node("n1")!.status().commitIndex - commitIndex, 2);
  await t.throwsAsync(store.get("1", { revision: revision - 1 }), { instanceOf: CompactedError });
  t.is((await store.get("1"))?.value, "5");
});

bothWays("a transaction executes one of its branches, as one revision", async (t, stores) => {
  const world = await stores(4);
  const store = callsOf(world);
  const take = (from: string, to: string) =>
    store.txn({
      if: [
        ["stock", "value", "=", from],
        [{ prefix: "hold/" }, "version", "=", 0],
      ],
      do: [{ put: "stock", value: to }, { get: "stock" }, { delete: "note" }],
      else: [{ range: {} }],
    });
  await store.put("stock", "3");
  const first = await take("3", "2");
  t.true(first.succeeded);
  if (first.succeeded) {
    const [before, after, deleted] = first.results;
    t.deepEqual([before?.value, after?.value, deleted], ["3", "2", 0]);
  }
  const second = await take("3", "2");
  t.false(second.succeeded);
  if (!second.succeeded)
    t.deepEqual(
      second.results[0].map(({ value }) => value),
      ["2"],
    );
  t.is(world.node("n1")!.revision, 3);
});

bothWays("refuses invalid arguments before they reach the log", async (t, stores) => {
  const world = await stores(5);
  const store = callsOf(world);
  const wrong: (() => unknown)[] = [
    () => store.put("", "x"),
    () => store.put("x".repeat(65_537), "x"),
    () => store.put("x", 5 as never),
    () => store.put("x", "x", { lease: {} as never }),
    () => store.get(undefined as never),
    () => store.range({ prefx: "x" } as never),
    () => store.range({}, { limit: 0 }),
    () => store.get("x", { revision: 1.5 }),
    () => store.lease({ ttlMs: 99 }),
    () => store.txn({ if: [["x", "value", "==", "x"] as never] }),
    () => store.txn({ if: [["x", "version", "=", "1"] as never] }),
    () =>
      store.txn({
        do: [
          { put: "x", value: "1" },
          { put: "x", value: "2" },
        ],
      }),
    () => store.txn({ do: [{ put: "x", value: "1" }, { delete: { prefix: "" } }] }),
    () => store.txn({ do: [{ set: "x" } as never] }),
  ];
  for (const call of wrong)
    await t.throwsAsync(async () => call(), { instanceOf: StoreOptionError }, String(call));
  await t.throwsAsync(store.put("x", "x".repeat(2 ** 21)), { code: "RAFT_COMMAND_TOO_LARGE" });
  t.is(world.node("n1")!.revision, 1);
});

for (const [where, start] of [
  ["a member", () => members(7)],
  ["shards", () => members(7, 1, { groups: 2 })],
  ["a client", () => clients(7)],
] as const)
  test(`${where}: an unknown option is refused, and nothing is written`, async (t) => {
    const store = callsOf(await start());
    const put = { put: "a", value: "1" };
    for (const [message, call] of [
      [/^put has no option "leese". Did you mean lease/, () => store.put("a", "1", { leese: 7 })],
      [
        /^txn has no option "then". Pass these steps as do/,
        () => store.txn(JSON.parse('{ "if": [], "then": [] }')),
      ],
      [/^txn has no option "when"/, () => store.txn({ when: [["a", "version", "=", 1]], do: [put] })],
      [/^A step that has put has no option "ttlMs"/, () => store.txn({ do: [{ ...put, ttlMs: 7 }] })],
      [
        /^A step that has delete has no option "limit"/,
        () => store.txn({ do: [put], else: [{ delete: "b", limit: 1 }] }),
      ],
      [/prefx is unknown/, () => store.txn({ if: [[{ prefx: "a" }, "version", "=", 0]], do: [put] })],
      [/^A condition is/, () => store.txn({ if: [["a", "version", "=", 0, "or"]], do: [put] })],
    ])
      await t.throwsAsync(call, { instanceOf: StoreOptionError, message });
    t.is(await store.get("a"), null);
  });

bothWays(
  "a watch returns changes in order from the given revision, and ends when the loop is left",
  async (t, stores) => {
    const world = await stores(6);
    const seen = await run(world, async (store) => {
      await store.put("a/1", "x");
      const watch = store.watch({ prefix: "a/" });
      const waiting = take(watch, 3);
      await store.txn({
        do: [
          { put: "a/1", value: "y" },
          { put: "b", value: "" },
          { put: "a/2", value: "z" },
        ],
      });
      await store.delete("a/1");
      const live = await waiting;
      const again = await take(store.watch({ prefix: "a/" }, { from: 2 }), 4);
      const { revision } = watch;
      const pending = watch.next();
      await watch.return!();
      return { live, again, revision, ended: (await pending).done };
    });
    const expected = ["3 put a/1 x y", "3 put a/2 - z", "4 delete a/1 y -"];
    t.deepEqual(seen, { live: expected, again: ["2 put a/1 - x", ...expected], revision: 4, ended: true });
  },
);

bothWays("concurrent calls for the next change resolve in order", async (t, stores) => {
  const world = await stores(12);
  const told = await run(world, async (store) => {
    const watch = store.watch({});
    const calls = Array.from({ length: 4 }, () => watch.next());
    await store.txn({ do: ["a", "b", "c"].map((put) => ({ put, value: "" })) });
    await store.put("d", "");
    const all = await Promise.all(calls);
    return { keys: all.map(({ value }) => value?.key), revision: watch.revision };
  });
  t.deepEqual(told, { keys: ["a", "b", "c", "d"], revision: 3 });
});

bothWays(
  "a watch ends with its signal's reason, or with the store, and leaves nothing behind",
  async (t, stores) => {
    const world = await stores(11);
    const aborted = run(world, async (store) => {
      const controller = new AbortController();
      const next = store.watch("a", { signal: controller.signal }).next();
      controller.abort(new Error("enough"));
      return next;
    });
    await t.throwsAsync(aborted, { message: "enough" });
    t.is(world.node("n1")!.metrics().store_watches_waiting, 0);
    const closed = run(world, async (store) => {
      const next = store.watch("a").next();
      return store[Symbol.asyncDispose]().then(() => next);
    });
    await t.throwsAsync(closed, { name: "StoppedError" });
  },
);

bothWays("a watch continues across a leader change, on another member", async (t, stores) => {
  const world = await stores(7, 3);
  const told: string[] = [];
  const leader = world.node("n1")!.status().leader!;
  const [watcher, writer] = ["n1", "n2", "n3"].filter((id) => id !== leader) as [string, string];
  world.on(watcher, (store) => void take(store.watch({}), 20).then((received) => told.push(...received)));
  for (let i = 0; i < 10; i++) await run(world, (store) => store.put("k", `${i}`), writer);
  world.crash(leader);
  for (let i = 10; i < 20; i++) await run(world, (store) => store.put("k", `${i}`), writer);
  await world.until(() => told.length > 0, 10_000);
  t.deepEqual(
    told.map((line) => line.split(" ").at(-1)),
    Array.from({ length: 20 }, (_, i) => `${i}`),
  );
});

bothWays(
  "a lease is renewed while its holder is running, and its end deletes its keys",
  async (t, stores) => {
    const world = await stores(8, 3);
    const lease = await run(world, async (store) => {
      const received = await store.lease({ ttlMs: 1_000 });
      await store.put("leader", "n1", { lease: received });
      return received;
    });
    const held = () => run(world, async (store) => (await store.get("leader"))?.value, "n2");
    await world.runFor(10_000);
    t.is(await held(), "n1");
    t.false(lease.lost.aborted);

    world.partition(
      ["n1"],
      world.ids.filter((id) => id !== "n1"),
    );
    await world.until(() => lease.lost.aborted, 10_000);
    t.true(lease.lost.reason instanceof LeaseLostError);
    await world.runFor(10_000);
    t.is(await held(), undefined);
  },
);

bothWays("a revoked lease deletes its keys at once, and cannot be used any more", async (t, stores) => {
  const world = await stores(9);
  const store = callsOf(world);
  const lease = await store.lease({ ttlMs: 60_000 });
  await store.put("kept", "", { lease });
  await store.put("kept", "without");
  await store.put("gone", "", { lease });
  await run(world, async () => lease[Symbol.asyncDispose]());
  t.is(await store.get("gone"), null);
  t.is((await store.get("kept"))?.value, "without");
  await t.throwsAsync(store.put("late", "", { lease }), { instanceOf: LeaseLostError });
  t.false(lease.lost.aborted);
});

bothWays("all data survives a power failure of all nodes", async (t, stores) => {
  const world = await stores(10, 3);
  await run(world, (store) => store.put("a", "1"));
  for (const id of world.ids) world.crash(id);
  for (const id of world.ids) world.start(id);
  await world.until(() => world.node("n1")?.status().leader != null, 10_000);
  t.like(await run(world, (store) => store.get("a")), { value: "1", revision: 2 });
});

test("a node without a vote can put, get and watch like any other", async (t) => {
  const voters = ["n1", "n2", "n3"];
  const world = new World<Store>({
    seed: 7,
    nodes: 4,
    start: (host) => createStore(host, { log: createRaft, voters, votes: voters.includes(host.id) }),
  });
  await world.until(() => world.node("n1")?.status().leader != null, 10_000);
  const seen: string[] = [];
  world.on("n4", async (store) => {
    for await (const { key } of store.watch({}, { from: 2 })) seen.push(key);
  });
  const revision = await run(world, (store) => store.put("a", "1"), "n4");
  t.true(revision > 1);
  await run(world, (store) => store.put("b", "2"), "n2");
  t.is((await run(world, (store) => store.get("b"), "n4"))?.value, "2");
  await world.until(() => seen.length === 2, 5_000);
  t.deepEqual(seen, ["a", "b"]);
});

test("calls of a node without a vote wait until the voters have opened the store", async (t) => {
  const voters = ["n1"];
  let open = (): void => {};
  const opened = new Promise<void>((resolve) => (open = resolve));
  const w = new World<Store>({
    seed: 1,
    nodes: ["n1", "n2"],
    start: async (host) => {
      const votes = voters.includes(host.id);
      if (votes) await opened;
      return createStore(host, { log: createRaft, voters, votes });
    },
  });
  await w.run(10);
  let revision = 0;
  w.on("n2", (store) => void store.put("k", "1").then((answer) => (revision = answer)));
  await w.runFor(2_000);
  t.is(revision, 0);
  w.at(w.now, open);
  t.true(await w.until(() => revision > 0, 5_000));
  t.deepEqual(w.failures, []);
});
