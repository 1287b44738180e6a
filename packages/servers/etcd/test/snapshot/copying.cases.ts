// Copies and snapshots of a store that needs several pages, pieces and records of every kind.
import { memoryDisk } from "@coterie/storage";
import test from "ava";
import { EtcdError } from "../../src/errors.ts";
import * as wire from "../../src/gen/etcd.ts";
import { statusOf } from "../../src/grpc/status.ts";
import { Copy } from "../../src/run/copy.ts";
import { restore } from "../../src/run/first-start.ts";
import { addImport } from "../../src/service/maintenance/importing.ts";
import { etcdFile } from "../../src/snapshot/etcd-file.ts";
import { Spool } from "../../src/snapshot/spool.ts";
import { Cluster } from "../support/cluster.ts";
import { bytes, changes, operationOf, whole } from "../support/requests.ts";
import { fileWith } from "../support/snapshot.ts";

const range = (count) => Array.from({ length: count }, (_, i) => i);
const everything = whole(wire.RangeRequest, { key: bytes("\0"), rangeEnd: bytes("\0") });
const leaseCount = 258;
const put = (key, value, lease = 0) => ({ type: "put", key, value, lease: `${lease}` });

async function start(cluster = new Cluster(), id = "a") {
  const server = await cluster.server(id);
  addImport(server.calls, server.backend);
  const write = (...operations) =>
    server.call("KV/Txn", { compare: [], success: operations.map(operationOf), failure: [] }, {});
  return { ...server, cluster, write };
}

/** A store with two pages of keys. The first key of the second page directly follows the last one of the first. */
async function filled() {
  const server = await start();
  for (const i of range(leaseCount))
    await server.call("Lease/LeaseGrant", { ID: `${i + 1}`, TTL: 100 + i }, {});
  const sizes = { 0: 600_000, 5: 300_000, 6: 300_000, 7: 600_000, 8: 0 };
  const puts = range(1_000).map((i) =>
    put(`${1_000 + i}`, "v".repeat(sizes[i] ?? 9), i % 2 && 1 + ((i >> 1) % leaseCount)),
  );
  for (let i = 0; i < puts.length; i += 125) await server.write(...puts.slice(i, i + 125));
  await server.write(put("1999\0", "next"), put("back", "1"), put("gone", "1"), put("z", "1"));
  await server.call("KV/Compact", { revision: 4 }, {});
  await server.write({ type: "delete", key: "back" }, { type: "delete", key: "gone" }, put("z", "2"));
  await server.write(put("back", "2"));
  return server;
}

/** One line for each key. With `isExact`, the line has the key's revisions and the id of its lease. */
async function contentsOf({ call, backend: { api } }, isExact = true) {
  const { kvs } = await call("KV/Range", everything, {});
  const ttls = new Map([...api.leases()].map(({ exactId }) => [`${exactId}`, api.lease(exactId).ttlMs]));
  const lines = kvs.map(({ key, value, lease, version, createRevision, modRevision }) =>
    [
      Buffer.from(key),
      value.length,
      value[0],
      ttls.get(lease),
      isExact && [lease, version, createRevision, modRevision],
    ].join(),
  );
  return [...lines, `${ttls.size} leases`].join("\n");
}

/** A client of a server. `before` is called for each request. */
const clientOf = (server, before) => ({
  async call(path, requests, _responses, request = {}) {
    const encoded = requests.encode(whole(requests, request)).finish();
    await before(path, requests.decode(encoded), encoded.length);
    return server.call(path, requests.decode(encoded), {});
  },
});

