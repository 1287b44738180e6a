// What only clients have: scopes, and the loss of their gateway.

import { Access } from "@coterie/service-kit/internal/gateway";
import { RemoteLog } from "@coterie/service-kit/internal/remote";
import { values } from "@coterie/state-machine";
import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import { servedLogLimits } from "../../../service-kit/src/client-protocol/gateway/served-log.ts";
import { run } from "../support/run.ts";
import { clients, gateways } from "../support/stores.ts";

const { encode } = values();
const codeOf = (call) =>
  call.then(
    () => "allowed",
    ({ code }) => code,
  );
const scoped =
  (...scopes) =>
  (id) =>
    new Access(
      id,
      id === "n1" ? scopes.map(([right, prefix]) => ({ service: "store", right, prefix })) : "all",
    );

/** Reads a watch of a client into a list, until it fails. */
function read(world, keys, options, id = "n1") {
  const told = [];
  world.on(id, async (store) => {
    try {
      for await (const change of store.watch(keys, options)) told.push(change);
    } catch (error) {
      told.push(error);
    }
  });
  return told;
}

test("scopes cover keys, ranges, watches, and every part of a transaction", async (t) => {
  const prefixes = ({ id }, right) => (right === "write" ? [`own/${id.split(".")[0]}/`] : []);
  const world = await clients(1, 1, {
    accessOf: scoped(["write", "ä/"], ["read", "r/"]),
    methods: { prefixes },
  });
  const exists = (keys) => [keys, "version", ">", 0];
  const allowed = [
    (store) => store.put("ä/1", ""),
    (store) => store.delete({ prefix: "ä/" }),
    (store) => store.range({ prefix: "r/", from: "r/5" }),
    (store) => store.range({ prefix: "r/", from: "s" }),
    (store) => store.txn({ if: [exists("r/1")], do: [{ get: "r/1" }], else: [{ put: "ä/1", value: "" }] }),
    (store) => store.watch({ prefix: "ä/" }, { from: 2 }).next(),
    (store) => store.put("own/n1/a", "").then(() => store.get("own/n1/a")),
  ];
  const refused = [
    (store) => store.put("r/1", ""),
    (store) => store.put("ä", ""),
    (store) => store.get("ä0"),
    (store) => store.put("own/n2/a", ""),
    (store) => store.range({}),
    (store) => store.range({ from: "ä/" }),
    (store) => store.range({ from: "r/", to: "r0\0" }),
    (store) => store.delete({ prefix: "r/" }),
    (store) => store.txn({ if: [exists("secret")] }),
    (store) => store.txn({ if: [exists({ prefix: "r" })], do: [{ put: "ä/1", value: "" }] }),
    (store) => store.txn({ do: [{ put: "ä/1", value: "" }], else: [{ delete: "r/1" }] }),
    (store) => store.txn({ do: [{ put: "ä/1", value: "" }, { get: "secret" }] }),
    (store) => store.watch({}).next(),
    (store) => store.watch("secret", { from: 1_000 }).next(),
    (store) => store.compact(2),
  ];
  for (const call of allowed) t.is(await codeOf(run(world, call)), "allowed", String(call));
  const { commitIndex } = world.node("g1").status();
  for (const call of refused) t.is(await codeOf(run(world, call)), "COTERIE_ACCESS_DENIED", String(call));
  t.true(world.node("g1").status().commitIndex <= commitIndex + 1);
});

test("a client that may only read writes nothing to the log", async (t) => {
  const world = await clients(2, 1, { accessOf: scoped(["read", ""]) });
  await run(world, (store) => store.get("a"));
  await world.runFor(1_000);
  const before = world.node("g1").status().lastIndex;
  for (const call of [(store) => store.put("a", ""), (store) => store.lease({ ttlMs: 1_000 })])
    t.is(await codeOf(run(world, call)), "COTERIE_ACCESS_DENIED");
  t.is(world.node("g1").status().lastIndex, before);
});

