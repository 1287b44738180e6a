import { once } from "node:events";
import { request } from "node:http";
import { connect } from "node:http2";
import { findLeaks } from "@coterie/test-support/leaks";
import test from "ava";
import * as wire from "../src/gen/etcd.ts";
import { startServer } from "./support/server.ts";

const ignore = () => {};
const large = Buffer.alloc(70_000);
const leaseOf = (name) => name.slice(1);
const whole = (codec, part) => ({ ...codec.decode(new Uint8Array(0)), ...part });

/** Starts a gRPC call, which the server ends or the caller leaves open. */
function start(session, path, codec, ...messages) {
  const headers = { ":method": "POST", ":path": path, "content-type": "application/grpc", hasleader: "true" };
  const stream = session.request({ ...headers, "grpc-timeout": "10M" }).on("error", ignore);
  for (const message of messages) {
    const bytes = codec.encode(whole(codec, message)).finish();
    const head = Buffer.alloc(5);
    head.writeUInt32BE(bytes.length, 1);
    stream.write(Buffer.concat([head, bytes]));
  }
  return stream;
}

const call = (...values) =>
  once(
    start(...values)
      .end()
      .resume(),
    "trailers",
  );
const put = (session, key, value, lease = "0") =>
  call(session, "/etcdserverpb.KV/Put", wire.PutRequest, { key: Buffer.from(key), value, lease });

async function visitByGrpc(name, address) {
  const session = connect(`http://${address}`).on("error", ignore);
  const [key, lease] = [Buffer.from(name), leaseOf(name)];
  const watch = (more) => ({
    requestUnion: { $case: "createRequest", value: whole(wire.WatchCreateRequest, { key, ...more }) },
  });
  const watches = [
    watch({ progressNotify: true, watchId: 7 }),
    watch({ rangeEnd: Buffer.from(`${name}0`), prevKv: true }),
    watch({ startRevision: 1 }),
    watch({ startRevision: 2 ** 40 }),
    { requestUnion: { $case: "cancelRequest", value: { watchId: 7 } } },
    { requestUnion: { $case: "progressRequest", value: {} } },
  ];
  await call(session, "/etcdserverpb.Lease/LeaseGrant", wire.LeaseGrantRequest, { ID: lease, TTL: 600 });
  await call(session, "/v3electionpb.Election/Campaign", wire.CampaignRequest, { name: key, lease });
  const streams = [
    start(session, "/etcdserverpb.Watch/Watch", wire.WatchRequest, ...watches),
    start(session, "/etcdserverpb.Watch/Watch", wire.WatchRequest, watch({})).end(),
    start(session, "/etcdserverpb.Lease/LeaseKeepAlive", wire.LeaseRequest, { ID: lease }),
    start(session, "/v3electionpb.Election/Observe", wire.LeaderRequest, { name: key }).end(),
    // The client never reads the rest of this response.
    start(session, "/etcdserverpb.KV/Range", wire.RangeRequest, { key: Buffer.from("large") }).end(),
    start(session, "/etcdserverpb.Maintenance/Snapshot", wire.Empty, {}).end(),
  ];
  await Promise.all(streams.map((stream) => once(stream, "response")));
  // These calls wait: for a lock that is held, and for the rest of a request.
  streams.push(
    start(session, "/v3lockpb.Lock/Lock", wire.LockRequest, { name: Buffer.from("held"), lease }).end(),
  );
  streams.push(start(session, "/etcdserverpb.KV/Put", wire.PutRequest));
  await put(session, name, key, lease);
  return {
    leave() {
      for (const stream of streams) stream.close(8);
      return new Promise((resolve) => session.close(resolve));
    },
  };
}

async function visitByJson(name, address, resident) {
  const post = (path, body) =>
    request(`http://${address}/v3/${path}`, { method: "POST", agent: false })
      .on("error", ignore)
      .end(JSON.stringify(body));
  const opened = async (...values) => (await once(post(...values), "response"))[0].on("error", ignore);
  const [key, lease] = [btoa(name), leaseOf(name)];
  await (await opened("lease/grant", { ID: lease, TTL: 600 })).toArray();
  const waiting = post("lock/lock", { name: btoa("held"), lease });
  const watching = await opened("watch", { create_request: { key, progress_notify: true } });
  return {
    leave: () => [waiting, watching].map((one) => one.destroy()),
    flood: () => put(resident, name, large, lease),
  };
}

test.serial("clients of gRPC and JSON leave nothing behind [slow]", async (t) => {
  await using server = await startServer();
  const resident = connect(`http://${server.address}`);
  const ask = async (path, body) =>
    (
      await fetch(`http://${server.address}/v3/${path}`, { method: "POST", body: JSON.stringify(body) })
    ).json();
  await put(resident, "large", large);
  await ask("lease/grant", { ID: 1e9, TTL: 600 });
  await ask("lock/lock", { name: btoa("held"), lease: 1e9 });
  const leaks = await findLeaks({
    clients: [visitByGrpc, visitByJson].map(
      (visit) =>
        ({ name }) =>
          visit(name, server.address, resident),
    ),
    // The store keeps up to 256 samples of recent revisions.
    bounds: [[/\{at,revision\}$/, 256]],
    async clean(names) {
      const revoke = (name) =>
        start(resident, "/etcdserverpb.Lease/LeaseRevoke", wire.LeaseRequest, { ID: leaseOf(name) });
      await Promise.all(names.map((name) => once(revoke(name).end().resume(), "close")));
      const { header } = await ask("kv/put", { key: btoa("last") });
      await ask("kv/compaction", { revision: header.revision, physical: true });
    },
  });
  resident.destroy();
  t.deepEqual(leaks, {});
});
