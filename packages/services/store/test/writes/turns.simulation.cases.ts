// The calls of one turn share a log entry and a client's call, but behave as if each were alone.
import { mock } from "node:test";
import { asRunningWork } from "@coterie/node-kit";
import { createRaft } from "@coterie/raft";
import { Access } from "@coterie/service-kit/internal/gateway";
import { World } from "@coterie/simulation";
import test from "ava";
import { Connection } from "../../../service-kit/src/client-protocol/gateway/connection.ts";
import { createStore } from "../../src/index.ts";
import { withoutResults } from "../../src/without-results.ts";
import { run } from "../support/run.ts";
import { clients, gateways, members } from "../support/stores.ts";

const times = (length, make) => Array.from({ length }, (_, i) => make(i));
const outcomesOf = (calls) => Promise.all(calls.map((call) => call.catch(({ name }) => name)));
const turn = (world, calls, id) => run(world, (store) => outcomesOf(calls(store)), id);
const memberOf = (world) => (world.links ? "g1" : "n1");
const propose = (world, command) => run(world, (store) => store.base.propose(command), memberOf(world));

async function ready(opening) {
  const world = await opening;
  // A client connects, and then asks what its gateway takes.
  for (let i = 0; i < 3; i++) await run(world, (store) => store.delete("none"));
  await world.runFor(500);
  return world;
}

/** The outcomes of a turn, with the number of log entries and client calls that it took. */
async function counted(world, calls) {
  const counts = () => [
    world.node(memberOf(world)).status().lastIndex,
    world.links?.n1.metrics().calls_total,
  ];
  const before = counts();
  const outcomes = await turn(world, calls);
  await world.runFor(200);
  const [entries, sent] = counts().map((count, i) => count - before[i]);
  return { outcomes, entries, sent };
}

for (const [who, open] of [
  ["a node", (options) => members(1, 3, options)],
  ["a client", (options) => clients(1, 1, { options })],
]) {
  test(`turns: the writes of ${who} have the same outcomes with and without batches`, async (t) => {
    const play = async (world) => {
      await propose(world, { type: "limit", bytesMax: 5_000 });
      const exists = [["a", "version", ">", 0]];
      const { outcomes, entries } = await counted(world, (store) => [
        store.put("a", "1"),
        store.put("ä", Uint8Array.of(0, 255)),
        store.txn({ if: exists, do: [{ put: "a", value: "2" }] }),
        store.put("full", "x".repeat(6_000)),
        store.delete("a"),
        store.put("lost", "", { lease: { id: 99 } }),
        store.put("", ""),
        store.txn({ if: exists, else: [{ put: "b", value: "3" }] }),
        store.delete({ prefix: "b" }),
        store.put("huge", "x".repeat(2 ** 20)),
        store.put("aborted", "", { signal: AbortSignal.abort() }),
        store.put("b", "4"),
        store.put("b", "5"),
        asRunningWork(() => store.put("reserve/1", "x".repeat(6_000))),
        asRunningWork(() => store.put("reserve/2", "")),
        store.put("no reserve", ""),
      ]);
      const page = await run(world, (store) => store.range({}));
      return {
        entries,
        outcomes,
        keys: page.entries.map(({ key, bytes, revision }) => [key, bytes, revision]),
      };
    };
    const [alone, batched] = [
      await play(await ready(open({ commandBytesMax: 16_384 }))),
      await play(await ready(open())),
    ];
    t.deepEqual([alone.entries, batched], [13, { ...alone, entries: 5 }]);
    t.deepEqual(batched.outcomes.slice(3, 6), ["StoreLimitError", 1, "LeaseLostError"]);
    t.deepEqual(batched.outcomes.slice(9), [
      "CommandTooLargeError",
      "AbortError",
      8,
      9,
      10,
      11,
      "StoreLimitError",
    ]);
  });

  test(`turns: a batch of ${who} is bounded by its count, its size and its results`, async (t) => {
    const world = await ready(open());
    const entriesOf = async (count, call) =>
      (await counted(world, (store) => times(count, () => call(store)))).entries;
    t.is(await entriesOf(257, (store) => store.put("a", "")), 3);
    t.is(await entriesOf(7, (store) => store.put("a", "x".repeat(10_000))), 3);
    t.is(await entriesOf(33, (store) => store.txn({ do: [{ put: "a", value: "" }] })), 3);
  });

  test(`turns: the writes of ${who} succeed if only their sum exceeds commandBytesMax`, async (t) => {
    const world = await ready(open({ commandBytesMax: 16_384 }));
    const outcomes = await turn(world, (store) => times(3, () => store.put("a", "x".repeat(10_000))));
    t.deepEqual(outcomes, [2, 3, 4]);
  });

  test(`turns: each write of ${who} keeps its timeout and its signal`, async (t) => {
    const world = await ready(open());
    const others = world.ids.filter((id) => id !== "n1");
    for (const id of others) world.crash(id);
    await world.runFor(5_000);
    const controller = new AbortController();
    const waits = [{}, { timeoutMs: 100 }, {}, { signal: controller.signal }, {}];
    let outcomes = null;
    world.on("n1", (store) => {
      outcomes = outcomesOf(waits.flatMap((wait) => times(2, () => store.put("a", "", wait))));
    });
    await world.runFor(200);
    world.on("n1", () => controller.abort());
    for (const id of others) await world.start(id);
    const all = await run(world, () => outcomes);
    t.deepEqual(
      all.filter((one) => typeof one === "string"),
      ["TimeoutError", "TimeoutError", "AbortError", "AbortError"],
    );
    t.is((await run(world, (store) => store.get("a"))).version, 6);
  });

  test(`turns: a transaction of ${who} can omit its results`, async (t) => {
    const [, result] = await turn(await ready(open()), (store) => [
      store.put("a", ""),
      store.txn(withoutResults({ do: [{ put: "a", value: "" }] })),
    ]);
    t.deepEqual([result.revision, result.results.length], [3, 0]);
  });
}

