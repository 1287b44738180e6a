import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import { parseArgs } from "node:util";
import { refuseRepeatedFlags } from "@coterie/options/internal";
import { EtcdError, EtcdOptionError } from "../errors.ts";
import * as wire from "../gen/etcd.ts";
import { ImportRequest, type KeyRecord, type LeaseRecord } from "../gen/transfer.ts";
import { statusOf } from "../grpc/status.ts";
import { defaultBump, type Piece, piecesOf, revisionMax } from "../service/maintenance/importing.ts";
import { Client } from "./client.ts";

const copyUsage = `coterie-etcd copy --from http://127.0.0.1:2379 --to http://127.0.0.1:2479
                  [--user NAME:PASSWORD] [--cacert FILE] [--cert FILE --key FILE] [--bump-revision 1000000000]

Copies the keys of a running etcd at one revision, with leases, users and roles. Keys keep their revisions. Leases keep
their ids and get their full TTL. Passwords cannot be copied: set them with \`etcdctl user passwd\`.
The copy continues --bump-revision above the source's revision, and all earlier revisions count as compacted.
--user: a user who may read everything there; --cacert: the CA of the servers' certificates; --cert, --key: the client's.`;

const pageMax = 1_000;
/** The limits of one transaction, which stay below etcd's limits for transactions and requests. */
const putsAtOnce = 100;
const bytesAtOnce = 1 << 19;
const everything = { key: Buffer.from([0]), rangeEnd: Buffer.from([0]) };

/** Copies the contents of one etcd into another. */
export class Copy {
  readonly #from: Client;
  readonly #to: Client;

  constructor(from: Client, to: Client) {
    this.#from = from;
    this.#to = to;
  }

  /** Copies keys with their revisions, and leases with their ids. Returns undefined if the target cannot import them. */
  async exactly(bump: number): Promise<{ keys: number; leases: number } | undefined> {
    const { header } = await this.#from.call("KV/Range", wire.RangeRequest, wire.RangeResponse, {
      key: everything.key,
    });
    const all = { importer: `copy-${randomBytes(12).toString("hex")}`, revision: header!.revision + bump };
    const send = (piece: Partial<Piece & { isLast: boolean }>) =>
      this.#to.call("Maintenance/Import", ImportRequest, wire.Acknowledged, { ...all, ...piece });
    try {
      await send({});
    } catch (error) {
      if (error instanceof EtcdError && error.code === statusOf("Unimplemented")) return undefined;
      throw error;
    }
    const counts = { keys: 0, leases: 0 };
    for await (const piece of piecesOf({
      keys: () => this.#keysAt(header!.revision),
      leases: () => this.#leases(),
    })) {
      await send(piece);
      counts.keys += piece.keys.length;
      counts.leases += piece.leases.length;
    }
    await send({ isLast: true });
    return counts;
  }

  async *#keysAt(revision: number): AsyncIterable<KeyRecord> {
    for (let { key } = everything; ;) {
      const request = { key, rangeEnd: everything.rangeEnd, limit: pageMax, revision };
      const { kvs, more } = await this.#from.call("KV/Range", wire.RangeRequest, wire.RangeResponse, request);
      yield* kvs;
      if (!more) return;
      key = Buffer.concat([kvs.at(-1)!.key, Buffer.from([0])]);
    }
  }

  async #leases(): Promise<LeaseRecord[]> {
    const alive: LeaseRecord[] = [];
    const { leases } = await this.#from.call("Lease/LeaseLeases", wire.Empty, wire.LeaseLeasesResponse);
    for (const lease of leases) {
      const { grantedTTL } = await this.#from.call(
        "Lease/LeaseTimeToLive",
        wire.LeaseTimeToLiveRequest,
        wire.LeaseTimeToLiveResponse,
        lease,
      );
      if (grantedTTL > 0) alive.push({ ID: lease.ID, TTL: grantedTTL });
    }
    return alive;
  }

  /** Copies the leases. Returns a map from old to new lease ids. */
  async leases(): Promise<ReadonlyMap<string, string>> {
    const { LeaseGrantRequest, LeaseGrantResponse } = wire;
    const ids = new Map<string, string>();
    for (const lease of await this.#leases()) {
      const request = { TTL: lease.TTL };
      const granted = await this.#to.call("Lease/LeaseGrant", LeaseGrantRequest, LeaseGrantResponse, request);
      ids.set(lease.ID, granted.ID);
    }
    return ids;
  }

  /** Copies the keys and returns their number. */
  async keys(leases: ReadonlyMap<string, string>): Promise<number> {
    let [count, revision] = [0, 0];
    let { key } = everything;
    for (;;) {
      const request = { key, rangeEnd: everything.rangeEnd, limit: pageMax, revision };
      const page = await this.#from.call("KV/Range", wire.RangeRequest, wire.RangeResponse, request);
      revision ||= page.header!.revision;
      await this.#put(page.kvs, leases);
      count += page.kvs.length;
      if (!page.more) return count;
      key = Buffer.concat([page.kvs.at(-1)!.key, Buffer.from([0])]);
    }
  }

  async #put(keys: readonly wire.KeyValue[], leases: ReadonlyMap<string, string>): Promise<void> {
    let success: wire.RequestOp[] = [];
    let bytes = 0;
    const flush = async (): Promise<void> => {
      if (success.length > 0) await this.#to.call("KV/Txn", wire.TxnRequest, wire.TxnResponse, { success });
      success = [];
      bytes = 0;
    };
    for (const { key, value, lease } of keys) {
      const flags = { prevKv: false, ignoreValue: false, ignoreLease: false };
      const put = { key, value, lease: leases.get(lease) ?? "0", ...flags };
      if (bytes + value.length > bytesAtOnce || success.length === putsAtOnce) await flush();
      success.push({ request: { $case: "requestPut", value: put } });
      bytes += key.length + value.length;
    }
    await flush();
  }

  /** Copies roles with their permissions, then users with their roles. Returns the users. */
  async users(): Promise<readonly string[]> {
    const { NameRequest, NamesResponse, Acknowledged, Empty } = wire;
    const roles = await this.#from.call("Auth/RoleList", Empty, NamesResponse);
    for (const name of roles.names) {
      await this.#to.call("Auth/RoleAdd", NameRequest, Acknowledged, { name });
      const { perm } = await this.#from.call("Auth/RoleGet", NameRequest, wire.RoleGetResponse, { name });
      for (const one of perm) {
        const request = { name, perm: one };
        await this.#to.call("Auth/RoleGrantPermission", wire.RoleGrantRequest, Acknowledged, request);
      }
    }
    const users = await this.#from.call("Auth/UserList", Empty, NamesResponse);
    for (const name of users.names) {
      const options = { noPassword: true };
      await this.#to.call("Auth/UserAdd", wire.UserAddRequest, Acknowledged, { name, options });
      const own = await this.#from.call("Auth/UserGet", NameRequest, NamesResponse, { name });
      for (const role of own.names)
        await this.#to.call("Auth/UserGrantRole", wire.UserRoleRequest, Acknowledged, { name, role });
    }
    return users.names;
  }
}

