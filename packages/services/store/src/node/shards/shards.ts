import { type LogStatus, type ReadOptions, TimeoutError } from "@coterie/log-engine";
import { Deadline, type Host } from "@coterie/node-kit";
import type { Rpc } from "@coterie/node-kit/rpc";
import type { Wait } from "@coterie/ports";
import { rethrowAfter } from "@coterie/service-kit/internal";
import type { Batch, WriteResult } from "../../core/batch.ts";
import {
  type Command,
  isListing,
  type Listing,
  type Query,
  type Result,
  type Transaction,
} from "../../core/commands.ts";
import type { KeyRange } from "../../core/key-range.ts";
import { groupsMax, type Page } from "../../core/keyspace/keyspace.ts";
import { type KeyValue, sizeOf } from "../../core/keyspace/versions.ts";
import { type Part, partsOf } from "../../core/shards/owned-ranges.ts";
import { rangesOf, type StateLimits, stateLimits } from "../../core/state.ts";
import { StoreOptionError } from "../../errors.ts";
import type { Samples } from "../../remote/messages.ts";
import type { Base, Position } from "../base.ts";
import type { Group, GroupParts } from "../group.ts";
import { type PlacementPlan, ReplicaPlacement } from "../replicas/replica-placement.ts";
import { ShardReplica, type ShardReplicaParts } from "../replicas/shard-replica.ts";
import type { Cost } from "../request-costs.ts";
import type { ChangeFeed } from "../watches/change-feed.ts";
import { Balancer } from "./balancer.ts";
import { LeaderColocation } from "./leader-colocation.ts";
import { Migrator } from "./migrator.ts";
import { isNew, NewShards } from "./new-shards.ts";
import { proposeByShard } from "./shard-batches.ts";
import { ShardMap } from "./shard-map.ts";
import { ShardsPosition } from "./shards-position.ts";

export interface ShardsOptions {
  readonly timeoutMs: number;
  readonly commandBytesMax: number;
  /** Which nodes should hold replicas. By default, members change only through calls to the log. */
  readonly plan?: PlacementPlan | undefined;
  readonly colocatesLeaders?: boolean;
  /** For questions to the store's other nodes. It is closed with the store. */
  readonly calls: Rpc;
}

/** A shard; `opened` is undefined if this node is not a member. */
export interface OpenedShard {
  readonly replica: ShardReplicaParts;
  readonly opened: GroupParts | undefined;
}

/** The delay before the next attempt to reach migrating keys, unless a shard changes earlier. */
const lookAgainMs = 20;

/**
 * A store that is sharded over several Raft groups. A node sends each request to the shard that owns the keys according to the
 * node's state. If this state is outdated, the shard refuses the request, and the node looks up the owner again.
 */
export class Shards implements Base {
  readonly commandBytesMax?: number;
  readonly #host: Host;
  readonly #timeoutMs: number;
  /** The maximum size of the migrating keys in one command. */
  readonly #pieceBytes: number;
  readonly #migrators: readonly Migrator[];
  readonly #newShards: NewShards;
  readonly #balancer: Balancer;
  readonly #placement: ReplicaPlacement;
  readonly #colocation: LeaderColocation | undefined;
  /** The name of the store, which is also that of its first shard. */
  readonly name: string;
  readonly all: readonly ShardReplica[];
  readonly #map: ShardMap;
  /** The local replica, if the store has one shard whose replicas do not move. */
  readonly only: Group | undefined;

