import { toLatin1 } from "@coterie/store/internal/face";
import type { Accounts, Permission, User } from "../access/accounts.ts";
import { readShared } from "../access/shared-state.ts";
import { KeyRecord, LeaseRecord, RoleRecord, UserRecord } from "../gen/transfer.ts";
import type { Source } from "../service/maintenance/importing.ts";
import type { BoltReader } from "./bolt-reader.ts";
import { ownBucket } from "./etcd-file.ts";

/** The latest keys, the leases and the users in a database of etcd, or in a snapshot of this server. */
export function readEtcdFile(
  file: BoltReader,
): Source & { readonly revision: number; readonly accounts: Accounts } {
  if (!file.has("key")) throw new Error("it is not a database of etcd");
  let revision = 1;
  for (const [name, value] of file.items("meta"))
    if (String(name).endsWith("CompactRev")) revision = Math.max(revision, Number(value.readBigUInt64BE()));
  /** The position of each key's latest change. */
  const latest = new Map<string, number>();
  let position = 0;
  for (const [at, value] of file.items("key")) {
    revision = Math.max(revision, Number(at.readBigUInt64BE()));
    const key = toLatin1(KeyRecord.decode(value).key);
    // `etcdutl snapshot restore --bump-revision` adds a change without a key.
    if (at.length > 17 || key === "") latest.delete(key);
    else latest.set(key, position);
    position++;
  }
  const wanted = new Set(latest.values());
  return {
    revision,
    accounts: accountsOf(file),
    leases: async () => [...file.items("lease")].map(([, value]) => LeaseRecord.decode(value)),
    *keys() {
      let at = 0;
      for (const [, value] of file.items("key")) if (wanted.has(at++)) yield KeyRecord.decode(value);
    },
  };
}

function accountsOf(file: BoltReader): Accounts {
  for (const [, shared] of file.items(ownBucket)) return readShared(toLatin1(shared)).accounts;
  const users = [...file.items("authUsers")].map(([, value]): [string, User] => {
    const { name, password, roles } = UserRecord.decode(value);
    return [name, { password: password || null, roles: roles.toSorted(), since: 0 }];
  });
  const roles = [...file.items("authRoles")].map(([, value]): [string, Permission[]] => {
    const { name, permissions } = RoleRecord.decode(value);
    return [
      name,
      permissions.map(({ type, key, rangeEnd }) => ({
        type: type as Permission["type"],
        key: toLatin1(key),
        end: toLatin1(rangeEnd),
      })),
    ];
  });
  const isEnabled = [...file.items("auth")].some(
    ([name, value]) => String(name) === "authEnabled" && value[0] === 1,
  );
  return { isEnabled, users: new Map(users), roles: new Map(roles) };
}
