import test from "ava";
import { Calls } from "../../src/calls.ts";
import * as wire from "../../src/gen/etcd.ts";
import { CallCounts } from "../../src/monitoring/call-counts.ts";
import { addWatches } from "../../src/service/watches/watches.ts";
import { Cluster } from "../support/cluster.ts";
import { bytes, whole } from "../support/requests.ts";
import { Stream, turns } from "../support/watch-stream.ts";

const putting = ([key, value]) => whole(wire.PutRequest, { key: bytes(key), value: bytes(value) });
const keysOf = (key, end = "") => ({ key: bytes(key), rangeEnd: bytes(end) });

async function start() {
  const cluster = new Cluster();
  const server = await cluster.server("a");
  return {
    cluster,
    server,
    put: (key, value) => server.call("KV/Put", putting([key, value]), {}),
    remove: (key) => server.call("KV/DeleteRange", whole(wire.DeleteRangeRequest, keysOf(key)), {}),
    putAll(...entries) {
      const success = entries.map((entry) => ({ request: { $case: "requestPut", value: putting(entry) } }));
      return server.call("KV/Txn", { compare: [], success, failure: [] }, {});
    },
  };
}

test("watches get what they have asked for: keys, kinds of changes, earlier values and earlier revisions", async (t) => {
  const { server, put, putAll, remove } = await start();
  await put("a", "1");
  await put("b", "1");
  const stream = new Stream(server);
  await stream.create(keysOf("a"));
  await stream.create(keysOf("a", "c"), { prevKv: true, startRevision: 3 });
  await stream.create(keysOf("a", "\0"), { watchId: 7, filters: [0] });
  await stream.create(keysOf("", "\0"), { filters: [1] });
  t.deepEqual(stream.take(), ["0 created", "1 created", "1 b=1", "7 created", "2 created"]);
  await putAll(["a", "2"], ["b", "2"], ["c", "2"]);
  await remove("a");
  await turns();
  t.deepEqual(stream.take().toSorted(), [
    "0 a=2",
    "0 no a",
    "1 a=2 was 1 b=2 was 1",
    "1 no a was 2",
    "2 a=2 b=2 c=2",
    "7 no a",
  ]);
  await stream.create(keysOf("x"), { watchId: 7 });
  await stream.create(keysOf("b", "a"));
  t.deepEqual(stream.take(), [
    "-1 created canceled mvcc: duplicate watch ID provided on the WatchStream",
    "-1 created canceled mvcc: watcher range is empty",
  ]);
  await stream.cancel(0);
  await stream.cancel(0);
  await put("a", "3");
  await turns();
  t.deepEqual(stream.take().toSorted(), ["0 canceled", "1 a=3", "2 a=3"]);
  await server.call("KV/Compact", { revision: 4 }, {});
  await stream.create(keysOf("a"), { startRevision: 2 });
  t.deepEqual(stream.take(), [
    "3 created",
    "3 canceled etcdserver: mvcc: required revision has been compacted 4",
  ]);
});

test("a client that stops reading in the middle of a transaction misses nothing, and holds up no other client", async (t) => {
  const { server, put, putAll } = await start();
  const [slow, other] = [new Stream(server), new Stream(server)];
  await slow.create(keysOf("\0", "\0"), { fragment: true });
  await other.create(keysOf("\0", "\0"));
  for (const stream of [slow, other]) t.deepEqual(stream.take(), ["0 created"]);
  let read = () => {};
  slow.room = new Promise((resolve) => {
    read = resolve;
  });
  const long = "x".repeat(800_000);
  await putAll(["a", long], ["b", long], ["c", long], ["d", "end"]);
  await put("e", "1");
  await turns();
  t.deepEqual(slow.take(), ["0 more a=xxxxx b=xxxxx"]);
  t.deepEqual(other.take(), ["0 a=xxxxx b=xxxxx c=xxxxx d=end", "0 e=1"]);
  slow.room = undefined;
  read();
  await turns();
  t.deepEqual(slow.take(), ["0 c=xxxxx d=end", "0 e=1"]);
});

