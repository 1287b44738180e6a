import { needs } from "@coterie/test-support";
import * as grpc from "@grpc/grpc-js";
import test from "ava";
import type { Calls, Codec } from "../../src/calls.ts";
import * as wire from "../../src/gen/etcd.ts";
import { addServices } from "../../src/server.ts";
import type { Backend } from "../../src/service/backend.ts";
import { Members } from "../../src/service/members.ts";
import { hasEtcd, Original } from "../support/original.ts";
import { startServer } from "../support/server.ts";

/** The callers, in the order of the letters in the table. */
const callers = ["(not logged in)", "plain", "reader", "writer", "both", "root"] as const;

interface Row {
  readonly call: string;
  readonly about?: string;
  /** For each caller: `+` allowed, `L` must log in first, `-` permission denied, as in the newest etcd. */
  readonly may: string;
  /** The result of etcd 3.4.23, where it has a leak or responds differently. */
  readonly before?: string;
  /** Builds the request. `root` may prepare the data that it needs. */
  request(root: Caller, name: string): object | Promise<object>;
}

const bytes = (text: string): Uint8Array => Buffer.from(text);
const one = { key: bytes("k/a"), value: bytes("v") };
const below = { key: bytes("k/"), rangeEnd: bytes("k0") };
const unknown = { name: "unknown" };
const member = { ID: "1" };

// biome-ignore lint/suspicious/noExplicitAny: each call has messages of its own.
type AnyCodec = Codec<any>;
const codecs = new Map<string, { readonly requests: AnyCodec; readonly responses: AnyCodec }>();
const note = (path: string, requests: AnyCodec, responses: AnyCodec): void =>
  void codecs.set(path, { requests, responses });
addServices({ unary: note, stream: note } as unknown as Calls, {} as Backend, Members.prototype);

const packages: Readonly<Record<string, string>> = { Lock: "v3lockpb", Election: "v3electionpb" };

class Caller implements Disposable {
  readonly #client: grpc.Client;
  readonly #metadata = new grpc.Metadata();

  constructor(address: string, token?: string) {
    this.#client = new grpc.Client(address, grpc.credentials.createInsecure());
    if (token !== undefined) this.#metadata.set("token", token);
  }

  /** Resolves with the first response. On the wire a unary call is a stream with one message. */
  // biome-ignore lint/suspicious/noExplicitAny: each call has messages of its own.
  ask(path: string, request: object): Promise<any> {
    const { requests, responses } = codecs.get(path)!;
    const call = this.#client.makeBidiStreamRequest<object, unknown>(
      `/${packages[path.split("/")[0]!] ?? "etcdserverpb"}.${path}`,
      (message) => Buffer.from(requests.encode(whole(requests, message)).finish()),
      (data) => responses.decode(data),
      this.#metadata,
    );
    return new Promise((resolve, reject) => {
      call.on("error", reject);
      call.on("end", () => resolve(undefined));
      call.on("data", (response) => {
        resolve(response);
        call.cancel();
      });
      call.write(request);
      if (path !== "Watch/Watch") call.end();
    });
  }

  [Symbol.dispose](): void {
    this.#client.close();
  }
}

const whole = (codec: AnyCodec, part: object): object => ({ ...codec.decode(new Uint8Array(0)), ...part });
const put = (more: Partial<wire.PutRequest> = {}): wire.RequestOp => ({
  request: { $case: "requestPut", value: whole(wire.PutRequest, { ...one, ...more }) as wire.PutRequest },
});
const range: wire.RequestOp = {
  request: { $case: "requestRange", value: whole(wire.RangeRequest, below) as wire.RangeRequest },
};
const remove = (prevKv: boolean): wire.RequestOp => ({
  request: { $case: "requestDeleteRange", value: { ...below, prevKv } },
});
const within = (success: wire.RequestOp[]): wire.RequestOp => ({
  request: { $case: "requestTxn", value: { compare: [], success: [], failure: success } },
});
const compare = [whole(wire.Compare, one)];

/** The ids that etcd generates exceed a JavaScript number. */
const ID = "4711";

