// What fills a new cluster: a snapshot, the pieces of a copy, and the password of root.
import test from "ava";
import { requireLogin, restore } from "../../src/run/first-start.ts";
import { addImport } from "../../src/service/maintenance/importing.ts";
import { Cluster, interject } from "../support/cluster.ts";
import { bytes, calls, changes, plain } from "../support/requests.ts";
import { fileWith, snapshotOf } from "../support/snapshot.ts";

const root = { certificate: "root" };
const put = (key, value = "x", lease = "0") => calls.put({ type: "put", key, value, lease });
const keysOf = async (server) =>
  plain(await server.call(...calls.range({ type: "range", key: "\0", end: "\0" }), root))
    .kvs.map(({ key, modRevision, lease }) => `${key}${modRevision}${lease || ""}`)
    .join();

/** A snapshot with two keys, a lease and authentication. */
async function snapshot(t) {
  const cluster = new Cluster();
  const source = await cluster.server("a");
  for (const request of [
    calls.grant({ ID: "7", TTL: 600 }),
    put("a", "x".repeat(2_000)),
    put("b", "x", "7"),
    changes.add({ name: "root" }),
    changes.grant({ name: "root", role: "root" }),
    changes.enable(),
  ])
    await source.call(...request, root);
  return { file: await fileWith(t, await snapshotOf(cluster, source)), bump: 10 };
}

async function start(limits) {
  const cluster = new Cluster();
  return { cluster, a: await cluster.server("a", limits), b: await cluster.server("b", limits) };
}

test("no member is ready before the import is complete, at whatever step the first one stops or the second starts", async (t) => {
  const from = await snapshot(t);
  for (const crashes of [false, true])
    for (let place = 0, isOver = false; !isOver; place++) {
      const { cluster, a, b } = await start();
      const run = async (server) => {
        await restore(server.backend, from, null);
        const { accounts, seal, importer } = server.backend.shared;
        return [await keysOf(server), server.backend.api.revision, accounts.isEnabled, seal.length, importer];
      };
      const outcomes = {};
      const servers = crashes ? [b] : [a, b];
      interject(a, place, async () => {
        outcomes.b = run(b);
        if (!crashes) return new Promise(setImmediate);
        outcomes.restarted = cluster.server("a").then((again) => servers.push(again) && run(again));
        await new Promise(() => {});
      });
      const first = run(a);
      for (let i = 0; i < 4; i++) {
        await cluster.run(1);
        if (outcomes.b) for (const { backend } of servers) await backend.catchUp();
      }
      isOver = outcomes.b === undefined;
      for (const outcome of [outcomes.restarted ?? first, outcomes.b ?? first])
        t.deepEqual(await cluster.outcomeOf(outcome), ["a2,b37", 13, true, 43, undefined], `${place}`);
      t.true(!isOver || place > 12);
    }
});

test("a snapshot is ignored by a cluster that has keys or users, or that a copy is filling", async (t) => {
  for (const prepare of [
    (server) => server.call(...put("own"), {}),
    (server) => server.call(...changes.add({ name: "ann" }), {}),
    ({ backend }) => backend.updateShared((shared) => ({ ...shared, importer: "copy-1" })),
  ]) {
    const { cluster, a, b } = await start();
    await prepare(b);
    t.is(await cluster.outcomeOf(restore(a.backend, { file: "no such file", bump: 0 }, null)), undefined);
  }
});

test("a snapshot needs a quota that it fits into, and a file that cannot be read claims nothing", async (t) => {
  const from = await snapshot(t);
  const [small, raised] = [await start({ bytesMax: 1_000 }), await start({ bytesMax: 1_000 })];
  await t.throwsAsync(restore(small.a.backend, from, null), { message: /larger --quota-backend-bytes/ });
  const empty = { file: await fileWith(t, ""), bump: 0 };
  await t.throwsAsync(restore(raised.a.backend, empty, null), { message: /cannot be used/ });
  await restore(raised.b.backend, from, 10_000);
  t.is(await keysOf(raised.a), "a2,b37");
});

test("a member that waits for a majority gives up when its host fails", async (t) => {
  const { cluster, a } = await start();
  cluster.onStep = () => {
    a.backend.host.failed = AbortSignal.abort(new Error("the disk has failed"));
    throw new Error("no majority");
  };
  t.is(await cluster.outcomeOf(restore(a.backend, {}, null)), "the disk has failed");
});

test("the password of root keeps other users, and a member that is behind does not replace it", async (t) => {
  const { a, b } = await start();
  await a.call(...changes.add({ name: "ann" }), {});
  await requireLogin(a.backend, "first");
  const before = a.backend.shared;
  await requireLogin(b.backend, "second");
  t.deepEqual(b.backend.shared, before);
  t.deepEqual([[...before.accounts.users.keys()], before.seal.length], [["ann", "root"], 43]);
});

test("the pieces of a copy are checked, may be repeated, and are refused after another copy has begun", async (t) => {
  const { cluster, a, b } = await start();
  for (const server of [a, b]) addImport(server.calls, server.backend);
  const key = {
    key: bytes("k"),
    value: bytes(""),
    createRevision: 9,
    modRevision: 9,
    version: 1,
    lease: "7",
  };
  const lease = { ID: "7", TTL: 60 };
  const send = async (server, more) => {
    const piece = { importer: "copy-1", revision: 9, keys: [key], leases: [lease], ...more };
    const outcome = await cluster.outcomeOf(server.call("Maintenance/Import", piece, {}));
    return outcome.header?.revision ?? outcome;
  };
  const keys = [
    { key: bytes("") },
    { version: 0 },
    { createRevision: 0 },
    { createRevision: 10 },
    { modRevision: 10 },
  ];
  for (const more of [
    { importer: "" },
    { revision: 2 ** 52 + 1 },
    { leases: Array(257).fill(lease) },
    ...keys.map((part) => ({ keys: [key, { ...key, ...part }] })),
    ...[{ ID: "0" }, { TTL: 0 }, { TTL: 9e9 + 1 }].map((part) => ({
      leases: [lease, { ...lease, ...part }],
    })),
  ])
    t.is(await send(a, more), "invalid piece of an import", Object.keys(more)[0]);
  t.deepEqual([await send(a), await send(a)], [9, 9]);
  t.regex(await send(b, { importer: "copy-2" }), /without keys/);
  t.is(await send(b, { isLast: true }), 9);
  t.regex(await send(a), /without keys/);
  t.is(await keysOf(a), "k97");
});
