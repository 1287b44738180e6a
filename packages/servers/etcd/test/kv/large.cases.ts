import test from "ava";
import * as wire from "../../src/gen/etcd.ts";
import { Members } from "../../src/service/members.ts";
import { Cluster } from "../support/cluster.ts";

const whole = (codec, part) => ({ ...codec.decode(new Uint8Array(0)), ...part });
const everything = { key: Buffer.from([0]), rangeEnd: Buffer.from([0]) };

async function start(limits) {
  const cluster = new Cluster();
  const server = await cluster.server("a", limits);
  const call = (path, request) => server.call(path, request, {});
  return {
    cluster,
    server,
    call,
    put: (key, lease = "0") => call("KV/Put", whole(wire.PutRequest, { key: Buffer.from(key), lease })),
    range: (more) => call("KV/Range", whole(wire.RangeRequest, { ...everything, ...more })),
  };
}

test("a delete, a lease's keys and the number of leases may exceed the limits of the store's own API", async (t) => {
  const { call, put, range } = await start({ changesMax: 2, leasesMax: 1 });
  for (const ID of ["7", "8"]) await call("Lease/LeaseGrant", { ID, TTL: 60 });
  for (const key of "abc") await put(key, "7");
  for (const key of "def") await put(key);
  await call("Lease/LeaseRevoke", { ID: "7" });
  t.like(await range(), { count: 3, header: { revision: 8 } });
  t.like(await call("KV/DeleteRange", everything), { deleted: 3, header: { revision: 9 } });
});

test("each page of a listing has the number of remaining keys at the listing's revision", async (t) => {
  const { call, put, range } = await start();
  for (const key of "abcde") await put(key);
  const pages = [];
  for (let { key } = everything, more = true; more;) {
    const page = await range({ key, limit: 2, revision: 6 });
    pages.push([page.kvs.map((kv) => Buffer.from(kv.key)).join(""), page.count]);
    [key, more] = [Buffer.from([...page.kvs.at(-1).key, 0]), page.more];
    await call("KV/DeleteRange", { ...everything, key: Buffer.from("c") });
    t.is((await range({ key, countOnly: true })).count, 0);
  }
  t.deepEqual(pages, [
    ["ab", 5],
    ["cd", 3],
    ["e", 1],
  ]);
});

test("a second compaction at one revision is an error", async (t) => {
  const { call, put } = await start();
  await put("a");
  await call("KV/Compact", { revision: 2 });
  await t.throwsAsync(call("KV/Compact", { revision: 2 }), { message: /has been compacted/ });
});

test("the remaining time of a lease falls in an idle cluster, also if the lease lasts for years", async (t) => {
  const { cluster, call } = await start();
  const { ID, TTL } = await call("Lease/LeaseGrant", { ID: "0", TTL: 9_000_000_000 });
  cluster.pass(10_000);
  t.is(TTL, 9_000_000_000);
  t.like(await call("Lease/LeaseTimeToLive", { ID }), { TTL: TTL - 10, grantedTTL: TTL });
});

test("headers have the log's term, and a member that has joined reports the id of the initial members", async (t) => {
  const cluster = new Cluster();
  let term = 3;
  cluster.consensus = { status: () => ({ term }) };
  const [first, joined] = [await cluster.server("a"), await cluster.server("b", {}, "2")];
  for (const [{ backend }, voters] of [
    [joined, []],
    [first, ["a"]],
  ]) {
    using members = new Members(backend, voters, {});
    await members.announce(["http://127.0.0.1:2379"], []);
  }
  await joined.backend.catchUp();
  t.like(joined.backend.header(), { clusterId: "1", raftTerm: 3 });
  term = 4;
  cluster.pass(1);
  t.is(joined.backend.header().raftTerm, 4);
});

test("requests for the remaining time share a tick, and see what other members have done since", async (t) => {
  const { cluster, server, call } = await start();
  const other = await cluster.server("b");
  const left = async () => (await call("Lease/LeaseTimeToLive", { ID: "7" })).TTL;
  t.is(await left(), -1);
  await other.call("Lease/LeaseGrant", { ID: "7", TTL: 60 }, {});
  // The first entry raises the store to its floor.
  t.deepEqual([await left(), server.backend.api.status().appliedIndex], [60, 3]);
  cluster.pass(250);
  t.deepEqual(await Promise.all([left(), left()]), [59, 59]);
});