export async function copy(args: readonly string[]): Promise<void> {
  const text = { type: "string" } as const;
  const { values, tokens } = parseArgs({
    args: [...args],
    options: {
      from: text,
      to: text,
      user: text,
      cacert: text,
      cert: text,
      key: text,
      "bump-revision": text,
      help: { type: "boolean", short: "h" },
    },
    tokens: true,
  });
  refuseRepeatedFlags(tokens, values, EtcdOptionError);
  if (values.help) return console.log(copyUsage);
  const { from, to, user, cacert } = values;
  for (const [name, url] of Object.entries({ from, to }))
    if (!/^https?:\/\/[^/]+$/.test(url ?? ""))
      throw new EtcdOptionError(
        `--${name} must be a URL such as http://127.0.0.1:2379, not ${url ?? "missing"}.`,
      );
  const bump = Number(values["bump-revision"] ?? defaultBump);
  if (!Number.isInteger(bump) || bump < 0 || bump > revisionMax / 2)
    throw new EtcdOptionError(
      `--bump-revision must be a whole number of revisions, not ${values["bump-revision"]}.`,
    );
  if ((values.cert === undefined) !== (values.key === undefined))
    throw new EtcdOptionError("--cert and --key must be given together.");
  const [ca, cert, key] = await Promise.all(
    [cacert, values.cert, values.key].map((file) => (file ? readFile(file) : undefined)),
  );
  using source = new Client(from!, ca, { cert, key });
  using target = new Client(to!, ca, { cert, key });
  if (user !== undefined) {
    const [name = "", ...password] = user.split(":");
    const asked = { name, password: password.join(":") };
    const { AuthenticateRequest, AuthenticateResponse } = wire;
    source.useToken(
      (await source.call("Auth/Authenticate", AuthenticateRequest, AuthenticateResponse, asked)).token,
    );
  }
  const one = { ...everything, limit: 1 };
  await source.call("KV/Range", wire.RangeRequest, wire.RangeResponse, one);
  const there = await target.call("KV/Range", wire.RangeRequest, wire.RangeResponse, one);
  if (there.count > 0) throw new EtcdOptionError(`${to} is not empty. Copy into a server without keys.`);
  const copying = new Copy(source, target);
  let counts = await copying.exactly(bump);
  if (counts === undefined) {
    console.log(`${to} cannot import revisions or lease ids, so keys and leases get new ones.`);
    const leases = await copying.leases();
    counts = { keys: await copying.keys(leases), leases: leases.size };
  }
  const users = await copying.users();
  console.log(`Copied: ${counts.keys} keys, ${counts.leases} leases, ${users.length} users.`);
  if (users.length > 0)
    console.log(
      `Set the users' passwords with etcdctl user passwd NAME, then run etcdctl auth enable: ${users.join(", ")}`,
    );
}
