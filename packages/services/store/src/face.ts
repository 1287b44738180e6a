// The low-level API for packages that serve a store through another protocol, such as @coterie/etcd.

import type { Wait } from "@coterie/ports";
import type { ChangeWaiter } from "@coterie/service-kit/internal";
import { ifAvailable } from "@coterie/service-kit/internal/disk";
import type { Command, Result, ServerCommand } from "./core/commands.ts";
import type { KeyRange } from "./core/key-range.ts";
import type { KeyspaceSnapshot } from "./core/keyspace/versions.ts";
import type { LeaseId } from "./core/lease-id.ts";
import type { Lease } from "./core/leases.ts";
import type { Kept } from "./core/state.ts";
import type { Base, Position } from "./node/base.ts";
import type { StoreLog } from "./node/group.ts";
import { onlyGroupOf } from "./node/only-group.ts";
import type { Store } from "./store.ts";

export { placeReplicas } from "@coterie/hashing";
export { hasLeftShard, noteLeftShard } from "@coterie/log-engine/internal";
export type {
  Answer,
  Answers,
  Command,
  Comparison,
  Done,
  Nested,
  Operation,
  Query,
  Refusal,
  Result,
  ServerCommand,
  Step,
  Transaction,
} from "./core/commands.ts";
export { fromLatin1, toLatin1 } from "./core/encoding/codec.ts";
export { contains, type KeyRange, keysWithPrefix, oneKey } from "./core/key-range.ts";
export type { Page } from "./core/keyspace/keyspace.ts";
export type { KeyspaceSnapshot, KeyValue, Version } from "./core/keyspace/versions.ts";
export { type Leased, type LeaseId, leaseFields, leaseIdOf, leaseOf } from "./core/lease-id.ts";
/** The state machine of each group, for tools that inspect the groups, or fill a store with existing data. */
export { Machine } from "./core/machine.ts";
export { type Kept, type StateLimits, stateLimits } from "./core/state.ts";
export { isFullError } from "./errors.ts";
export type { Base, Position } from "./node/base.ts";
export { storeFloor } from "./node/floor.ts";
export { type HeldGroup, heldGroupsOf, nextChangeOf } from "./node/held-groups.ts";
export { type MakeMachine, openStore, type StoreLogOptions } from "./node/open.ts";
export { recoveredShards } from "./node/shards/recovered-shards.ts";
export { type ShardView, shardNames, shardsOf } from "./node/shards/shard-views.ts";
export { reserveKeys } from "./reserved-keys.ts";

/** The low-level API of a store with one group, for servers of other protocols. */
export interface StoreApi extends Pick<Base, "propose" | "read" | "revision" | "status"> {
  /** The data that the server stores next to the keys, in this member's state. The command `keep` replaces the data. */
  readonly kept: Kept;
  /** The oldest revision that can be read. */
  readonly compacted: number;
  /** The store's replicated log. A log that runs a consensus protocol can change its members. */
  readonly log: StoreLog;
  /** A lease in this member's state, with its remaining time. */
  lease(
    id: number,
  ): { readonly ttlMs: number; readonly leftMs: number; readonly keys: ReadonlySet<string> } | undefined;
  leases(): Iterable<Pick<Lease, "id">>;
}

/** What `apiOf` returns. */
export interface ServerApi extends StoreApi {
  propose(command: Command | ServerCommand, wait?: Wait): Promise<Result>;
  /** The maximum size of all keys and values. The command `limit` sets it. */
  readonly bytesMax: number;
  /** The oldest revision at which `follow` can start. */
  readonly oldestFollowed: number;
  /** Wakes callers when this member has applied a command. */
  readonly changes: Pick<ChangeWaiter, "count" | "check" | "next">;
  /** Resolves when the signal is aborted or the store stops. For callers whose positions all sleep. Call `changes.check` first. */
  idle(signal: AbortSignal): Promise<void>;
  /** Follows the changes after a revision. The changes of the compacted revision have no previous versions. */
  follow(keys: KeyRange, after: number): Position;
  /** This member's keys and their history. Read `base` and then `history` to the end, because they may hold a file open. */
  snapshot(): KeyspaceSnapshot;
  lease(id: LeaseId): ReturnType<StoreApi["lease"]>;
  leases(): Iterable<Pick<Lease, "id" | "exactId">>;
}

/** The size of a store's data as a share of its steady quota; null if that is not known. */
export async function fullnessOf(store: Store, wait: Wait): Promise<number | null> {
  return (store as { readonly base?: Base }).base?.fullness?.(wait).catch(() => null) ?? null;
}

/** Sets the maximum size of a store. Throws `StoreOptionError` for a store with several groups. */
export function setLimit(store: Store, bytesMax: number, wait?: Wait): Promise<Result> {
  const command: ServerCommand = { type: "limit", bytesMax };
  return onlyGroupOf(store).group.propose(command as unknown as Command, wait);
}

/** A store on disk then commits more often, because `snapshot` reads its file. Throws `StoreOptionError` for a store with several groups. */
export function apiOf(store: Store): ServerApi {
  const { feed, group: base } = onlyGroupOf(store);
  base.allowSnapshots();
  return {
    changes: feed,
    idle: (signal) => feed.nextFor({ sleep: () => () => {} }, [signal], 0),
    follow: (keys, after) => base.followFromCompacted(keys, after),
    snapshot: () => base.state.keyspace.snapshot(),
    get bytesMax() {
      return base.state.bytesMax;
    },
    get oldestFollowed() {
      const { keyspace } = base.state;
      const isUnknown = ifAvailable(() => keyspace.atCompacted === undefined);
      return isUnknown ? keyspace.compacted + 1 : keyspace.compacted;
    },
    propose: (command, wait) => base.propose(command as Command, wait),
    read: (query, options) => base.read(query, options),
    get revision() {
      return base.revision;
    },
    get kept() {
      return base.state.kept;
    },
    get compacted() {
      return base.state.keyspace.compacted;
    },
    log: base.log,
    status: () => base.status(),
    leases: () => base.state.leases,
    lease: (id) => {
      const { leases, time } = base.state;
      const lease = leases.get(id);
      return lease && { ttlMs: lease.ttlMs, leftMs: Math.max(0, lease.deadline - time), keys: lease.keys };
    },
  };
}