test("a watch can start at revision 1 of a new store, and at the compacted revision", async (t) => {
  const { server, put, remove } = await start();
  const stream = new Stream(server);
  await stream.create(keysOf("a"), { startRevision: 1 });
  await put("a", "1");
  await put("a", "2");
  await remove("a");
  await put("a", "3");
  await turns();
  t.deepEqual(stream.take(), ["0 created", "0 a=1", "0 a=2", "0 no a", "0 a=3"]);
  await server.call("KV/Compact", { revision: 3 }, {});
  await stream.create(keysOf("a"), { startRevision: 3, prevKv: true });
  t.deepEqual(stream.take(), ["1 created", "1 a=2", "1 no a was 2", "1 a=3"]);
  await server.call("KV/Compact", { revision: 4 }, {});
  await stream.create(keysOf("a"), { startRevision: 4, prevKv: true });
  t.deepEqual(stream.take(), ["2 created", "2 no a", "2 a=3"]);
});

test("a negative start revision is rejected, and a future one holds back events and progress", async (t) => {
  const { server, put } = await start();
  const stream = new Stream(server);
  await stream.requestProgress();
  await stream.create(keysOf("a"), { startRevision: -1 });
  await stream.create(keysOf("a"), { startRevision: 3 });
  await put("a", "1");
  await stream.requestProgress();
  t.deepEqual(stream.take(), [
    "-1 created canceled etcdserver: mvcc: required revision has been compacted",
    "0 created",
  ]);
  await put("a", "2");
  await stream.requestProgress();
  t.deepEqual(stream.take(), ["0 a=2", "-1 progress 3"]);
});

test("requested progress comes after the events of all watches, and before later events", async (t) => {
  const { server, put } = await start();
  for (const key of ["a", "b", "a", "b", "c"]) await put(key, "1");
  const stream = new Stream(server);
  const read = stream.pause();
  await stream.create(keysOf("a"), { startRevision: 1 });
  await stream.requestProgress();
  await stream.create(keysOf("b"), { startRevision: 1 });
  await put("b", "2");
  await read();
  t.deepEqual(stream.take(), [
    ...["0 created", "0 a=1", "1 created", "0 a=1"],
    ...["1 b=1", "1 b=1", "1 b=2", "-1 progress 7"],
  ]);
});

test("periodic progress goes to watches that have asked for it, had no events, and have caught up", async (t) => {
  const { cluster, server, put } = await start();
  server.backend.progressMs = 5_000;
  const stream = new Stream(server);
  for (const key of ["a", "b"]) await stream.create(keysOf(key), { progressNotify: true });
  await stream.create(keysOf("c"));
  await stream.create(keysOf("d"), { progressNotify: true, startRevision: 100 });
  stream.take();
  const interval = async () => {
    await turns();
    cluster.pass(5_000);
    await turns();
    return stream.take();
  };
  await put("a", "1");
  t.deepEqual(await interval(), ["0 a=1", "1 progress 2"]);
  t.deepEqual(await interval(), ["0 progress 2", "1 progress 2"]);
  const read = stream.pause();
  await put("a", "2");
  await put("b", "2");
  t.deepEqual([...(await interval()), ...(await interval())], ["0 a=2"]);
  await read();
  t.deepEqual(stream.take(), ["0 progress 3", "1 progress 3", "1 b=2"]);
});

test("the last fragment ends a revision even if the rest of it is filtered out", async (t) => {
  const { server, put } = await start();
  await put("z", "1");
  const stream = new Stream(server);
  await stream.create(keysOf("\0", "\0"), { fragment: true, filters: [1] });
  const long = ["a", "b"].map((key) => ({ $case: "requestPut", value: putting([key, "x".repeat(800_000)]) }));
  const removal = { $case: "requestDeleteRange", value: whole(wire.DeleteRangeRequest, keysOf("z")) };
  const success = [...long, removal].map((request) => ({ request }));
  await server.call("KV/Txn", { compare: [], success, failure: [] }, {});
  await turns();
  t.deepEqual(stream.take(), ["0 created", "0 a=xxxxx b=xxxxx"]);
});

