import type { LogPosition } from "@coterie/state-machine";
import { reserveStartOf } from "@coterie/state-machine/internal";
import { type Batch, type BatchResult, resultFor, transactionFor, type WriteResult } from "./batch.ts";
import {
  type Command,
  type Done,
  isOfVersion2,
  type Operation,
  type Query,
  type Refusal,
  type Result,
  reserveVersion,
  type ServerCommand,
  type Transaction,
} from "./commands.ts";
import { allKeys, type Bytes, type KeyRange, oneKey, overlaps } from "./key-range.ts";
import type { HistoryAges } from "./keyspace/history-ages.ts";
import { Keyspace } from "./keyspace/keyspace.ts";
import { MemoryVersionStore } from "./keyspace/version-store.ts";
import { type KeyValue, plain, sizeOf, type VersionStore } from "./keyspace/versions.ts";
import { type LeaseId, leaseOf } from "./lease-id.ts";
import { type Lease, Leases } from "./leases.ts";
import { lackOfRoom } from "./quota.ts";
import { OwnedRanges } from "./shards/owned-ranges.ts";
import type { ShardSummary } from "./shards/shard-summary.ts";
import type { StateLimits } from "./state-limits.ts";
import { finish, StepCounter, type Steps, workOf } from "./steps.ts";
import { changesMoreThan, deleteRange, execute, type OnChange, operationsOf, planOf } from "./transaction.ts";
import { Tree } from "./tree.ts";

export { type StateLimits, stateLimits } from "./state-limits.ts";

/** A migration of keys to another shard. The field names are part of the snapshot format. */
export interface RangeMigration {
  readonly keys: KeyRange;
  readonly to: number;
  /** The last revision in which this shard owned the keys. */
  readonly until: number;
  /** The maximum number of bytes that one command transfers. */
  readonly pieceBytes: number;
}

/** The last piece of a migration that was received from a shard. Used to ignore duplicates of this piece and earlier ones. */
export type ReceivedPiece = readonly [from: number, until: number, key: Bytes];

/** Data that a server of another protocol stores next to the keys, and how often it has changed. */
export interface Kept {
  readonly changes: number;
  readonly text: Bytes;
}

/** The maximum number of leases that one command ends. Later commands end the others, which can no longer be used. */
const endedMax = 1_000;

/** Parts of the state that may be on disk. */
export interface StateParts {
  readonly versions?: VersionStore;
  readonly leases?: Leases;
}

/** The replicated state of a store, or of one of its shards. */
export class State implements ShardSummary {
  readonly keyspace: Keyspace;
  readonly leases: Leases;
  readonly limits: StateLimits;
  /** Log time of the latest command. */
  time = 0;
  /** The index of the shard. Initially, shard 0 owns all keys. */
  readonly shard: number;
  owned: OwnedRanges;
  migration: RangeMigration | undefined;
  readonly received: Map<number, ReceivedPiece> = new Map();
  /** The highest index of any shard that has sent or received keys, as far as this shard knows. */
  reach = 0;
  kept: Kept = { changes: 0, text: "" };
  /** The maximum size that the command `limit` has set. It replaces `limits.bytesMax`. */
  quota: number | undefined;
  /** Undefined if the history has no age bound. */
  ages?: HistoryAges | undefined;
  /** The size at which the reserve for running work begins; undefined before the first command of version 4. */
  reserveStart: number | undefined;
  /** Whether a command of version 2 was applied. Snapshots then have format 4. */
  needsVersion2 = false;
  #isSharded = false;

  constructor(
    limits: StateLimits,
    shard: number = 0,
    { versions = new MemoryVersionStore(), leases = new Leases() }: StateParts = {},
  ) {
    this.limits = limits;
    this.leases = leases;
    const ownedUntil = (key: Bytes, revision: number): number => {
      const held = this.owned.find(key, revision);
      return held ? (held.until ?? Number.POSITIVE_INFINITY) : 0;
    };
    this.keyspace = new Keyspace(limits.history, versions, ownedUntil, new StepCounter(limits.stepKeys));
    this.shard = shard;
    this.owned = new OwnedRanges(shard === 0 ? [{ ...allKeys, since: 0, until: null }] : []);
    if (shard > 0) this.enableSharding();
  }

