import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { needs } from "@coterie/test-support";
import test from "ava";
import * as wire from "../../src/gen/etcd.ts";
import { Client } from "../../src/run/client.ts";
import { copy } from "../../src/run/copy.ts";
import { boltFile } from "../../src/snapshot/bolt.ts";
import { startServer } from "../support/server.ts";

const { Acknowledged, AuthenticateRequest, AuthenticateResponse, Empty, NameRequest, UserRoleRequest } = wire;
const everything = { key: Buffer.from([0]), rangeEnd: Buffer.from([0]) };
const range = (client: Client) => client.call("KV/Range", wire.RangeRequest, wire.RangeResponse, everything);

function put(client: Client, key: string, lease = "0") {
  const value = Buffer.from(`value of ${key}`);
  return client.call("KV/Put", wire.PutRequest, wire.PutResponse, { key: Buffer.from(key), value, lease });
}

async function addUser(client: Client, name: string, role: string): Promise<void> {
  await client.call("Auth/UserAdd", wire.UserAddRequest, Acknowledged, { name, password: `of:${name}` });
  if (role !== "root") await client.call("Auth/RoleAdd", NameRequest, Acknowledged, { name: role });
  await client.call("Auth/UserGrantRole", UserRoleRequest, Acknowledged, { name, role });
}

test.serial(
  "users are limited to their permissions, and copy transfers keys, leases and users [slow]",
  async (t) => {
    await using server = await startServer();
    await using other = await startServer();
    using client = new Client(`http://${server.address}`);
    const { ID } = await client.call("Lease/LeaseGrant", wire.LeaseGrantRequest, wire.LeaseGrantResponse, {
      TTL: 99,
    });
    for (const key of ["a", "b", "c"]) await put(client, key, key === "b" ? ID : "0");
    await addUser(client, "root", "root");
    await addUser(client, "ann", "reader");
    const perm = { permType: 0, key: Buffer.from("a"), rangeEnd: Buffer.from("") } as const;
    const grant = { name: "reader", perm };
    await client.call("Auth/RoleGrantPermission", wire.RoleGrantRequest, Acknowledged, grant);

    await client.call("Auth/AuthEnable", Empty, Acknowledged);
    await t.throwsAsync(put(client, "a"), { message: "etcdserver: user name is empty" });
    const login = (name: string, password: string) =>
      client.call("Auth/Authenticate", AuthenticateRequest, AuthenticateResponse, { name, password });
    await t.throwsAsync(login("ann", "wrong"), { message: /authentication failed/ });
    const { token } = await login("ann", "of:ann");
    client.useToken(token);
    await t.throwsAsync(put(client, "a"), { message: "etcdserver: permission denied" });
    const one = { key: Buffer.from("a") };
    t.is((await client.call("KV/Range", wire.RangeRequest, wire.RangeResponse, one)).count, 1);
    client.useToken((await login("root", "of:root")).token);

    const args = [`--from=http://${server.address}`, `--to=http://${other.address}`, "--user=root:of:root"];
    await copy([...args, "--bump-revision=5"]);
    using target = new Client(`http://${other.address}`);
    t.like(await range(target), { kvs: (await range(client)).kvs, header: { revision: 9 } });
    t.like(await target.call("Auth/UserList", Empty, wire.NamesResponse), { names: ["ann", "root"] });
    for (const [more, message] of [
      ["--bump-revision=0", /is not empty/],
      ["--bump-revision=-1", /whole number/],
      ["--cert=c", /given together/],
      ["--to=nowhere", /more than once/],
    ] as const)
      await t.throwsAsync(copy([...args, more]), { message });
    await t.throwsAsync(copy(args.with(1, "--to=nowhere")), { message: /must be a URL/ });

    await client.call("Auth/UserChangePassword", AuthenticateRequest, Acknowledged, {
      name: "ann",
      password: "new",
    });
    client.useToken(token);
    await t.throwsAsync(range(client), { message: "etcdserver: invalid auth token" });
  },
);

test.serial("HTTP/1 is served on the same port", async (t) => {
  await using server = await startServer();
  using client = new Client(`http://${server.address}`);
  // The read returns once there is a leader.
  await range(client);
  t.deepEqual(await (await fetch(`http://${server.address}/health`)).json(), { health: "true", reason: "" });
  t.regex(await (await fetch(`http://${server.address}/metrics`)).text(), /^etcd_server_has_leader 1$/m);
  t.is((await fetch(`http://${server.address}/none`)).status, 404);
  const post = async (path: string, body: object, headers: Record<string, string> = {}) => {
    const request = { method: "POST", body: JSON.stringify(body), headers };
    const answer = await fetch(`http://${server.address}/v3/${path}`, request);
    return [answer.status, (await answer.json()) as wire.TxnResponse] as const;
  };
  const [key, value] = ["Zm9v", "YmFy"];
  t.is((await post("kv/put", { key, value }))[0], 200);
  const compare = [{ target: "CREATE", result: "GREATER", key, createRevision: "1" }];
  const [, told] = await post("kv/txn", { compare, success: [{ requestRange: { key } }] });
  t.like(told.responses[0], { response_range: { kvs: [{ key, value, create_revision: "2" }] } } as object);
  t.is((await post("kv/put", { value }))[0], 400);
  t.is((await post("kv/put", { key, value }, { origin: "http://elsewhere" }))[0], 403);
  t.like(await post("kv/put", { key, value: "A".repeat(9 << 20) }), [400, { code: 3 }]);
  const fromOtherSite = { headers: { origin: "http://elsewhere" } };
  t.is((await fetch(`http://${server.address}/metrics`, fromOtherSite)).status, 403);
});

const hasEtcdctl = spawnSync("etcdctl", ["version"]).status === 0;

needs(
  "etcdctl",
  hasEtcdctl,
  test.serial,
)("etcdctl can read a snapshot of any size", async (t) => {
  const directory = await mkdtemp(join(tmpdir(), "etcd-snapshot-"));
  for (const count of [0, 1, 9_000]) {
    const items = Array.from({ length: count }, (_, i) => {
      const key = Buffer.alloc(17);
      key.writeBigUInt64BE(BigInt(i + 2));
      return [key, Buffer.alloc(i === 7 ? 20_000 : i % 50)] as const;
    });
    const { bytes, pages } = await boltFile([{ name: "key", items: () => items }], async () => {});
    const data = Buffer.concat([...pages]);
    t.is(data.length, bytes);
    const file = join(directory, "db");
    await writeFile(file, Buffer.concat([data, createHash("sha256").update(data).digest()]));
    const { stdout, stderr } = spawnSync("etcdctl", ["snapshot", "status", file, "-w", "json"], {
      encoding: "utf8",
    });
    t.is(stderr, "");
    t.is((JSON.parse(stdout) as { totalKey: number }).totalKey, count);
  }
  await rm(directory, { recursive: true });
});