/** Creates a lease with exactly these keys. */
async function leaseOf(root: Caller, ...keys: string[]): Promise<string> {
  await root.ask("Lease/LeaseRevoke", { ID }).catch(() => {});
  await root.ask("Lease/LeaseGrant", { TTL: 600, ID });
  for (const key of keys) await root.ask("KV/Put", { key: bytes(key), lease: ID });
  return ID;
}

/** Makes root the leader of an election and returns its key. */
async function leaderOf(root: Caller, name: string) {
  const lease = await leaseOf(root);
  const { leader } = await root.ask("Election/Campaign", { name: bytes(`k/${name}`), lease });
  return leader;
}

const table: readonly Row[] = [
  { call: "KV/Range", may: "L-+-++", request: () => below },
  { call: "KV/Put", may: "L--+++", request: () => one },
  { call: "KV/Put", about: "prev_kv", may: "L---++", request: () => ({ ...one, prevKv: true }) },
  {
    call: "KV/Put",
    about: "ignore_value and prev_kv",
    may: "L---++",
    request: async (root) => {
      await root.ask("KV/Put", one);
      return { key: one.key, ignoreValue: true, prevKv: true };
    },
  },
  {
    call: "KV/Put",
    about: "a lease with another's key",
    may: "L----+",
    request: async (root) => ({ ...one, lease: await leaseOf(root, "secret") }),
  },
  {
    call: "KV/Put",
    about: "ignore_lease",
    may: "L--+++",
    request: async (root) => {
      await leaseOf(root, "k/a", "secret");
      return { ...one, ignoreLease: true };
    },
  },
  { call: "KV/DeleteRange", may: "L--+++", request: () => below },
  { call: "KV/DeleteRange", about: "prev_kv", may: "L---++", request: () => ({ ...below, prevKv: true }) },
  { call: "KV/Txn", about: "range", may: "L-+-++", request: () => ({ success: [range] }) },
  { call: "KV/Txn", about: "compare", may: "L-+-++", request: () => ({ compare }) },
  { call: "KV/Txn", about: "put", may: "L--+++", request: () => ({ success: [put()] }) },
  { call: "KV/Txn", about: "compare, put", may: "L---++", request: () => ({ compare, success: [put()] }) },
  {
    call: "KV/Txn",
    about: "put with prev_kv",
    may: "L---++",
    before: "L--+++",
    request: () => ({ success: [put({ prevKv: true })] }),
  },
  {
    call: "KV/Txn",
    about: "nested put with prev_kv in a branch that is not taken",
    may: "L---++",
    before: "++++++",
    request: () => ({ success: [within([put({ prevKv: true })])] }),
  },
  {
    call: "KV/Txn",
    about: "put to a lease with another's key",
    may: "L----+",
    before: "L--+++",
    request: async (root) => ({ success: [put({ lease: await leaseOf(root, "secret") })] }),
  },
  {
    call: "KV/Txn",
    about: "nested put to a lease with another's key",
    may: "L----+",
    before: "++++++",
    request: async (root) => ({ success: [within([put({ lease: await leaseOf(root, "secret") })])] }),
  },
  { call: "KV/Txn", about: "delete", may: "L--+++", request: () => ({ failure: [remove(false)] }) },
  {
    call: "KV/Txn",
    about: "delete with prev_kv",
    may: "L---++",
    request: () => ({ failure: [remove(true)] }),
  },
  { call: "KV/Compact", may: "L----+", before: "++++++", request: () => ({ revision: 1 }) },
  {
    call: "Watch/Watch",
    may: "L-+-++",
    request: () => ({
      requestUnion: { $case: "createRequest", value: whole(wire.WatchCreateRequest, below) },
    }),
  },
  { call: "Lease/LeaseGrant", may: "L+++++", before: "++++++", request: () => ({ TTL: 60 }) },
  {
    call: "Lease/LeaseRevoke",
    about: "without keys",
    may: "L+++++",
    before: "++++++",
    request: async (root) => ({ ID: await leaseOf(root) }),
  },
  { call: "Lease/LeaseRevoke", may: "L--+++", request: async (root) => ({ ID: await leaseOf(root, "k/a") }) },
  {
    call: "Lease/LeaseKeepAlive",
    about: "without keys",
    may: "L+++++",
    before: "++++++",
    request: async (root) => ({ ID: await leaseOf(root) }),
  },
  {
    call: "Lease/LeaseKeepAlive",
    may: "L--+++",
    before: "++++++",
    request: async (root) => ({ ID: await leaseOf(root, "k/a") }),
  },
  {
    call: "Lease/LeaseTimeToLive",
    may: "L+++++",
    before: "++++++",
    request: async (root) => ({ ID: await leaseOf(root, "secret") }),
  },
  {
    call: "Lease/LeaseTimeToLive",
    about: "with the names of keys",
    may: "L-+-++",
    before: "++++++",
    request: async (root) => ({ ID: await leaseOf(root, "k/a"), keys: true }),
  },
  {
    call: "Lease/LeaseLeases",
    may: "L-+-++",
    before: "++++++",
    request: async (root) => {
      await leaseOf(root, "k/a");
      return {};
    },
  },
  { call: "Cluster/MemberList", may: "L+++++", before: "++++++", request: () => ({}) },
  {
    call: "Cluster/MemberAdd",
    may: "L----+",
    // etcd checks permissions before it rejects a member that already exists.
    request: async (root) => {
      const { members } = await root.ask("Cluster/MemberList", {});
      return { peerURLs: members[0].peerURLs };
    },
  },
  { call: "Cluster/MemberRemove", may: "L----+", request: () => member },
  { call: "Cluster/MemberPromote", may: "L----+", request: () => member },
  {
    call: "Cluster/MemberUpdate",
    may: "L----+",
    request: () => ({ ...member, peerURLs: ["http://127.0.0.1:1"] }),
  },
  { call: "Maintenance/Status", may: "L+++++", before: "++++++", request: () => ({}) },
  { call: "Maintenance/Alarm", may: "L+++++", before: "++++++", request: () => ({}) },
  {
    call: "Maintenance/Alarm",
    about: "clear",
    may: "L----+",
    before: "++++++",
    request: () => ({ action: 2 }),
  },
  { call: "Maintenance/Defragment", may: "L----+", request: () => ({}) },
  { call: "Maintenance/Downgrade", may: "L----+", before: "++++++", request: () => ({}) },
  { call: "Maintenance/Import", may: "L----+", before: "++++++", request: () => ({}) },
  { call: "Maintenance/Hash", may: "L----+", request: () => ({}) },
  { call: "Maintenance/HashKV", may: "L----+", request: () => ({}) },
  { call: "Maintenance/Snapshot", may: "L----+", request: () => ({}) },
  { call: "Maintenance/MoveLeader", may: "L----+", before: "++++++", request: () => member },
  {
    call: "Auth/Authenticate",
    may: "++++++",
    request: (_, name) => ({ name, password: "x" }),
  },
  { call: "Auth/AuthStatus", may: "++++++", request: () => ({}) },
  { call: "Auth/AuthEnable", may: "L----+", request: () => ({}) },
  { call: "Auth/UserAdd", may: "L----+", request: () => ({ name: "plain", password: "x" }) },
  { call: "Auth/UserGet", about: "oneself", may: "L+++++", request: (_, name) => ({ name }) },
  { call: "Auth/UserGet", about: "another", may: "L----+", request: () => unknown },
  { call: "Auth/UserList", may: "L----+", request: () => ({}) },
  { call: "Auth/UserDelete", may: "L----+", request: () => unknown },
  {
    call: "Auth/UserChangePassword",
    about: "not even one's own",
    may: "L----+",
    request: (_, name) => ({ name: name === "root" ? "unknown" : name, password: "y" }),
  },
  { call: "Auth/UserGrantRole", may: "L----+", request: () => ({ name: "plain", role: "unknown" }) },
  { call: "Auth/UserRevokeRole", may: "L----+", request: () => ({ name: "plain", role: "unknown" }) },
  { call: "Auth/RoleAdd", may: "L----+", request: () => ({ name: "reader" }) },
  { call: "Auth/RoleGet", about: "one's own", may: "L-+-++", request: () => ({ name: "reader" }) },
  { call: "Auth/RoleList", may: "L----+", request: () => ({}) },
  { call: "Auth/RoleDelete", may: "L----+", request: () => unknown },
  {
    call: "Auth/RoleGrantPermission",
    may: "L----+",
    request: () => ({ name: "unknown", perm: { permType: 0, ...below } }),
  },
  {
    call: "Auth/RoleRevokePermission",
    may: "L----+",
    request: () => ({ role: "unknown", ...below }),
  },
  { call: "Lock/Lock", may: "L---++", request: (_, name) => ({ name: bytes(`k/lock/${name}`) }) },
  {
    call: "Lock/Lock",
    about: "a lease with another's key",
    may: "L----+",
    before: "L---++",
    request: async (root, name) => ({
      name: bytes(`k/lock/leased/${name}`),
      lease: await leaseOf(root, "secret"),
    }),
  },
  { call: "Lock/Unlock", may: "L--+++", request: () => one },
  { call: "Election/Campaign", may: "L---++", request: (_, name) => ({ name: bytes(`k/own/${name}`) }) },
  {
    call: "Election/Proclaim",
    may: "L---++",
    request: async (root, name) => ({ leader: await leaderOf(root, `proclaim/${name}`), value: bytes("w") }),
  },
  {
    call: "Election/Resign",
    may: "L---++",
    request: async (root, name) => ({ leader: await leaderOf(root, `resign/${name}`) }),
  },
  {
    call: "Election/Leader",
    may: "L-+-++",
    request: async (root, name) => ({ name: (await leaderOf(root, `leader/${name}`)).name }),
  },
  {
    call: "Election/Observe",
    may: "L-+-++",
    // etcd closes the stream without an error.
    before: "++++++",
    request: async (root, name) => ({ name: (await leaderOf(root, `observe/${name}`)).name }),
  },
  // Must be last, because it turns off authentication.
  { call: "Auth/AuthDisable", may: "L----+", request: () => ({}) },
];