  get revision(): number {
    return this.keyspace.revision;
  }

  get bytes(): number {
    return this.keyspace.bytes;
  }

  get bytesMax(): number {
    return this.quota ?? this.limits.bytesMax;
  }

  get written(): number {
    return this.keyspace.written;
  }

  /** Whether the store has several shards, which share the sequence of revisions. */
  get isSharded(): boolean {
    return this.#isSharded;
  }

  enableSharding(): void {
    this.#isSharded = true;
    this.keyspace.interleaveRevisions(this.shard);
  }

  apply(command: Command | ServerCommand, at: LogPosition): Result {
    return finish(this.applyInSteps(command, at));
  }

  /** Between two steps, `read` sees each revision completely or not at all. No other command may begin. */
  *applyInSteps(command: Command | ServerCommand | Batch, { index, time }: LogPosition): Steps<Result> {
    this.time = time;
    this.keyspace.step.reset();
    for (let ended = 0; ended < endedMax; ended++) {
      const { first } = this.leases;
      if (!first || first.deadline > time) break;
      yield* this.#end(first);
    }
    if ((command.guard ?? this.kept.changes) !== this.kept.changes) return { refused: "guard" };
    const isVersion2 = isOfVersion2(command);
    this.needsVersion2 ||= isVersion2;
    if ((command.version ?? 0) >= reserveVersion)
      this.reserveStart ??= reserveStartOf(this.bytesMax, this.bytes);
    switch (command.type) {
      case "transaction": {
        if (command.spares && this.#has(command))
          for (const keys of command.spares)
            for (const _ of this.keyspace.keysIn(keys)) return { refused: "spared" };
        const changesMax = isVersion2 ? Number.POSITIVE_INFINITY : this.limits.changesMax;
        const result = yield* this.#write(command, command, changesMax);
        return command.omitsAnswers && !result.refused ? { ...result, answers: [] } : result;
      }
      case "batch":
        return yield* this.#writeEach(command);
      case "grant":
        if (command.leftMs !== undefined) return this.#copyLease(command, command.leftMs);
        return this.#grant(
          command.exactLease ?? command.lease ?? this.#freeLease(index),
          command.ttlMs,
          isVersion2,
        );
      case "renew":
      case "revoke": {
        const lease = this.#lease(leaseOf(command));
        if (!lease) return { refused: "lost", lease: command.lease };
        if (command.type === "renew") this.leases.renew(lease, time);
        else yield* this.#end(lease);
        return this.#done();
      }
      case "compact":
        return yield* this.#compact(command.revision);
      case "keep":
        this.kept = { changes: this.kept.changes + 1, text: command.kept };
        return this.#done();
      case "limit":
        this.quota = command.bytesMax;
        this.#placeReserve();
        return this.#done();
      case "load":
        return yield* this.#load(command);
      case "tick":
        if ("ages" in command) this.ages = command.ages as HistoryAges;
        return this.#done();
      case "advance":
        if (command.isAfterLoss) this.keyspace.skipLost(command.revision);
        this.#advance(command.revision);
        return this.#done();
      case "give":
        return yield* this.#give(command);
      case "take":
        return yield* this.#migrate(this.#take(command));
      case "forget":
        return yield* this.#migrate(this.#forget(command.until));
    }
  }

