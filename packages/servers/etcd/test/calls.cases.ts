// The way from the bytes of a call to its handler, and back to its status.
import { BinaryWriter } from "@bufbuild/protobuf/wire";
import test from "ava";
import { Calls } from "../src/calls.ts";
import * as wire from "../src/gen/etcd.ts";
import { decodeLeniently } from "../src/lenient-decode.ts";
import { CallCounts } from "../src/monitoring/call-counts.ts";
import { addGrpcHealth } from "../src/monitoring/health.ts";
import { addServices } from "../src/server.ts";
import { Members } from "../src/service/members.ts";
import { Cluster } from "./support/cluster.ts";
import { bytes, whole } from "./support/requests.ts";
import { turns } from "./support/watch-stream.ts";

const encoded = (codec, part) => codec.encode(whole(codec, part)).finish();
const needsLeader = [["hasleader", "true"]];
const watching = encoded(wire.WatchRequest, {
  requestUnion: { $case: "createRequest", value: whole(wire.WatchCreateRequest, { progressNotify: true }) },
});

async function start() {
  const cluster = new Cluster();
  const { backend } = await cluster.server("1");
  const [state, counts] = [{ hasLeader: true }, new CallCounts()];
  const calls = new Calls(counts, () => state.hasLeader, backend.host.clock);
  addServices(calls, backend, new Members(backend, ["a"], {}));
  addGrpcHealth(calls);
  /** Begins a call. `status` is set when the server ends it, and `isServed` when the handler has returned. */
  const open = (path, messages = [], headers = []) => {
    const call = {
      headers: new Map([[":path", path.startsWith("/") ? path : `/etcdserverpb.${path}`], ...headers]),
      responses: [],
      listen(onMessage, onEnd) {
        Object.assign(call, { onMessage, onEnd });
        for (const message of messages) onMessage(message);
      },
      write: (response) => void call.responses.push(response),
      close(code = 0) {
        call.status ??= code;
        call.cancel();
      },
      cancel() {
        call.isClosed = true;
        call.onClosed?.();
      },
    };
    void calls.serve(call).then(() => (call.isServed = true));
    return call;
  };
  return { cluster, backend, calls, counts, state, open };
}

test("every call ends with a status, and is counted under it", async (t) => {
  const { backend, counts, open } = await start();
  const all = [
    open("KV/Put", [encoded(wire.PutRequest, { key: bytes("a") })]),
    open("KV/Put", [encoded(wire.PutRequest, {})]),
    open("KV/Put", [Buffer.from([0xff])]),
    open("KV/Put"),
    open("KV/None"),
    open("/grpc.health.v1.Health/Check", [encoded(wire.HealthRequest, { service: "other" })]),
  ];
  all[3].onEnd();
  await turns();
  t.deepEqual(
    all.map(({ status, responses }) => `${status} ${responses.length}`),
    ["0 1", "3 0", "13 0", "0 0", "12 0", "5 0"],
  );
  t.deepEqual(Object.fromEntries(counts.of("KV/Put").handled), { OK: 2, InvalidArgument: 1, Internal: 1 });
  t.deepEqual([backend.api.revision, counts.byPath.has("KV/None")], [2, false]);
});

test("a token may come in either header", async (t) => {
  const { calls, open } = await start();
  const tokens = [];
  calls.unary("KV/Who", wire.Empty, wire.Empty, async (_, { token }) => tokens.push(token));
  for (const name of ["token", "authorization", "other"]) open("KV/Who", [Buffer.alloc(0)], [[name, name]]);
  await turns();
  t.deepEqual(tokens, ["token", "authorization", undefined]);
});

test("a stream that is cancelled at any time ends its handler, and leaves no timer", async (t) => {
  for (const [path, message] of [
    ["Watch/Watch", watching],
    ["Lease/LeaseKeepAlive", encoded(wire.LeaseRequest, { ID: "7" })],
    ["Election/Observe", encoded(wire.LeaderRequest, { name: bytes("e") })],
    ["/grpc.health.v1.Health/Watch", encoded(wire.HealthRequest, {})],
  ])
    for (const ticks of [0, 1, 2, 3, 4, 5, 6, 8, 12, 100]) {
      const { cluster, open } = await start();
      const call = open(path, [message], needsLeader);
      for (let i = 0; i < ticks; i++) await undefined;
      t.is(call.status, undefined);
      call.cancel();
      await turns();
      t.deepEqual([call.isServed, cluster.timers.size], [true, 0], `${path} after ${ticks} ticks`);
    }
});

test("a renewal that fails ends its stream at once, and so does a store that stops", async (t) => {
  const { cluster, backend, open } = await start();
  const watch = open("Watch/Watch", [watching]);
  cluster.onStep = () => {
    throw new Error("no majority");
  };
  const renewals = open("Lease/LeaseKeepAlive", [encoded(wire.LeaseRequest, { ID: "7" })]);
  await turns();
  t.deepEqual([renewals.status, renewals.responses, watch.status], [14, [], undefined]);
  await backend.store[Symbol.asyncDispose]();
  await turns();
  t.deepEqual([watch.status, cluster.timers.size], [14, 0]);
});

test("without a leader, the calls that require one fail, whichever other streams have come and gone", async (t) => {
  const { cluster, backend, state, open } = await start();
  const stream = () => open("Watch/Watch", [watching], needsLeader);
  const put = () => open("KV/Put", [encoded(wire.PutRequest, { key: bytes("a") })], needsLeader);
  stream().cancel();
  await turns();
  const streams = [stream(), stream(), stream()];
  streams[0].cancel();
  state.hasLeader = false;
  const refused = put();
  await cluster.run(4, 1_000);
  t.deepEqual([streams[1].status, streams[2].status, refused.status, backend.api.revision], [14, 14, 14, 1]);
  const elected = put();
  await cluster.run(1, 1_000);
  state.hasLeader = true;
  await cluster.run(1, 25);
  t.deepEqual([elected.status, cluster.timers.size], [0, 0]);
});

test("numbers beyond 53 bits become the nearest safe ones at any depth, and ids of leases stay exact", (t) => {
  const [largest, safe] = [2n ** 63n - 1n, Number.MAX_SAFE_INTEGER];
  const message = (...fields) => {
    const writer = new BinaryWriter();
    for (const [number, value] of fields)
      if (typeof value === "bigint") writer.tag(number, 0).int64(value);
      else writer.tag(number, 2).bytes(value);
    return writer.finish();
  };
  const range = message([3, largest], [4, -largest], [10, 5n]);
  const request = message([2, message([2, message([3, largest])])], [2, message([1, range])]);
  t.like(
    decodeLeniently(wire.TxnRequest, request).success.map(({ request: { value } }) => value),
    [{ lease: `${largest}` }, { limit: safe, revision: -safe, minModRevision: 5 }],
  );
  t.deepEqual(decodeLeniently(wire.LeaseGrantRequest, message([2, largest], [1, largest])), {
    TTL: safe,
    ID: `${largest}`,
  });
  const limits = (count) => message(...Array(count).fill([3, largest]));
  t.is(decodeLeniently(wire.RangeRequest, limits(32)).limit, safe);
  t.throws(() => decodeLeniently(wire.RangeRequest, limits(33)));
  t.throws(() => decodeLeniently(wire.TxnRequest, request.subarray(0, -1)));
});