async function addUsers(root: Caller): Promise<void> {
  const roles = { reader: 0, writer: 1 } as const;
  for (const [name, permType] of Object.entries(roles)) {
    await root.ask("Auth/RoleAdd", { name });
    await root.ask("Auth/RoleGrantPermission", { name, perm: { permType, ...below } });
  }
  const granted = { plain: [], reader: ["reader"], writer: ["writer"], both: ["reader", "writer"] } as const;
  for (const [name, own] of Object.entries({ ...granted, root: ["root"] })) {
    await root.ask("Auth/UserAdd", { name, password: "x" });
    for (const role of own) await root.ask("Auth/UserGrantRole", { name, role });
  }
  await root.ask("Auth/AuthEnable", {});
}

async function outcome(caller: Caller, call: string, request: object): Promise<string> {
  const words = await caller.ask(call, request).then(
    (response) => response?.cancelReason ?? "",
    (error) => error.details as string,
  );
  return words.includes("user name is empty") ? "L" : words.includes("permission denied") ? "-" : "+";
}

/** The results of all callers, one line per row. */
async function seen(address: string): Promise<string[]> {
  using open = new Caller(address);
  await addUsers(open);
  const all = await Promise.all(
    callers.map(async (name, i) => {
      if (i === 0) return open;
      return new Caller(address, (await open.ask("Auth/Authenticate", { name, password: "x" })).token);
    }),
  );
  const root = all.at(-1)!;
  const lines: string[] = [];
  for (const { call, about, request } of table) {
    let line = "";
    for (const [i, name] of callers.entries())
      line += await outcome(all[i]!, call, await request(root, name));
    lines.push(`${line} ${call}${about ? `: ${about}` : ""}`);
  }
  for (const caller of all) caller[Symbol.dispose]();
  return lines;
}

const titled = (of: (row: Row) => string): string[] =>
  table.map((row) => `${of(row)} ${row.call}${row.about ? `: ${row.about}` : ""}`);

test.serial("each call needs the same permissions as in etcd [slow]", async (t) => {
  t.deepEqual([...new Set(table.map(({ call }) => call))].sort(), [...codecs.keys()].sort());
  await using server = await startServer({ peerUrls: ["http://127.0.0.1:2380"] });
  t.deepEqual(
    await seen(server.address),
    titled(({ may }) => may),
  );
});

needs(
  "etcd",
  hasEtcd,
  test.serial,
)("etcd 3.4.23 needs the same permissions, except for its known leaks [slow]", async (t) => {
  await using original = await Original.start();
  t.deepEqual(
    await seen(original.address),
    titled(({ may, before }) => before ?? may),
  );
});