test("a stream that requires a leader ends after three seconds without one, and other streams stay open", async (t) => {
  const { cluster, server } = await start();
  let hasLeader = true;
  const calls = new Calls(new CallCounts(() => 0), () => hasLeader, server.backend.host.clock);
  addWatches(calls, server.backend);
  const ended = [];
  const open = (...headers) => {
    const call = {
      headers: new Map([[":path", "/etcdserverpb.Watch/Watch"], ...headers]),
      // The client sends no more requests, which does not end a watch.
      listen: (_, onEnd) => onEnd(),
      close(code, text) {
        ended.push(`${code} ${text}`);
        call.onClosed();
      },
    };
    void calls.serve(call);
  };
  open(["hasleader", "true"]);
  open();
  for (const next of [true, false, false, true, false, false, false]) {
    await turns();
    t.deepEqual(ended, []);
    hasLeader = next;
    cluster.pass(1_000);
  }
  await turns();
  t.deepEqual(ended, ["14 etcdserver: no leader"]);
  t.deepEqual([cluster.timers.size, server.backend.store.metrics().store_watches_waiting], [0, 1]);

  // A new stream waits for an election. During a longer outage, it is rejected at once.
  const count = async (ms) => {
    cluster.pass(ms);
    await turns();
    return ended.length;
  };
  open(["hasleader", "true"]);
  t.is(await count(500), 1);
  hasLeader = true;
  t.is(await count(500), 1);
  hasLeader = false;
  open(["hasleader", "true"]);
  t.deepEqual([await count(1_900), await count(100)], [1, 2]);
  open(["hasleader", "true"]);
  t.is(await count(0), 3);
});

test("a new watch never takes the id of an open one, and nothing follows a cancellation while the client is slow", async (t) => {
  const { server, put } = await start();
  const stream = new Stream(server);
  for (const watchId of [1, 2, 0, 0]) await stream.create(keysOf(watchId === 1 ? "a" : "b"), { watchId });
  t.deepEqual(stream.take(), ["1 created", "2 created", "0 created", "3 created"]);
  const read = stream.pause();
  for (const value of "123") await put("a", value);
  await stream.cancel(1);
  await read();
  t.deepEqual(stream.take(), ["1 a=1", "1 canceled"]);
});

test("periodic progress begins again for a new watch after the last one has ended, and each request gets its own", async (t) => {
  const { cluster, server } = await start();
  const stream = new Stream(server);
  await stream.create(keysOf("a"), { progressNotify: true });
  await stream.cancel(0);
  await cluster.run(2, 600_000);
  t.is(cluster.timers.size, 0);
  for (const key of "ab") await stream.create(keysOf(key), { progressNotify: true });
  stream.take();
  t.is(cluster.timers.size, 1);
  await cluster.run(1, 600_000);
  t.deepEqual(stream.take(), ["1 progress 1", "2 progress 1"]);
  const read = stream.pause();
  for (let i = 0; i < 3; i++) await stream.requestProgress();
  await read();
  t.deepEqual(stream.take(), Array(3).fill("-1 progress 1"));
});

test("the previous value of a key that a transaction changes twice is that of the previous revision", async (t) => {
  const { server, put } = await start();
  await put("a", "1");
  const stream = new Stream(server);
  await stream.create(keysOf("a"), { prevKv: true });
  const success = [
    { $case: "requestPut", value: putting(["a", "2"]) },
    { $case: "requestDeleteRange", value: whole(wire.DeleteRangeRequest, keysOf("a", "\0")) },
  ].map((request) => ({ request }));
  await server.call("KV/Txn", { compare: [], success, failure: [] }, {});
  await turns();
  t.deepEqual(stream.take(), ["0 created", "0 a=2 was 1 no a was 1"]);
});

test("a watch does not read the changes of other keys, and their compaction does not end it", async (t) => {
  const { server, put } = await start();
  const { api } = server.backend;
  const { follow } = api;
  let reads = 0;
  api.follow = (...args) => {
    const position = follow(...args);
    const { next } = position;
    return Object.assign(position, { next: () => ++reads && next() });
  };
  const stream = new Stream(server);
  await stream.create(keysOf("a"));
  for (let i = 0; i < 5; i++) await put("b", "1");
  await server.call("KV/Compact", { revision: api.revision, physical: false }, {});
  await put("a", "1");
  await turns();
  t.deepEqual(stream.take(), ["0 created", "0 a=1"]);
  t.is(reads, 1);
});
