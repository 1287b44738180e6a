import { createHash } from "node:crypto";
import test from "ava";
import * as wire from "../../src/gen/etcd.ts";
import { addMaintenance } from "../../src/service/maintenance/maintenance.ts";
import { memberIdOf } from "../../src/service/members.ts";
import { Cluster } from "../support/cluster.ts";

const whole = (codec, part) => ({ ...codec.decode(new Uint8Array(0)), ...part });
const putting = (key, value, more) =>
  whole(wire.PutRequest, { key: Buffer.from(key), value: Buffer.from(value), ...more });
const putOp = (...parts) => ({ request: { $case: "requestPut", value: putting(...parts) } });
const turn = () => new Promise(setImmediate);

async function start(cluster = new Cluster(), id = "a") {
  const server = await cluster.server(id);
  addMaintenance(server.calls, server.backend, { term: 3, isLearner: false });
  const call = (path, request = {}) => server.call(path, request, {});
  const put = (...parts) => call("KV/Put", putting(...parts));
  const hash = async (revision = 0) => (await call("Maintenance/HashKV", { revision })).hash;
  return { cluster, server, call, put, hash };
}

test("the hash of the keys is the same on all members, and changes with any field of a key", async (t) => {
  const { cluster, call, put, hash } = await start();
  const hashes = [await hash()];
  for (const entry of [
    ["a", "1"],
    ["a", "1"],
    ["b", "1"],
  ]) {
    await put(...entry);
    hashes.push(await hash());
  }
  const other = await start(cluster, "b");
  await other.put("c", "1");
  t.deepEqual(await Promise.all([1, 2, 3, 4].map(other.hash)), hashes);
  const different = await start();
  await different.put("a", "2");
  t.is(new Set([...hashes, await different.hash()]).size, 5);
  t.is(
    (await call("Maintenance/Hash", { revision: -1 })).hash,
    hashes[3],
    "a member answers from its own state",
  );
});

test("the status names the leader, or says that there is none", async (t) => {
  const { cluster, call, put } = await start();
  await put("a", "1");
  cluster.consensus.status = () => ({ leader: "b" });
  t.like(await call("Maintenance/Status"), {
    leader: memberIdOf("b"),
    raftTerm: 3,
    // The first entry raises the store to its floor.
    raftIndex: 2,
    dbSize: 152,
    errors: { length: 0 },
  });
  cluster.consensus.status = () => ({ leader: null });
  t.like(await call("Maintenance/Status"), { leader: "0", errors: ["etcdserver: no leader"] });
});

test("a snapshot of several responses counts down its bytes, and ends with their checksum", async (t) => {
  const { cluster, server, put } = await start();
  for (let i = 0; i < 4; i++) await put(`large ${i}`, "x".repeat(300_000));
  for (let i = 0; i < 300; i++) await put(`key ${i}`, `value ${i};`.repeat(100));
  const responses = [];
  let isDone = false;
  void server
    .open("Maintenance/Snapshot", { write: (response) => responses.push(response) })
    .finally(() => (isDone = true));
  for (; !isDone; await turn()) cluster.pass(0);
  const { blob: checksum, remainingBytes } = responses.pop();
  const file = Buffer.concat(responses.map(({ blob }) => blob));
  t.deepEqual([checksum, remainingBytes], [createHash("sha256").update(file).digest(), 0]);
  t.true(responses.length > 1 && file.includes("value 299;"));
  t.true(
    responses.every(({ blob }) => blob.length < 600_000),
    "large values do not add up in one response",
  );
  let left = file.length;
  for (const response of responses) {
    left -= response.blob.length;
    t.is(response.remainingBytes, left);
  }
});

test("only a watch that asks for progress gets it, and only after ten minutes without an event", async (t) => {
  const { cluster, server, put } = await start();
  const responses = [];
  const call = new AbortController();
  const requests = async function* () {
    for (const [key, progressNotify] of [
      ["a", true],
      ["b", true],
      ["c", false],
    ])
      yield {
        requestUnion: {
          $case: "createRequest",
          value: whole(wire.WatchCreateRequest, { key: Buffer.from(key), progressNotify }),
        },
      };
  };
  const timers = cluster.timers.size;
  const served = server.open("Watch/Watch", {
    requests: requests(),
    write: (response) => void responses.push(response),
    signal: call.signal,
  });
  const after = async (ms) => {
    await turn();
    responses.length = 0;
    cluster.pass(ms);
    await turn();
    return responses.map(({ watchId, header, events }) => [watchId, header.revision, events.length]);
  };
  t.deepEqual(await after(599_999), []);
  await put("a", "1");
  t.deepEqual(await after(1), [[1, 2, 0]]);
  t.deepEqual(await after(600_000), [
    [0, 2, 0],
    [1, 2, 0],
  ]);
  call.abort();
  await served;
  t.deepEqual([await after(600_000), cluster.timers.size], [[], timers]);
});

test("a put that keeps its value is refused inside a nested transaction, and changes nothing", async (t) => {
  const { call, put, hash } = await start();
  await put("a", "1");
  const before = await hash();
  const txn = (success, failure = []) => ({ compare: [], success, failure });
  const nested = {
    request: { $case: "requestTxn", value: txn([], [putOp("a", "", { ignoreValue: true })]) },
  };
  await t.throwsAsync(call("KV/Txn", txn([putOp("b", "1"), nested])));
  await t.throwsAsync(call("KV/Txn", txn([putOp("b", "1"), {}])), { message: /key not found/ });
  t.is(await hash(), before);
});

test("a hash of several pages covers every key as of its start", async (t) => {
  const hashOf = async (changed, meanwhile) => {
    const { cluster, call, put, hash } = await start();
    const keys = [...Array.from({ length: 1_000 }, (_, i) => `${1_000 + i}`), "1999\0", "z"];
    for (let i = 0; i < keys.length; i += 125) {
      const success = keys.slice(i, i + 125).map((key) => putOp(key, key === changed ? "other" : "same"));
      await call("KV/Txn", { compare: [], success, failure: [] });
    }
    const hashing = hash();
    await turn();
    if (meanwhile) await put("z", "later");
    return cluster.outcomeOf(hashing, 0);
  };
  const usual = await hashOf();
  t.is(await hashOf(undefined, true), usual);
  t.not(await hashOf("1999\0"), usual);
});

test("a read is stale only if all its ranges allow it, and only a plain put states no version of the store", async (t) => {
  const { cluster, server, call } = await start();
  const other = await start(cluster, "b");
  const range = (more) => ({
    request: { $case: "requestRange", value: whole(wire.RangeRequest, { key: Buffer.from("a"), ...more }) },
  });
  const txn = (...success) => call("KV/Txn", { compare: [], success, failure: [] });
  const stale = range({ serializable: true });
  for (const [success, isFresh] of [
    [[stale], false],
    [[stale, range()], true],
    [[], true],
  ]) {
    const { header } = await other.put("a", "1");
    t.is((await txn(...success)).header.revision === header.revision, isFresh);
  }
  const { api } = server.backend;
  const [propose, versions] = [api.propose.bind(api), []];
  api.propose = (command) => versions.push(command.version) && propose(command);
  await txn(putOp("b", "1"));
  for (const more of [{}, { ignoreValue: true }]) await txn(putOp("b", "", more), range({ revision: 2 }));
  t.deepEqual(versions, [undefined, 2, 2]);
  for (const more of [{ sortTarget: 5 }, { sortOrder: 3 }, { sortOrder: -1 }])
    await t.throwsAsync(txn(range(more)), { message: /invalid sort/ });
});
