import type { ProposeOptions } from "@coterie/log-engine";
import type { Clock, Wait } from "@coterie/ports";
import type { Done, Query } from "../../core/commands.ts";
import type { KeyRange } from "../../core/key-range.ts";
import { type OwnedRanges, type Part, partsOf } from "../../core/shards/owned-ranges.ts";
import { RecentRevisions } from "../recent-revisions.ts";
import type { ShardReplica } from "../replicas/shard-replica.ts";
import type { ChangeFeed } from "../watches/change-feed.ts";

/** The shards that currently own a range. Its owners have not changed since revision `since`. */
export interface Location {
  readonly shards: readonly ShardReplica[];
  readonly since: number;
}

/** A shard that is more than this many revisions behind the others is advanced, even if the watched keys have not changed. */
export const lagMax = 100_000;
const retryMs = 200;
/** The maximum number of watched ranges whose locations are cached. */
const locationsMax = 10_000;
const nothing: Query = { revision: 0, if: [], do: [], else: [] };

/** The owned ranges and the revision of each shard, as far as this node knows. Advances shards to a common revision. */
export class ShardMap {
  readonly all: readonly ShardReplica[];
  /** Reports changes of the shards. */
  readonly feed: ChangeFeed;
  readonly #clock: Clock;
  /** The ranges that each shard owns. */
  owned: readonly OwnedRanges[];
  /** When this node heard of which revision of each shard. */
  readonly recent: readonly RecentRevisions[];
  /** Cached locations, shared by all watches of the same range. Cleared whenever keys have migrated. */
  readonly #locations: Map<string, Location | undefined> = new Map();
  /** The revision to which each shard is being advanced. */
  readonly #wanted: Map<ShardReplica, number> = new Map();
  /** Each shard at its last change. No sleeping position has a change up to this revision of the shard. */
  readonly checked: Map<ShardReplica, Pick<ShardReplica, "state" | "revision">> = new Map();
  /** These functions wake the sleeping positions, when something other than a write of their keys concerns them. */
  readonly sleepers: Set<() => void> = new Set();
  /** The revision at which all positions last woke. They then advance the shards that lag. */
  #round = 0;
  #isClosed = false;

  constructor(all: readonly ShardReplica[], feed: ChangeFeed, clock: Clock) {
    this.all = all;
    this.feed = feed;
    this.#clock = clock;
    this.owned = all.map(({ owned }) => owned);
    this.recent = all.map(() => new RecentRevisions(clock));
    for (const index of all.keys()) this.update(index);
  }

  /** Must be called when the state of a shard has changed. */
  update(index: number): void {
    const shard = this.all[index]!;
    const { owned, revision, state } = shard;
    const hasMoved = owned !== this.owned[index] || state !== this.checked.get(shard)?.state;
    if (hasMoved || revision - this.#round > lagMax / 2) {
      this.#round = this.revision;
      for (const wake of [...this.sleepers]) wake();
    }
    this.checked.set(shard, { state, revision });
    this.recent[index]!.add(revision);
    if (owned === this.owned[index]) return;
    this.owned = this.owned.with(index, owned);
    this.#locations.clear();
  }

  get revision(): number {
    let latest = 0;
    for (const { revision } of this.all) latest = Math.max(latest, revision);
    return latest;
  }

  /** The highest index of a shard that owns or has owned keys. This node may have opened fewer shards. */
  get reach(): number {
    let reach = 0;
    for (const { summary } of this.all) reach = Math.max(reach, summary.reach);
    return reach;
  }

  /** The shards that own or have owned keys. */
  get used(): readonly ShardReplica[] {
    return this.all.slice(0, this.reach + 1);
  }

  /** The shard that owns all these ranges, if there is one. The first shard if there are no ranges. */
  ownerOf(ranges: readonly KeyRange[]): ShardReplica | undefined {
    return this.all[this.owned.findIndex((owned) => ranges.every((keys) => owned.has(keys)))];
  }

  /** Resolves after the next change, after this time, or when the signal is aborted. */
  pause(ms: number = retryMs, signal?: AbortSignal): Promise<void> {
    return this.feed.next([signal], this.#clock.now() + ms);
  }

  /** Undefined while some of the keys are migrating, or while a shard has not reached the revision `since` of the location. */
  locationOf(keys: KeyRange): Location | undefined {
    const name = JSON.stringify([keys.from, keys.to]);
    if (this.#locations.size >= locationsMax) this.#locations.clear();
    if (!this.#locations.has(name)) this.#locations.set(name, this.#find(keys));
    const location = this.#locations.get(name);
    if (!location || this.used.every(({ revision }) => revision >= location.since)) return location;
    this.advance(this.used, location.since);
    return undefined;
  }

  #find(keys: KeyRange): Location | undefined {
    const { parts, isWhole } = partsOf(this.owned, keys);
    if (!isWhole) return undefined;
    const since = parts.reduce((latest, { held }) => Math.max(latest, held.since), 0);
    return { since, shards: this.shardsOf(parts) };
  }

  shardsOf(parts: readonly Part[]): ShardReplica[] {
    return [...new Set(parts.map(({ shard }) => this.all[shard]!))];
  }

  /** Resolves with the latest revision among these shards, once this node has applied all of their current revisions. */
  async latest(shards: readonly ShardReplica[], wait: Wait): Promise<number> {
    const results = await Promise.all(shards.map((shard) => shard.read(nothing, wait)));
    return Math.max(...results.map((result) => (result as Done).revision));
  }

  async bringTo(shard: ShardReplica, revision: number, wait: Wait): Promise<void> {
    if (shard.revision < revision) await shard.propose({ type: "advance", revision }, wait);
  }

  /** Advances shards to a revision in the background. */
  advance(shards: readonly ShardReplica[], revision: number): void {
    for (const shard of shards) {
      if (shard.revision >= revision) continue;
      const wanted = this.#wanted.get(shard);
      this.#wanted.set(shard, Math.max(wanted ?? 0, revision));
      if (wanted === undefined) void this.#keepAdvancing(shard);
    }
  }

  async #keepAdvancing(shard: ShardReplica): Promise<void> {
    // Watches wait for this command, which is repeated.
    const options: ProposeOptions = { endsAtSilence: true };
    while (!this.#isClosed && shard.revision < this.#wanted.get(shard)!)
      await this.bringTo(shard, this.#wanted.get(shard)!, options).catch(() => this.pause());
    this.#wanted.delete(shard);
  }

  close(): void {
    this.#isClosed = true;
  }
}