test("turns: a revocation does not overtake a put with its lease", async (t) => {
  const world = await ready(members(2));
  const lease = await run(world, (store) => store.lease({ ttlMs: 10_000 }));
  t.is((await turn(world, (store) => [store.put("a", "", { lease }), lease[Symbol.asyncDispose]()]))[0], 2);
});

test.serial("turns: a denied call fails alone, and each call counts against the client's rate", async (t) => {
  const accessOf = (id) => new Access(id, [{ service: "store", right: "write", prefix: "n" }]);
  const world = await ready(clients(3, 1, { accessOf }));
  const spy = mock.method(Connection.prototype, "countBatch");
  t.teardown(() => spy.mock.restore());
  await run(world, (store) => store.put("secret", "kept"), "g1");
  const denied = "AccessDeniedError";
  const writes = (store) => [
    store.put("n1", "1"),
    store.put("secret", ""),
    store.delete("secret"),
    store.put("n2", "2"),
  ];
  t.deepEqual(await counted(world, writes), { outcomes: [3, denied, denied, 4], entries: 1, sent: 1 });
  const gets = (store) => ["n1", "secret", "none", "n2"].map(async (key) => (await store.get(key))?.value);
  t.deepEqual(await counted(world, gets), { outcomes: ["1", denied, undefined, "2"], entries: 0, sent: 2 });
  t.deepEqual(
    spy.mock.calls.map((call) => call.arguments[0]),
    [4, 4],
  );
});

test("turns: a gateway refuses malformed writes alone, and a batch that is too large", async (t) => {
  const world = await ready(clients(4));
  const send = (writes) => run(world, (store) => store.base.propose({ type: "batch", writes }));
  const { results } = await send([null, ["a"], ["", "", 0], ["a", 1, 0], { if: [] }, ["a", "", 0]]);
  t.deepEqual(
    results.map((one) => one.error?.name.endsWith("OptionError") ?? one),
    [...times(5, () => true), 2],
  );
  const deleteAll = { if: [], do: [{ type: "delete", keys: { from: "", to: null } }], else: [] };
  for (const write of [deleteAll, ["a", "x".repeat(40_000), 0]])
    await t.throwsAsync(send([write]), { name: "StoreLimitError" });
});

test("turns: a client reads alone what does not fit into the answer to its gets [slow]", async (t) => {
  const world = await ready(clients(5));
  await run(world, (store) => store.put("a", "x".repeat(600_000)));
  const { outcomes, sent } = await counted(world, (store) => times(3, () => store.get("a")));
  t.is(sent, 2);
  t.deepEqual(outcomes[0], outcomes[2]);
  t.is(outcomes[0].value.length, 600_000);
});

test("turns: a client's first writes share a call", async (t) => {
  const world = await clients(6);
  // The members raise the group to its floor.
  await world.runFor(500);
  await run(world, (store) => store.range({}));
  // The other entry opens the session.
  t.is((await counted(world, (store) => times(50, () => store.put("a", "")))).entries, 2);
});

test("turns: a batch applies once although connections are cut and the leader fails", async (t) => {
  const world = await ready(clients(7, 1, { isCut: true }));
  const revisions = [];
  let writing = null;
  world.on("n1", (store) => {
    writing = (async () => {
      for (let i = 0; i < 100; i++)
        revisions.push(...(await Promise.all(times(4, () => store.put("a", "")))));
    })();
  });
  await world.until(() => revisions.length >= 200, 60_000);
  const { leader } = world.node("g1").status();
  world.crash(leader);
  await run(world, () => writing);
  t.deepEqual(
    revisions,
    times(400, (i) => i + 2),
  );
  t.true(world.links.n1.metrics().calls_resent_total > 3);
  t.true(world.node(gateways.find((id) => id !== leader)).status().lastIndex < 200);
});

test("turns: each shard gets its writes in one entry, and a migration loses none", async (t) => {
  const start = (host, voters) => createStore(host, { log: createRaft, voters, groups: 2, replicas: 1 });
  const world = new World({ seed: 8, nodes: 3, start });
  await world.until(() => world.node("n1")?.status().leader != null, 10_000);
  await ready(world);
  const puts = (store) => times(20, (i) => store.put(i % 2 ? "a" : "z", `${i}`));
  await turn(world, (store) => [store.base.migrate(0, { from: "m", to: null }, 1), ...puts(store)]);
  await world.runFor(1_000);
  // Only n2 has the second shard.
  const indexes = () => world.node("n2").base.all.map((shard) => shard.status().lastIndex);
  const before = indexes();
  t.is(new Set(await turn(world, puts)).size, 20);
  await world.runFor(200);
  t.deepEqual(
    indexes(),
    before.map((index) => index + 1),
  );
  t.like(await turn(world, (store) => [store.get("z"), store.get("a")]), [
    { version: 20, value: "18" },
    { version: 20, value: "19" },
  ]);
  // The middle write is too large for a batch.
  const mixed = (store) => [0, 0, 40_000, 0, 0].map((length) => store.put("z", "x".repeat(length)));
  const revisions = await turn(world, mixed, "n2");
  t.deepEqual(
    revisions,
    revisions.toSorted((a, b) => a - b),
  );
  world.crash("n2");
  await world.runFor(5_000);
  const ends = await turn(world, puts);
  t.deepEqual(
    ends.map((one) => typeof one),
    times(20, (i) => (i % 2 ? "number" : "string")),
  );
});
