import { needs } from "@coterie/test-support";
import * as grpc from "@grpc/grpc-js";
import test from "ava";
import * as wire from "../src/gen/etcd.ts";
import { hasEtcd, Original } from "./support/original.ts";
import { startServer } from "./support/server.ts";

const [wide, negative, largest] = ["7587888058889444866", "-9223372036854775807", "9223372036854775807"];
const key = btoa("a");

/** Requests in JSON, and a part of each response. */
const story = [
  ["lease/keepalive", { ID: wide }, { result: { ID: wide, TTL: undefined } }],
  ["kv/put", { key, lease: wide }, { code: 5 }],
  ["lease/grant", `{"ID": ${wide}, "TTL": 9000000000}`, { ID: wide, TTL: "9000000000" }],
  ["lease/grant", { ID: negative, TTL: 60 }, { ID: negative }],
  ["lease/grant", { ID: "7587888058889444867", TTL: 60 }, { TTL: "60" }],
  ["lease/grant", { TTL: largest }, { code: 11 }],
  ["kv/put", { key, lease: wide }, {}],
  ["kv/put", { key, value: key, ignore_lease: true }, {}],
  ["lease/revoke", { ID: "7587888058889444867" }, {}],
  ["kv/range", { key }, { kvs: [{ lease: wide }] }],
  ["kv/txn", { compare: [{ key, target: "LEASE", lease: wide }] }, { succeeded: true }],
  ["kv/txn", { compare: [{ key, target: "LEASE", lease: "7587888058889444867" }] }, { succeeded: undefined }],
  [
    "kv/txn",
    {
      compare: [{ key, target: "MOD", result: "LESS", mod_revision: largest }],
      success: [
        { request_put: { key: btoa("b"), lease: negative } },
        { request_range: { key, revision: 2 } },
      ],
    },
    {
      responses: [
        { response_put: { header: { revision: "4" } } },
        { response_range: { kvs: [{ mod_revision: "2" }] } },
      ],
    },
  ],
  ["lease/timetolive", { ID: negative, keys: true }, { keys: [btoa("b")] }],
  ["lease/keepalive", { ID: negative }, { result: { ID: negative, TTL: "60" } }],
  ["lock/lock", { name: key, lease: wide }, { key: btoa(`a/${BigInt(wide).toString(16)}`) }],
  ["lease/revoke", { ID: wide }, {}],
  ["lease/leases", {}, { leases: [{ ID: negative }] }],
  ["kv/range", { key }, { kvs: undefined }],
  ["kv/range", { key, revision: largest }, { code: 11 }],
  ["auth/user/add", { name: "ann", password: "secret" }, {}],
  ["auth/role/add", { name: "writer" }, {}],
  ["auth/role/grant", { name: "writer", perm: { permType: "WRITE", key } }, {}],
  ["auth/user/grant", { user: "ann", role: "writer" }, {}],
  ["auth/user/get", { name: "ann" }, { roles: ["writer"] }],
  ["auth/user/list", {}, { users: ["ann"] }],
  ["auth/role/get", { role: "writer" }, { perm: [{ permType: "WRITE", key }] }],
  ["auth/role/delete", { role: "writer" }, {}],
  ["auth/role/list", {}, { roles: undefined }],
];

const servers = { "this server": startServer, etcd: () => Original.start() };
for (const [name, start] of Object.entries(servers))
  needs(
    "etcd",
    name !== "etcd" || hasEtcd,
    test.serial,
  )(`${name} serves 64-bit numbers, leases and users in JSON [slow]`, async (t) => {
    await using server = await start();
    for (const [path, request, expected] of story) {
      const body = typeof request === "string" ? request : JSON.stringify(request);
      const response = await fetch(`http://${server.address}/v3/${path}`, { method: "POST", body });
      t.like(await response.json(), { code: undefined, ...expected }, `${path} ${body}`);
    }
  });

test.serial("the role root shows all keys, as in etcd 3.6", async (t) => {
  await using server = await startServer();
  const post = async (path, request) =>
    (
      await fetch(`http://${server.address}/v3/auth/${path}`, {
        method: "POST",
        body: JSON.stringify(request),
      })
    ).json();
  await post("role/add", { name: "root" });
  t.deepEqual((await post("role/get", { role: "root" })).perm, [
    { permType: "READWRITE", range_end: "AA==" },
  ]);
  t.like(await post("role/grant", { name: "root" }), { message: "etcdserver: permission not given" });
});

test.serial("requests may be compressed with gzip, within the limit for their size", async (t) => {
  await using server = await startServer({ requestBytesMax: 10_000 });
  const options = { "grpc.default_compression_algorithm": grpc.compressionAlgorithms.gzip };
  const client = new grpc.Client(server.address, grpc.credentials.createInsecure(), options);
  t.teardown(() => client.close());
  const put = (bytes) => {
    const message = wire.PutRequest.encode(wire.PutRequest.fromJSON({ key, value: btoa("x".repeat(bytes)) }));
    const { promise, resolve } = Promise.withResolvers();
    const end = (error, response) => resolve(error?.code ?? response.header.revision);
    client.makeUnaryRequest(
      "/etcdserverpb.KV/Put",
      Buffer.from,
      wire.PutResponse.decode,
      message.finish(),
      end,
    );
    return promise;
  };
  t.deepEqual([await put(9_000), await put(11_000)], [2, grpc.status.RESOURCE_EXHAUSTED]);
});