test.serial(
  "the nodes end the sessions whose unconfirmed results take too much room, and no others [slow]",
  async (t) => {
    const before = { ...servedLogLimits };
    t.teardown(() => Object.assign(servedLogLimits, before));
    servedLogLimits.answerBytesMax = 100_000;
    const world = await clients(5, 2);
    await run(world, (store) => store.put("large", "x".repeat(10_000)), "n2");
    const log = new RemoteLog(world.links.n1, { service: "store", timeoutMs: 10_000 });
    const get = { type: "get", keys: { from: "large", to: "large\0" }, limit: 1 };
    const command = encode({ type: "transaction", if: [], do: [get], else: [] });
    /** Opens a session, and returns how many results it gets without confirming any. */
    const hoard = (count) =>
      run(world, async () => {
        const { id: session, signatures } = await log.call("session", null);
        for (let i = 0; i < count; i++) {
          const once = { session, sequence: i + 1, answered: 0 };
          const code = await codeOf(log.call("propose", { command, seen: 0, once, signatures }));
          if (code !== "allowed") return [i, code];
        }
        return [count];
      });
    const sessions = async () => {
      await world.runFor(500);
      return gateways.map((id) => world.node(id).metrics().sessions);
    };
    t.deepEqual(await hoard(30), [10, "STATE_MACHINE_SESSION_EXPIRED"]);
    t.deepEqual(await sessions(), [1, 1, 1]);
    // The tenth result exceeds the limit. Three sessions end, so that a quarter of it is free.
    for (let i = 0; i < 10; i++) await hoard(1);
    t.deepEqual(await sessions(), [8, 8, 8]);

    // A correct client continues in a new session, and each of its commands takes effect once.
    const both = { do: [{ get: "large" }, { put: "count", value: "" }] };
    for (let round = 0; round < 3; round++)
      await run(world, (store) => Promise.all(Array.from({ length: 20 }, () => store.txn(both))), "n2");
    t.is((await run(world, (store) => store.get("count"), "n2")).version, 60);
  },
);

test("a transaction cannot multiply what it puts itself, or what is written just before it", async (t) => {
  const world = await clients(6);
  const codeFor = (transaction) => codeOf(run(world, (store) => store.txn(transaction)));
  const put = { put: "a", value: "x" };
  const gets = (count, get) => Array(count).fill({ get });
  const ranges = (count, range) => Array(count).fill({ range });
  t.is(await codeFor({ do: [put, ...gets(7, "a")], else: gets(8, "a") }), "allowed");
  t.is(await codeFor({ do: [put, ...gets(8, "a")] }), "STORE_LIMIT");
  t.is(
    await codeFor({ do: [put], else: [...gets(5, "b/c"), ...ranges(4, { prefix: "b/" })] }),
    "STORE_LIMIT",
  );
  t.is(await codeFor({ do: [put, ...ranges(8, { from: "b", to: "c" }), ...gets(8, "c")] }), "allowed");
  t.is(await codeFor({ do: gets(100, "a") }), "allowed");
});

test("a lease survives the loss of its gateway, and no other client can renew or revoke it", async (t) => {
  const world = await clients(3, 2);
  const lease = await run(world, (store) => store.lease({ ttlMs: 10_000 }));
  await run(world, (store) => store.put("held", "", { lease }));
  const { signatures } = await run(world, (store) => store.base.propose({ type: "grant", ttlMs: 100 }), "n2");
  for (const type of ["renew", "revoke"]) {
    const steal = (store) => store.base.propose({ type, lease: lease.id, signatures });
    t.is(await codeOf(run(world, steal, "n2")), "COTERIE_ACCESS_DENIED");
  }
  const first = world.links.n1.node;
  world.crash(first);
  await world.runFor(25_000);
  t.not(world.links.n1.node, first);
  t.false(lease.lost.aborted);
  t.truthy(await run(world, (store) => store.get("held"), "n2"));
  await run(world, () => lease[Symbol.asyncDispose]());
  t.is(await run(world, (store) => store.get("held"), "n2"), null);
});