  #placeReserve(movedBytes = 0): void {
    if (this.reserveStart === undefined) return;
    this.reserveStart = reserveStartOf(this.bytesMax, this.bytes, this.reserveStart + movedBytes);
  }

  #done({ succeeded = true, answers = [], lease = 0 }: Partial<Done> = {}): Done {
    return { revision: this.keyspace.revision, succeeded, answers, lease };
  }

  readonly #moveLease: OnChange = (key, before, lease) =>
    this.leases.move(key, before ? leaseOf(before) : 0, lease);

  *#write(
    transaction: Transaction,
    command: Omit<Batch, "type" | "writes">,
    changesMax: number,
  ): Steps<Result> {
    if (!this.#has(transaction)) return { refused: "elsewhere" };
    if (command.after !== undefined && command.after > 0) this.#advance(command.after);
    const answers = this.#putAlone(transaction);
    if (answers === undefined) return yield* this.#transact(transaction, changesMax, command.reserveShare);
    yield* this.keyspace.commitInSteps();
    // A batch has few enough writes for one step, unless they replace large values.
    const [{ previous }] = answers;
    if (previous && "writes" in command && this.keyspace.step.ends(workOf(previous) - 1)) yield;
    return this.#done({ answers });
  }

  *#writeEach(batch: Batch): Steps<BatchResult> {
    const { changesMax } = this.limits;
    const results: WriteResult[] = [];
    for (const write of batch.writes)
      results.push(write && resultFor(write, yield* this.#write(transactionFor(write), batch, changesMax)));
    return { ...this.#done(), results };
  }

  /**
   * Executes the most common transaction, one put that cannot be refused, without the generators of `#transact`. Returns undefined
   * for any other transaction.
   */
  #putAlone({ if: comparisons, do: steps }: Transaction): [{ previous: KeyValue | null }] | undefined {
    const put = steps[0];
    if (comparisons.length > 0 || steps.length > 1 || put?.type !== "put" || leaseOf(put) !== 0)
      return undefined;
    if (this.keyspace.bytes + sizeOf(put) > this.bytesMax) return undefined;
    const before = this.keyspace.put(put.key, put.value, put.lease, put.exactLease);
    this.#moveLease(put.key, before, 0);
    return [{ previous: before ? plain(before) : null }];
  }

  *#transact(transaction: Transaction, changesMax: number, reserveShare?: number): Steps<Result> {
    const { keyspace } = this;
    const plan = yield* planOf(keyspace, transaction);
    const operations = operationsOf(plan);
    // All checks run before the first change, so a refused transaction changes nothing.
    if (yield* changesMoreThan(keyspace, operations, changesMax))
      return { refused: "changes", limit: changesMax };
    const refusal =
      this.#refusal(operations, changesMax) ?? (yield* lackOfRoom(this, operations, reserveShare));
    if (refusal) return refusal;
    const answers = yield* execute(keyspace, plan, this.#moveLease);
    yield* keyspace.commitInSteps();
    return this.#done(answers);
  }

  /** Whether this shard owns all keys of the transaction. */
  #has(transaction: Transaction, revision?: number): boolean {
    return !this.#isSharded || rangesOf(transaction).every((keys) => this.owned.has(keys, revision));
  }

  #refusal(operations: readonly Operation[], changesMax: number): Refusal | undefined {
    let keys: Map<LeaseId, number> | undefined;
    for (const operation of operations) {
      if (operation.type !== "put") continue;
      const lease = leaseOf(operation);
      if (lease === 0) continue;
      const found = this.#lease(lease);
      if (!found) return { refused: "lost", lease: operation.lease };
      keys ??= new Map();
      const count = (keys.get(lease) ?? found.keys.size) + 1;
      if (count > changesMax && !found.keys.has(operation.key))
        return { refused: "changes", limit: changesMax };
      keys.set(lease, count);
    }
    return this.#unreadableIn(operations);
  }

  /** Returns a refusal if an operation has its own revision, which cannot be read. */
  #unreadableIn(operations: readonly Operation[]): Refusal | undefined {
    for (const operation of operations) {
      const refusal = operation.type === "get" && operation.revision && this.#unreadable(operation.revision);
      if (refusal) return refusal;
    }
    return undefined;
  }

  /** The first unused lease id, starting at `from`. Some ids may be in use because clients can choose ids themselves. */
  #freeLease(from: number): number {
    let id = from;
    while (this.leases.get(id)) id++;
    return id;
  }

  #grant(id: LeaseId, ttlMs: number, isVersion2: boolean): Result {
    const leasesMax = this.limits.leasesMax * (isVersion2 ? 10 : 1);
    if (this.leases.get(id)) return { refused: "exists", lease: Number(id) };
    if (this.leases.size >= leasesMax) return { refused: "leases", limit: leasesMax };
    this.leases.add(id, ttlMs, this.time + ttlMs);
    return this.#done({ lease: Number(id) });
  }

  #copyLease(
    { lease = 0, exactLease, ttlMs }: Extract<Command, { readonly type: "grant" }>,
    leftMs: number,
  ): Result {
    const id = exactLease ?? lease;
    const known = this.leases.get(id);
    // The shard that has granted the lease has checked the limit.
    if (!known) this.leases.add(id, ttlMs, this.time + leftMs);
    else if (known.ttlMs !== ttlMs) return { refused: "exists", lease };
    else if (known.deadline < this.time + leftMs) this.leases.renew(known, this.time + leftMs - ttlMs);
    return this.#done({ lease });
  }

  /** The lease; undefined if it has expired, even if its keys have not been deleted yet. */
  #lease(id: LeaseId): Lease | undefined {
    const lease = this.leases.get(id);
    return lease && lease.deadline > this.time ? lease : undefined;
  }

  /** Ends a lease, and deletes its keys in order, as one revision. */
  *#end(lease: Lease): Steps {
    const { keyspace, leases } = this;
    // Sorting an array of 100,000 keys would be one long step.
    const sorted = new Tree<Bytes, undefined>();
    for (const key of lease.keys) {
      sorted.set(key, undefined);
      if (keyspace.step.ends(1)) yield;
    }
    for (const key of sorted.keys()) {
      leases.move(key, lease.exactId, 0);
      const before = this.owned.find(key) && keyspace.delete(key);
      if (keyspace.step.ends(before ? workOf(before) : 1)) yield;
    }
    leases.remove(lease);
    yield* keyspace.commitInSteps();
    if (keyspace.step.ends(1)) yield;
  }

  *#compact(revision: number): Steps<Result> {
    const refusal = this.#unreadable(revision);
    if (refusal) return refusal;
    yield* this.keyspace.compactInSteps(revision);
    return this.#done();
  }

  *#load({ revision, entries }: Extract<ServerCommand, { readonly type: "load" }>): Steps<Result> {
    const { keyspace, leases } = this;
    if (this.#isSharded) return { refused: "elsewhere" };
    // The lease of an entry may have ended during a long import. Its keys would have been deleted with it.
    const alive = entries.filter((entry) => entry.lease === 0 || leases.get(leaseOf(entry)));
    const refusal = yield* lackOfRoom(
      this,
      alive.map((entry) => ({ ...entry, type: "put" })),
    );
    if (refusal) return refusal;
    // Readers must see the new revision and its entries at the same moment, so the long part comes first.
    yield* keyspace.compactInSteps(
      alive.length > 0 ? keyspace.revision : Math.min(keyspace.revision, revision),
    );
    keyspace.advance(alive.reduce((latest, entry) => Math.max(latest, entry.revision), revision));
    keyspace.compact(alive.length > 0 ? keyspace.revision : revision);
    for (const entry of alive) {
      const before = keyspace.get(entry.key);
      keyspace.load(entry);
      leases.move(entry.key, before ? leaseOf(before) : 0, leaseOf(entry));
    }
    return this.#done();
  }

  /** Returns a refusal if the revision cannot be read. */
  #unreadable(revision: number): Refusal | undefined {
    const { compacted, revision: current } = this.keyspace;
    if (revision < compacted) return { refused: "compacted", revision, compacted };
    return revision > current ? { refused: "future", revision, current } : undefined;
  }

  /** The query must contain only read operations. */
  read({ revision, ...transaction }: Query): Result {
    const as = revision === 0 ? this.keyspace.revision : revision;
    const compacted = revision === 0 ? undefined : this.keyspace.readableAfter(revision);
    if (compacted !== undefined) return { refused: "compacted", revision, compacted };
    const refusal = this.#unreadable(as);
    if (refusal) return refusal;
    if (!this.#has(transaction, revision === 0 ? undefined : revision)) return { refused: "elsewhere" };
    const plan = finish(planOf(this.keyspace, transaction, as));
    const result =
      this.#unreadableIn(operationsOf(plan)) ??
      this.#done(finish(execute(this.keyspace, plan, () => {}, as)));
    const { restoredAt } = this.keyspace;
    return restoredAt === 0 || result.refused ? result : { ...result, restoredAt };
  }

  // --- Sharding -----------------------------------------------------------------------------------------------------

  #advance(revision: number): void {
    if (!this.#isSharded) this.enableSharding();
    this.keyspace.advance(revision);
  }

  /** Keys that migrate do not make the store larger, so they must not fill the reserve of their new shard. */
  *#migrate(steps: Steps<Result>): Steps<Result> {
    const { bytes } = this;
    const result = yield* steps;
    this.#placeReserve(this.bytes - bytes);
    return result;
  }

  *#give({ keys, to, pieceBytes }: Extract<Command, { readonly type: "give" }>): Steps<Result> {
    const { givenKeysMax, givenBytesMax, rangesMax } = this.limits;
    if (this.migration) return { refused: "giving" };
    if (to === this.shard) return this.#done();
    if (!this.owned.has(keys)) return { refused: "elsewhere" };
    if (this.owned.now.length >= rangesMax) return { refused: "ranges", limit: rangesMax };
    let [count, bytes] = [0, 0];
    for (const found of this.keyspace.in(keys)) {
      bytes += sizeOf(found);
      if (++count > givenKeysMax || bytes > givenBytesMax || !mayLeave(found, pieceBytes))
        return { refused: "size", limit: givenKeysMax };
      if (this.keyspace.step.ends(workOf(found))) yield;
    }
    if (!this.#isSharded) this.enableSharding();
    const until = this.keyspace.addEmptyRevision();
    this.owned = this.owned.compact(this.keyspace.compacted).remove(keys, until);
    this.migration = { keys, to, until, pieceBytes };
    this.reach = Math.max(this.reach, to);
    return this.#done();
  }

  *#take({ keys, from, until, entries }: Extract<Command, { readonly type: "take" }>): Steps<Result> {
    const [, lastUntil = 0, lastKey = ""] = this.received.get(from) ?? [];
    if (until < lastUntil || (until === lastUntil && keys.from <= lastKey)) return this.#done();
    // The keys return before their migration away from this shard has ended. Its `forget` would delete them, so they must wait.
    if (this.migration && overlaps(this.migration.keys, keys)) return { refused: "giving" };
    this.received.set(from, [from, until, keys.from]);
    this.reach = Math.max(this.reach, from, this.shard);
    this.keyspace.advance(until);
    for (const entry of entries) {
      this.keyspace.adopt(entry);
      if (this.keyspace.step.ends(workOf(entry))) yield;
    }
    yield* this.keyspace.commitInSteps(true);
    this.owned = this.owned.compact(this.keyspace.compacted).add(keys, until);
    // Each lease exists in all shards. If a key's lease has ended during the migration, the key is deleted.
    for (const entry of entries) {
      const [key, lease] = [entry.key, leaseOf(entry)];
      if (lease === 0) continue;
      if (this.leases.get(lease)) this.leases.move(key, 0, lease);
      else this.keyspace.delete(key);
    }
    yield* this.keyspace.commitInSteps();
    return this.#done();
  }

  *#forget(until: number): Steps<Result> {
    if (this.migration?.until !== until) return this.#done();
    const { keys } = this.migration;
    // From now on, no node may read the keys to send them again.
    this.migration = undefined;
    yield* deleteRange(this.keyspace, keys, this.#moveLease);
    yield* this.keyspace.commitInSteps(true);
    return this.#done();
  }
}

/** Whether an entry is small enough to migrate. A `take` command contains at least one entry and three keys. */
export function mayLeave(entry: KeyValue, pieceBytes: number): boolean {
  return sizeOf(entry) <= pieceBytes && entry.key.length <= pieceBytes / 4;
}

/** All keys that a transaction reads or changes. */
export function rangesOf(transaction: Transaction): KeyRange[] {
  const ranges: KeyRange[] = [];
  addRanges(transaction, ranges);
  return ranges;
}

function addRanges(transaction: Transaction, ranges: KeyRange[]): void {
  for (const { keys } of transaction.if) ranges.push(keys);
  for (const steps of [transaction.do, transaction.else])
    for (const step of steps)
      if (step.type === "nested") addRanges(step, ranges);
      else ranges.push(step.type === "put" ? oneKey(step.key) : step.keys);
}
