import type { LeaseId, KeyValue as Stored } from "@coterie/store/face";
import * as wire from "../gen/etcd.ts";
import { keyValue } from "../service/operations.ts";
import { type Bucket, boltFile, type Item, type Pause } from "./bolt.ts";

export interface Contents {
  readonly entries: readonly Stored[];
  readonly revision: number;
  readonly leases: readonly { readonly id: LeaseId; readonly ttlMs: number }[];
}

/** The key under which etcd stores an entry: the revision, and a counter within the revision. */
function revisionOf(main: number, sub: number): Buffer {
  const bytes = Buffer.alloc(17);
  bytes.writeBigUInt64BE(BigInt(main), 0);
  bytes.write("_", 8);
  bytes.writeBigUInt64BE(BigInt(sub), 9);
  return bytes;
}

function numberOf(value: LeaseId): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt.asUintN(64, BigInt(value)));
  return bytes;
}

function* keysOf(entries: readonly Stored[]): Iterable<Item> {
  let [main, sub] = [0, 0];
  for (const entry of entries) {
    sub = entry.revision === main ? sub + 1 : 0;
    main = entry.revision;
    yield [revisionOf(main, sub), wire.KeyValue.encode(keyValue(entry)).finish()];
  }
}

/** A file for `etcdctl snapshot restore`, with the current keys, their revisions, and the leases. */
export function etcdFile({ entries, revision, leases }: Contents, pause: Pause): ReturnType<typeof boltFile> {
  const byRevision = [...entries].sort((a, b) => a.revision - b.revision || (a.key < b.key ? -1 : 1));
  const compacted = revisionOf(revision, 0);
  const filled: Readonly<Record<string, () => Iterable<Item>>> = {
    key: () => keysOf(byRevision),
    lease: () =>
      [...leases]
        .sort((a, b) => Buffer.compare(numberOf(a.id), numberOf(b.id)))
        .map(({ id, ttlMs }): Item => {
          const stored = wire.StoredLease.encode({ ID: String(id), TTL: Math.round(ttlMs / 1_000) });
          return [numberOf(id), stored.finish()];
        }),
    meta: () => [
      [Buffer.from("consistent_index"), numberOf(1)],
      [Buffer.from("finishedCompactRev"), compacted],
      [Buffer.from("scheduledCompactRev"), compacted],
    ],
  };
  const names = "alarm auth authRoles authUsers cluster key lease members members_removed meta".split(" ");
  const buckets = names.map((name): Bucket => ({ name, items: filled[name] ?? (() => []) }));
  return boltFile(buckets, pause);
}
