import { fromLatin1, type KeyspaceSnapshot, type KeyValue, leaseOf } from "@coterie/store/internal/face";
import type { Accounts } from "../access/accounts.ts";
import { encodeShared, readShared } from "../access/shared-state.ts";
import { KeyRecord, LeaseRecord } from "../gen/transfer.ts";
import { clusterVersion } from "../version.ts";
import { type Bucket, boltFile, type Item, type Pause } from "./bolt.ts";
import type { Spool } from "./spool.ts";

export interface Contents {
  readonly keys: KeyspaceSnapshot;
  readonly leases: readonly LeaseRecord[];
  readonly accounts: Accounts;
}

/** The bucket with users and roles. etcd does not read it, because it could not check this server's password hashes. */
export const ownBucket = "coterie";
const recordsAtOnce = 2_000;

/** The key under which etcd stores a change: the revision, a counter within the revision, and a mark for deletions. */
function revisionOf(main: number, sub: number, isDeletion: boolean = false): Buffer {
  const bytes = Buffer.alloc(isDeletion ? 18 : 17, "t");
  bytes.writeBigUInt64BE(BigInt(main), 0);
  bytes.write("_", 8);
  bytes.writeBigUInt64BE(BigInt(sub), 9);
  return bytes;
}

function numberOf(value: number | string): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(BigInt(value));
  return bytes;
}

function recordOf(entry: KeyValue): Uint8Array {
  const { key, value, created, revision, version } = entry;
  return KeyRecord.encode({
    key: fromLatin1(key),
    value: fromLatin1(value),
    createRevision: created,
    modRevision: version === 0 ? 0 : revision,
    version,
    lease: String(leaseOf(entry)),
  }).finish();
}

function* changesOf({ base, history }: KeyspaceSnapshot): Iterable<KeyValue> {
  yield* base;
  for (const { changes } of history) yield* changes;
}

/** A file for `etcdutl snapshot restore`, with the keys, their history and the leases. `revision` is its latest revision. */
export async function etcdFile(
  { keys, leases, accounts }: Contents,
  spool: Spool,
  pause: Pause,
): Promise<Awaited<ReturnType<typeof boltFile>> & { readonly revision: number }> {
  const revisions: number[] = [];
  const deletions = new Set<number>();
  let revision = keys.compacted;
  for (const change of changesOf(keys)) {
    if (change.version === 0) deletions.add(revisions.length);
    revision = Math.max(revision, change.revision);
    await spool.add(recordOf(change));
    if (revisions.push(change.revision) % recordsAtOnce === 0) await pause();
  }
  // The sort is stable, so the changes of one revision keep their order.
  const order = [...revisions.keys()].sort((a, b) => revisions[a]! - revisions[b]!);
  const compacted = revisionOf(keys.compacted, 0);
  const meta = {
    consistent_index: numberOf(1),
    ...(keys.compacted > 1 && { finishedCompactRev: compacted, scheduledCompactRev: compacted }),
    storageVersion: Buffer.from(clusterVersion),
    term: numberOf(1),
  };
  const filled: Readonly<Record<string, () => Iterable<Item>>> = {
    *key() {
      let [main, sub] = [0, 0];
      for (const number of order) {
        sub = revisions[number] === main ? sub + 1 : 0;
        main = revisions[number]!;
        yield [revisionOf(main, sub, deletions.has(number)), spool.get(number)];
      }
    },
    lease: () =>
      leases
        .map((lease): Item => [numberOf(lease.ID), LeaseRecord.encode(lease).finish()])
        .sort(([a], [b]) => Buffer.compare(a, b)),
    meta: () => Object.entries(meta).map(([name, value]): Item => [Buffer.from(name), value]),
    [ownBucket]: () => [[Buffer.from("shared"), fromLatin1(encodeShared({ ...readShared(""), accounts }))]],
  };
  const names =
    `alarm auth authRoles authUsers cluster ${ownBucket} key lease members members_removed meta`.split(" ");
  const buckets = names.map((name): Bucket => ({ name, items: filled[name] ?? (() => []) }));
  return { ...(await boltFile(buckets, pause)), revision };
}