for (const isExact of [true, false])
  test(`a copy has every key as of its start, in requests of bounded size, ${isExact ? "with" : "without"} revisions`, async (t) => {
    const [source, target] = [await filled(), await start()];
    const before = await contentsOf(source, isExact);
    let pages = 0;
    const from = clientOf(source, async (path, { limit, key }) => {
      if (path !== "KV/Range" || limit === 0 || key[0] === 0) return;
      await source.write(put(`later ${++pages}`, "x"), put("z", "changed"));
    });
    const oversized = [];
    const to = clientOf(target, (path, { keys, success }, size) => {
      if (path === "Maintenance/Import" && !isExact)
        throw new EtcdError(statusOf("Unimplemented"), "unknown", "");
      if (size > 530_000) oversized.push((keys ?? success).length);
    });
    const copy = new Copy(from, to);
    const counts = (await copy.exactly(10)) ?? {
      keys: await copy.keys(await copy.leases()),
      leases: leaseCount,
    };
    t.deepEqual([counts, pages > 0, oversized], [{ keys: 1_003, leases: leaseCount }, true, [1, 1]]);
    t.is(await contentsOf(target, isExact), before);
    t.is(target.backend.shared.importer, undefined);
  });

test("a snapshot restores the keys as of its start, also after failed entries and a crash of the importing member [slow]", async (t) => {
  const source = await filled();
  const { api, shared } = source.backend;
  const before = await contentsOf(source);
  const leases = range(leaseCount).map((i) => ({ ID: `${i + 1}`, TTL: 100 + i }));
  await using spool = new Spool({ disk: memoryDisk() }, 5_000);
  const { revision } = api;
  const writing = etcdFile({ keys: api.snapshot(), leases, accounts: shared.accounts }, spool, async () => {
    await source.write(put("z", "changed"));
  });
  const file = await fileWith(t, Buffer.concat([...(await writing).pages]));
  t.true(api.revision > revision);

  const cluster = new Cluster();
  const [first, other] = [await start(cluster), await start(cluster, "b")];
  const finished = [];
  const run = async ({ backend }) => {
    await restore(backend, { file, bump: 10 }, null);
    finished.push(backend.host.id);
  };
  const { proposeAsServer } = first.backend;
  let count = 0;
  first.backend.proposeAsServer = (command) =>
    ++count > 100 ? Promise.reject(new Error("crash")) : proposeAsServer.call(first.backend, command);
  await t.throwsAsync(run(first), { message: "crash" });
  void run(other);
  const again = await start(cluster);
  // Calls fail before and after their entry is written.
  let steps = 0;
  cluster.onStep = () => {
    if (++steps % 37 === 0 || steps < 3) throw new Error("no majority");
  };
  void run(again);
  for (let i = 0; i < 100 && finished.length === 0; i++) {
    await new Promise(setImmediate);
    cluster.pass(200);
  }
  cluster.onStep = () => {};
  t.deepEqual(finished, ["a"], "the other member waits");
  t.is(await contentsOf(other), before);
  t.is(other.backend.api.revision, revision + 10);
  cluster.pass(200);
  await new Promise(setImmediate);
  t.deepEqual(finished, ["a", "b"]);
});

test("a copy has each role with its permissions and each user with its roles, and skips a lease that ends", async (t) => {
  const [source, target] = [await start(), await start()];
  for (const role of ["r", "s"]) {
    await source.call(...changes.addRole({ role }), {});
    for (const perm of [
      { type: 1, key: role, end: "" },
      { type: 2, key: "x", end: "\0" },
    ])
      await source.call(...changes.grantPermission({ role, perm }), {});
  }
  for (const name of ["ann", "bob"]) await source.call(...changes.add({ name }), {});
  for (const role of ["r", "s", "root"]) await source.call(...changes.grant({ name: "bob", role }), {});
  for (const ID of ["1", "2"]) await source.call("Lease/LeaseGrant", { ID, TTL: 60 }, {});
  await source.write(put("a", "", 1), put("b", "", 2));
  const from = clientOf(source, async (path, { ID }) => {
    if (path === "Lease/LeaseTimeToLive" && ID === "1") await source.call("Lease/LeaseRevoke", { ID }, {});
  });
  const copy = new Copy(
    from,
    clientOf(target, () => {}),
  );
  t.like(await copy.exactly(0), { leases: 1 });
  t.is(await contentsOf(target), await contentsOf(source));
  await copy.users();
  const accountsOf = ({ backend: { shared } }) => [
    shared.accounts.roles,
    [...shared.accounts.users].map(([name, { roles, password }]) => [name, roles, password]),
  ];
  t.deepEqual(accountsOf(target), accountsOf(source));
  await t.throwsAsync(copy.exactly(0), { message: /without keys/ });
});