test("no request of a client stops a node, or raises the version that members need", async (t) => {
  const world = await clients(4);
  const odd = fc.oneof(
    fc.anything({ maxDepth: 1, withBigInt: true }),
    fc.constantFrom("€", -1, 2 ** 53, 0.5),
  );
  const mostly = (valid) => fc.oneof({ arbitrary: valid, weight: 12 }, odd);
  const of = (...all) => mostly(fc.constantFrom(...all));
  const text = of("", "a", "a\0", "b", "\xff");
  const keys = mostly(fc.record({ from: text, to: fc.oneof(text, of(null)) }));
  const number = of(0, 1, 2, 1_000);
  const list = (item) => mostly(fc.array(item, { maxLength: 2 }));
  const sometimesWith = (forNodes) => (fields) =>
    fc.oneof(
      { arbitrary: fc.record(fields), weight: 20 },
      ...Object.entries(forNodes).map(([name, value]) => fc.record({ ...fields, [name]: value })),
    );
  const steps = [
    { type: of("put"), key: text, value: text, lease: of(0) },
    { type: of("get"), keys, limit: number },
    { type: of("delete", "nested"), keys },
  ];
  const step = fc.oneof(...steps.map(sometimesWith({ exactLease: odd, revision: odd, counts: odd })));
  const condition = fc.record({
    keys,
    target: of("value", "lease"),
    relation: of("=", "<"),
    operand: of("a", 1),
  });
  const parts = { if: list(condition), do: list(step), else: list(step) };
  const requests = [
    steps[0],
    { type: of("transaction"), ...parts },
    { type: of("grant"), ttlMs: number },
    { type: of("compact"), revision: number },
    { type: of("renew"), lease: number },
    { revision: number, ...parts },
  ];
  const forNodes = { version: of(2, 9), guard: number, after: of(2 ** 40), exactLease: of(2n ** 60n) };
  const request = fc.oneof(...requests.map(sometimesWith(forNodes)));
  const sent = await fc.sample(request, { numRuns: depth(400) });
  const outcomes = await run(world, () =>
    Promise.all(
      sent.flatMap((one) => [
        codeOf(world.links.n1.call("store.propose", { command: encode(one), seen: 0 })),
        codeOf(world.links.n1.call("store.read", { query: one, seen: 0 })),
      ]),
    ),
  );
  t.deepEqual([...new Set(outcomes)].sort(), [
    "COTERIE_OPTION",
    "COTERIE_UNSUPPORTED",
    "STORE_OPTION",
    "allowed",
  ]);
  for (const type of ["tick", "keep", "limit", "load", "advance", "give", "take", "forget"]) {
    const command = { type, kept: "", bytesMax: 1, revision: 9, entries: [] };
    t.is(await codeOf(run(world, (store) => store.base.propose(command))), "COTERIE_OPTION");
  }
  t.deepEqual(world.failures, []);
  t.is(world.node("g1").status().requiredVersion, 6);
  t.true(world.node("g1").revision > 2 && world.node("g1").revision < 400);
});

test("a watch misses nothing that follows its start, and repeats nothing old [slow]", async (t) => {
  const world = await clients(5, 1);
  await run(world, (store) => store.get("a"));
  for (let i = 0; i < 300; i++) await run(world, (store) => store.put("a", "old"), "g1");
  await world.runFor(60_000);
  const heal = world.partition(["n1"], gateways);
  const told = read(world, "a");
  await world.runFor(1);
  for (const value of ["1", "2"]) await run(world, (store) => store.put("a", value), "g1");
  await world.runFor(15_000);
  heal();
  await world.until(() => told.length >= 2, 30_000);
  t.deepEqual(
    told.map(({ entry }) => entry.value),
    ["1", "2"],
  );
});

test("a watch costs nothing for other keys or a slow reader, and stays ahead of compactions", async (t) => {
  const world = await clients(6, 2);
  const calls = (id) => world.links[id].metrics().calls_total;
  const told = read(world, { prefix: "quiet/" });
  const slow = await run(world, async (store) => store.watch({}, { from: 2 }), "n2");
  const write = async () => {
    for (let i = 0; i < 20; i++) await run(world, (store) => store.put("busy", ""), "g1");
    await world.runFor(500);
  };
  await write();
  await run(world, () => slow.next(), "n2");
  const before = [calls("n1"), calls("n2")];
  await write();
  t.deepEqual([calls("n1"), calls("n2")], before);

  await run(world, (store) => store.compact(store.revision), "g1");
  await world.runFor(500);
  const first = world.links.n1.node;
  world.crash(first);
  await run(world, (store) => store.put("quiet/1", ""), "n2");
  await world.until(() => told.length > 0, 60_000);
  t.deepEqual(
    told.map(({ key }) => key),
    ["quiet/1"],
  );
  const rest = run(
    world,
    async () => {
      for await (const _ of slow);
    },
    "n2",
  );
  t.like(await t.throwsAsync(rest), { name: "CompactedError", compacted: 41 });
});
