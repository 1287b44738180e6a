import { readFile } from "node:fs/promises";
import { parseArgs } from "node:util";
import { EtcdOptionError } from "../errors.ts";
import * as wire from "../gen/etcd.ts";
import { Client } from "./client.ts";

export const copyUsage = `coterie-etcd copy --from http://127.0.0.1:2379 --to http://127.0.0.1:2479
                  [--user NAME:PASSWORD] [--cacert FILE]

Copies the keys of a running etcd at one revision, with leases, users and roles. Revisions are not kept. Leases get new
ids and their full TTL. Passwords cannot be copied: set them with \`etcdctl user passwd\`.
--user: a user who may read everything there; --cacert: the CA of the servers' certificates.`;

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

  /** Copies the leases. Returns a map from old to new lease ids. */
  async leases(): Promise<ReadonlyMap<string, string>> {
    const { LeaseGrantRequest, LeaseGrantResponse, SourceLease, SourceTimeToLive } = wire;
    const ids = new Map<string, string>();
    const { leases } = await this.#from.call("Lease/LeaseLeases", wire.Empty, wire.SourceLeases);
    for (const lease of leases) {
      const { grantedTTL } = await this.#from.call(
        "Lease/LeaseTimeToLive",
        SourceLease,
        SourceTimeToLive,
        lease,
      );
      if (grantedTTL <= 0) continue;
      const request = { TTL: grantedTTL };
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
      const page = await this.#from.call("KV/Range", wire.RangeRequest, wire.SourceRange, request);
      revision ||= page.header!.revision;
      await this.#put(page.kvs, leases);
      count += page.kvs.length;
      if (!page.more) return count;
      key = Buffer.concat([page.kvs.at(-1)!.key, Buffer.from([0])]);
    }
  }

  async #put(keys: readonly wire.SourceKey[], leases: ReadonlyMap<string, string>): Promise<void> {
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
  const { values } = parseArgs({
    args: [...args],
    options: { from: text, to: text, user: text, cacert: text, help: { type: "boolean", short: "h" } },
  });
  if (values.help) return console.log(copyUsage);
  const { from, to, user, cacert } = values;
  for (const [name, url] of Object.entries({ from, to }))
    if (!/^https?:\/\/[^/]+$/.test(url ?? ""))
      throw new EtcdOptionError(
        `--${name} must be a URL such as http://127.0.0.1:2379, not ${url ?? "missing"}.`,
      );
  const ca = cacert === undefined ? undefined : await readFile(cacert);
  using source = new Client(from!, ca);
  using target = new Client(to!, ca);
  if (user !== undefined) {
    const [name = "", ...password] = user.split(":");
    const asked = { name, password: password.join(":") };
    const { AuthenticateRequest, AuthenticateResponse } = wire;
    source.useToken(
      (await source.call("Auth/Authenticate", AuthenticateRequest, AuthenticateResponse, asked)).token,
    );
  }
  const one = { ...everything, limit: 1 };
  await source.call("KV/Range", wire.RangeRequest, wire.SourceRange, one);
  const there = await target.call("KV/Range", wire.RangeRequest, wire.RangeResponse, one);
  if (there.count > 0) throw new EtcdOptionError(`${to} is not empty. Copy into a server without keys.`);
  const copying = new Copy(source, target);
  const leases = await copying.leases();
  const keys = await copying.keys(leases);
  const users = await copying.users();
  console.log(`Copied: ${keys} keys, ${leases.size} leases, ${users.length} users.`);
  if (users.length > 0)
    console.log(
      `Set the users' passwords with etcdctl user passwd NAME, then run etcdctl auth enable: ${users.join(", ")}`,
    );
}