  constructor(host: Host, shards: readonly OpenedShard[], feed: ChangeFeed, options: ShardsOptions) {
    this.#host = host;
    this.#timeoutMs = options.timeoutMs;
    this.commandBytesMax = options.commandBytesMax;
    this.#pieceBytes = Math.floor(options.commandBytesMax / 2);
    this.all = shards.map(
      ({ replica, opened }, i) => new ShardReplica(replica, opened, () => this.#onChange(i)),
    );
    this.only = shards.length === 1 && !options.plan ? this.all[0]!.local : undefined;
    this.#map = new ShardMap(this.all, feed, host.clock);
    this.#migrators = this.all.map((_, i) => new Migrator(host, this.all, i));
    for (const migrator of this.#migrators) migrator.onChange();
    this.#newShards = new NewShards(host, this.all, options.calls, options.plan);
    this.#balancer = new Balancer(host, this.all, this.#pieceBytes, this.#newShards);
    const names = shards.map(({ replica }) => replica.name);
    this.name = names[0]!;
    this.#placement = new ReplicaPlacement(host, this.all, names, options.plan);
    if (options.colocatesLeaders && shards.length > 1)
      this.#colocation = new LeaderColocation(host, this.all);
  }

  #onChange(index: number): void {
    this.#map.update(index);
    this.#migrators[index]!.onChange();
    this.#map.feed.onChange();
  }

  get revision(): number {
    return this.#map.revision;
  }

  /** The shards that this node holds stand for all. */
  async fullness(): Promise<number | null> {
    const states = this.all.flatMap(({ held }) => held ?? []);
    const sum = (what: "bytes" | "bytesMax"): number => states.reduce((all, state) => all + state[what], 0);
    return states.length === 0 ? null : sum("bytes") / sum("bytesMax");
  }

  propose(command: Command, wait: Wait = {}): Promise<Result> {
    switch (command.type) {
      case "transaction":
        return this.#whereKeysAre(command, wait, (shard, left) =>
          shard.propose(this.#behindOthers(command, shard), { ...wait, ...left }),
        );
      case "grant":
        return this.#grant(command.ttlMs, wait);
      case "compact":
        return this.#compact(command.revision, wait);
      default:
        return this.#proposeToAll(command, wait);
    }
  }

  proposeEach(batch: Batch, wait: Wait): Promise<WriteResult>[] {
    const { timeoutMs = this.#timeoutMs } = wait;
    this.#demandUsable();
    if (timeoutMs <= 0) throw new TimeoutError("A transaction", timeoutMs, this.status().leader, false);
    const parts = { clock: this.#host.clock, map: this.#map, bytesMax: this.#pieceBytes };
    return proposeByShard({ ...parts, proposeAlone: this.propose.bind(this) }, batch, { ...wait, timeoutMs });
  }

  /** Each lease exists in all shards, because its keys may be in any shard. */
  async #proposeToAll(command: Command, wait: Wait): Promise<Result> {
    const send = (shard: ShardReplica): Promise<Result> => shard.propose(command, wait);
    let results = await inAll(this.all.map(send));
    // A new shard may have got its copy of the lease in the meantime.
    const isLost = (i: number): boolean => results[i]!.refused === "lost";
    if (!isLost(0) && results.some((_, i) => isLost(i)))
      results = await inAll(this.all.map(async (shard, i) => (isLost(i) ? send(shard) : results[i]!)));
    // A node with too few groups has not reached all copies of the lease.
    this.#demandUsable();
    // A shard needs the older leases only when it gets its first keys.
    const counts = (i: number): boolean => !isLost(i) || !isNew(this.all, i);
    return results.find(({ refused }, i) => refused !== undefined && counts(i)) ?? results[0]!;
  }

  /** Ensures that consecutive changes by this node get increasing revisions, even in different shards. */
  #behindOthers(command: Extract<Command, { type: "transaction" }>, shard: ShardReplica): Command {
    const { revision } = this;
    return revision > shard.revision ? { ...command, after: revision } : command;
  }

  async #grant(ttlMs: number, wait: Wait): Promise<Result> {
    const [first, ...others] = this.all as [ShardReplica, ...ShardReplica[]];
    const granted = await first.propose({ type: "grant", ttlMs }, wait);
    if (granted.refused !== undefined) return granted;
    const { lease } = granted;
    let isGranted = false;
    try {
      const results = await Promise.all(
        others.map((shard) => shard.propose({ type: "grant", ttlMs, lease, leftMs: ttlMs }, wait)),
      );
      const refusal = results.find(({ refused }) => refused !== undefined);
      isGranted = refusal === undefined;
      return refusal ?? granted;
    } finally {
      // The caller does not know the lease, so the shards must not keep it until its end.
      if (!isGranted) this.propose({ type: "revoke", lease }).catch(() => {});
    }
  }

  async #compact(revision: number, wait: Wait): Promise<Result> {
    const current = await this.#map.latest(this.all, wait);
    if (revision > current) return { refused: "future", revision, current };
    const results = await inAll(
      this.all.map(async (shard) => {
        await this.#map.bringTo(shard, revision, wait);
        return shard.propose({ type: "compact", revision }, wait);
      }),
    );
    // Some shards may refuse, because they have already compacted further.
    return results.find(({ refused }) => refused === undefined) ?? results[0]!;
  }

  read(query: Query, options: ReadOptions = {}): Promise<Result> {
    if (isListing(query)) return this.#list(query, options);
    const { consistency, maxStalenessMs } = options;
    return this.#whereKeysAre(query, options, (shard, left) =>
      shard.read(query, { consistency, maxStalenessMs, ...left }),
    );
  }

  /** Resolves once this node has heard of all earlier changes. */
  async barrier(wait: Wait): Promise<void> {
    await this.#map.latest(this.#map.used, wait);
  }

  /** With `starts`, leaves out each shard's changes up to its revision there. */
  follow(keys: KeyRange, after?: number, starts?: readonly number[]): Position {
    if (this.only && !this.only.state.isSharded) return this.only.follow(keys, after);
    if (after !== undefined) return new ShardsPosition(this.#map, keys, after, starts);
    // A shard has revision 0 until this node has heard from one of its members.
    const now = this.#map.used.map(({ revision }) => Math.max(1, revision));
    return new ShardsPosition(this.#map, keys, Math.min(...now), now);
  }

  /** When this node heard of which revision, for each shard that owns or has owned keys. */
  recent(): Samples[] {
    return this.#map.used.map((_, i) => this.#map.recent[i]!.after(0));
  }

  // --- Locations of keys --------------------------------------------------------------------------------------------

  /** Whether several shards own the keys of a transaction, or some of the keys are migrating. */
  isSpread(transaction: Transaction): boolean {
    return this.#map.ownerOf(rangesOf(transaction)) === undefined;
  }

  /** What a client's transaction costs in each shard that owns some of its keys. Throws `StoreLimitError`. */
  costs(transaction: Transaction, wait: Wait): Promise<Cost[]> {
    const ranges = rangesOf(transaction);
    return this.#retry("A transaction", wait, async (left) => {
      const parts = this.#partsOf(ranges);
      return parts && Promise.all(this.#map.shardsOf(parts).map((shard) => shard.cost(transaction, left)));
    });
  }

  /** Undefined while some of the keys are migrating. */
  #partsOf(ranges: readonly KeyRange[]): Part[] | undefined {
    const found = ranges.map((keys) => partsOf(this.#map.owned, keys));
    return found.every(({ isWhole }) => isWhole) ? found.flatMap(({ parts }) => parts) : undefined;
  }

  /** Sends the request to the shard that owns all its keys. If several shards own the keys, first migrates them to one. */
  #whereKeysAre(
    transaction: Transaction,
    wait: Wait,
    act: (shard: ShardReplica, left: Wait) => Promise<Result>,
  ): Promise<Result> {
    const ranges = rangesOf(transaction);
    return this.#retry("A transaction", wait, async (left) => {
      const owner = this.#map.ownerOf(ranges);
      if (owner) {
        const result = await act(owner, left);
        return result.refused === "elsewhere" ? undefined : result;
      }
      const parts = this.#partsOf(ranges);
      if (!parts) return undefined;
      const shards = [...new Set(parts.map(({ shard }) => shard))].sort((a, b) => a - b);
      return this.#gather(parts, shards, left);
    });
  }

  /**
   * Migrates the keys of a transaction to one of their shards: always to the first shard for which the migration is within the
   * limits. So transactions on the same keys do not migrate them back and forth. Returns a refusal if no shard is suitable.
   */
  async #gather(parts: readonly Part[], shards: readonly number[], wait: Wait): Promise<Result | undefined> {
    const { givenKeysMax, givenBytesMax } = this.#limits;
    const extents = await Promise.all(
      parts.map(async ({ shard, keys, held }) => ({
        shard,
        ...(await this.all[shard]!.extent(keys, held, this.#pieceBytes)),
      })),
    );
    const to = shards.find((one) => {
      const moving = extents.filter(({ shard }) => shard !== one);
      const sum = (what: "count" | "bytes"): number => moving.reduce((all, extent) => all + extent[what], 0);
      return sum("count") <= givenKeysMax && sum("bytes") <= givenBytesMax;
    });
    if (to === undefined) return { refused: "size", limit: givenKeysMax };
    // The caller repeats a lost request, so it need not wait for a silent member.
    const options = { ...wait, endsAtSilence: true };
    for (const { shard, around } of extents) {
      if (shard === to) continue;
      const result = await this.migrate(shard, around, to, options).catch(unlessUnknown);
      if (result?.refused === "size" || result?.refused === "ranges") return result;
      // A shard migrates one range at a time.
      if (result === undefined || result.refused !== undefined) break;
    }
    return undefined;
  }

  /** Starts a migration. Resolves before the target shard has received the keys. */
  migrate(shard: number, keys: KeyRange, to: number, wait: Wait = {}): Promise<Result> {
    return this.all[shard]!.propose({ type: "give", keys, to, pieceBytes: this.#pieceBytes }, wait);
  }

  /** All shards have the same limits. */
  get #limits(): StateLimits {
    return this.all.find(({ state }) => state)?.state?.limits ?? stateLimits;
  }

  #demandUsable(): void {
    this.#map.feed.check();
    const { reach } = this.#map;
    if (reach >= this.all.length && reach < groupsMax)
      throw new StoreOptionError(
        `This store has at least ${reach + 1} groups: open it with \`groups: ${reach + 1}\` or more.`,
      );
  }

  /** Repeats an attempt until it returns a result. Attempts return undefined while keys are migrating. */
  async #retry<Answer>(
    what: string,
    { timeoutMs = this.#timeoutMs, signal }: Wait,
    attempt: (left: Wait & { readonly timeoutMs: number }) => Promise<Answer | undefined>,
  ): Promise<Answer> {
    const { clock } = this.#host;
    const deadline = new Deadline(clock, { timeoutMs }).at;
    for (;;) {
      signal?.throwIfAborted();
      this.#demandUsable();
      const left = deadline - clock.now();
      if (left <= 0) throw new TimeoutError(what, timeoutMs, this.status().leader, false);
      const answer = await attempt({ timeoutMs: left, signal });
      if (answer !== undefined) return answer;
      await this.#map.pause(Math.min(lookAgainMs, deadline - clock.now()), signal);
    }
  }

  // --- Reads of several shards --------------------------------------------------------------------------------------

  /** Reads a page of a range at one revision, even if several shards own parts of the range. */
  #list(query: Listing, options: ReadOptions): Promise<Result> {
    const { consistency, maxStalenessMs } = options;
    const [{ keys }] = query.do;
    return this.#retry("A read", options, async (left) => {
      const { parts, isWhole } = partsOf(this.#map.owned, keys, query.revision || undefined);
      const shards = this.#map.shardsOf(parts);
      // The caller may read or watch any keys at the page's revision. So no shard may be ahead of it, or stay behind it.
      const aligned = (): readonly ShardReplica[] => (query.isOfAllShards ? this.#map.used : shards);
      const asked = aligned();
      if (isWhole && shards.length === 1 && asked.length === 1) {
        const result = await shards[0]!.read(query, { consistency, maxStalenessMs, ...left });
        if (aligned().length > 1) return undefined;
        if (result.refused === undefined || result.refused === "compacted") return result;
        if (result.refused !== "future") return undefined;
      }
      if (query.revision > this.revision) {
        const current = await this.#map.latest(this.all, left);
        if (query.revision > current) return { refused: "future", revision: query.revision, current };
      }
      if (!isWhole) return this.#compactedAt(keys, query.revision);
      const latest = await this.#map.latest(asked, left);
      if (aligned().length > asked.length) return undefined;
      // A migration without keys adds no revision at which their new shard owns them.
      const revision = query.revision || parts.reduce((at, { held }) => Math.max(at, held.since + 1), latest);
      // Concurrent reads share these commands.
      this.#map.advance(asked, revision);
      await this.#retry(
        "A read",
        left,
        async () => asked.every((one) => one.revision >= revision) || undefined,
      );
      return this.#pageOf(shards, query, { revision, wait: left });
    });
  }

  /** Undefined if this node has not applied the revision yet, or if shards outside `shards` owned some of the keys. */
  async #pageOf(
    shards: readonly ShardReplica[],
    { revision: asked, do: [{ keys, limit, bytesMax }] }: Listing,
    { revision, wait }: { readonly revision: number; readonly wait: Wait },
  ): Promise<Result | undefined> {
    const { parts, isWhole } = partsOf(this.#map.owned, keys, revision);
    if (shards.some((shard) => shard.revision < revision)) return undefined;
    if (!isWhole || !parts.every(({ shard }) => shards.includes(this.all[shard]!))) return undefined;
    // A shard gave keys away at this very revision. Their new owner may have changed them since, with later revisions.
    if (!asked && parts.some(({ held }) => held.until === revision)) return undefined;
    const entries: KeyValue[] = [];
    let [more, bytes] = [false, 0];
    for (const part of parts) {
      more = bytes >= (bytesMax ?? Number.POSITIVE_INFINITY) && entries.length < limit;
      if (more) break;
      // Reads one extra entry to find out whether there are more.
      const get = { type: "get", keys: part.keys, limit: limit - entries.length + 1 } as const;
      const size = bytesMax && { bytesMax: Math.max(1, bytesMax - bytes) };
      const query: Query = { revision, if: [], do: [{ ...get, ...size }], else: [] };
      const result = await this.all[part.shard]!.read(query, { consistency: "stale", ...wait });
      if (result.refused === "compacted" && asked) return result;
      if (result.refused !== undefined) return undefined;
      const page = result.answers[0] as Page;
      entries.push(...page.entries);
      for (const entry of page.entries) bytes += sizeOf(entry);
      more = page.more || entries.length > limit;
      if (more) break;
    }
    const answers = [{ entries: entries.slice(0, limit), more }];
    return { revision, succeeded: true, answers, lease: 0 };
  }

  /** A refusal if the owners of the keys at this revision are no longer known; undefined if the keys are migrating. */
  #compactedAt(keys: KeyRange, revision: number): Result | undefined {
    const location = revision > 0 ? this.#map.locationOf(keys) : undefined;
    if (!location || location.since <= revision) return undefined;
    return { refused: "compacted", revision, compacted: location.since };
  }

  status(): LogStatus {
    return this.all[0]!.status();
  }

  metrics(): Readonly<Record<string, number>> {
    const metrics = this.all.map((shard) => shard.metrics());
    const named = metrics.map((ofShard, i) =>
      Object.entries(ofShard).map(([name, value]) => [i === 0 ? name : `${name}_${i}`, value]),
    );
    const ranges = this.#map.owned.reduce((sum, { now }) => sum + now.length, 0);
    const held = this.all.flatMap((shard) => shard.held ?? []);
    return {
      ...Object.fromEntries(named.flat()),
      store_ranges: ranges,
      store_keys_total: metrics.reduce((sum, { store_keys = 0 }) => sum + store_keys, 0),
      store_groups_held: held.length,
      store_keys_held: held.reduce((sum, { keyspace }) => sum + keyspace.size, 0),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#map.close();
    this.#balancer.close();
    this.#newShards.close();
    this.#placement.close();
    this.#colocation?.close();
    for (const migrator of this.#migrators) migrator.close();
    await Promise.all(this.all.map((shard) => shard[Symbol.asyncDispose]()));
  }
}

/** Ignores an error if the command may have been committed. The caller then checks again. */
function unlessUnknown(error: unknown): undefined {
  if ((error as { readonly mayCommit?: boolean }).mayCommit !== true) throw error;
}

/** Awaits a write to several shards. The refusal of one shard says nothing about the others. */
function inAll(writes: readonly Promise<Result>[]): Promise<Result[]> {
  return Promise.all(writes).catch((error) => rethrowAfter(writes.length - 1, error));
}
