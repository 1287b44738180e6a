import type { Cancel } from "@coterie/ports";
import type { KeyRange } from "../../core/key-range.ts";
import { groupsMax } from "../../core/keyspace/keyspace.ts";
import { type OwnedRanges, partsOf } from "../../core/shards/owned-ranges.ts";
import { CompactedError } from "../../errors.ts";
import type { Position, Step } from "../base.ts";
import type { ShardReplica } from "../replicas/shard-replica.ts";
import { RangeHistory } from "./range-history.ts";
import { type Location, lagMax, type ShardMap } from "./shard-map.ts";

interface Owners {
  readonly shards: readonly ShardReplica[];
  readonly until: number;
}

/**
 * Merges the histories of several shards. The next change is known only when all shards that own some of the keys have reached
 * its revision. So the revisions of idle shards are advanced.
 */
export class ShardsPosition implements Position {
  readonly #map: ShardMap;
  readonly #keys: KeyRange;
  readonly #histories: Map<ShardReplica, RangeHistory> = new Map();
  readonly #begin: ReadonlyMap<ShardReplica, number>;
  /** The latest revision of all shards at the start. Until all shards have reached it, earlier changes are still possible. */
  #start: number | undefined;
  /** The location of the keys, as long as none of them migrates. */
  #location: Location | undefined;
  #owned: readonly OwnedRanges[] | undefined;
  /** The earlier owners of the keys, while this position is before their migration. */
  #former: Owners | undefined;
  #revision: number;
  /** The current owners of the keys, if the last call of `next` has found no change in them. */
  #quiet: readonly RangeHistory[] | undefined;
  #isAsleep = false;

  /** Leaves out each shard's changes up to its revision in `starts`. */
  constructor(map: ShardMap, keys: KeyRange, after: number, starts: readonly number[] = []) {
    this.#map = map;
    this.#keys = keys;
    this.#begin = new Map(map.all.map((shard, i) => [shard, Math.max(after, starts[i] ?? 0)]));
    this.#start = starts.length > 0 ? Math.max(after, ...starts) : undefined;
    this.#revision = after;
    // The reader may ask for the first change much later.
    this.#advanceLagging(map.shardsOf(partsOf(map.owned, keys).parts));
  }

  /** A shard that is behind this position would give its next changes revisions that the position has passed. */
  #advanceLagging(shards: readonly ShardReplica[]): boolean {
    const { revision } = this;
    if (shards.every((shard) => shard.revision >= revision)) return false;
    // A caller may name any revision, so it counts only when this node has seen it.
    if (revision <= this.#map.revision) this.#map.advance(shards, revision);
    return true;
  }

  get revision(): number {
    if (!this.#isAsleep) return this.#revision;
    return Math.max(this.#revision, Math.min(...this.#quiet!.map(({ quietUpTo }) => quietUpTo)));
  }

  get canSleep(): boolean {
    return this.#owned === this.#map.owned && this.#quiet?.every(({ canSleep }) => canSleep) === true;
  }

  sleep(wake: () => void): Cancel {
    const end = (): void => {
      if (!this.#map.sleepers.delete(woken)) return;
      this.#revision = this.revision;
      this.#isAsleep = false;
      for (const cancel of cancels) cancel();
    };
    const woken = (): void => {
      end();
      wake();
    };
    const cancels = this.#quiet!.map((history) => history.sleep(woken));
    this.#map.sleepers.add(woken);
    this.#isAsleep = true;
    return end;
  }

  next(): Step | undefined {
    this.#quiet = undefined;
    const known = this.#known();
    if (!known) return undefined;
    const { shards, until } = known;
    const lags = this.#advanceLagging(shards);
    let upTo = until;
    let first: Step | undefined;
    for (const shard of shards) {
      const next = this.#historyOf(shard).next(this.revision);
      upTo = Math.min(upTo, next.upTo);
      if (next.done && (!first || next.done.revision < first.revision)) first = next.done;
    }
    if (first && first.revision <= upTo) {
      this.#revision = first.revision;
      return first;
    }
    if (this.#start !== undefined ? upTo >= this.#start : upTo > this.revision) {
      const work = Math.ceil(((upTo - this.revision) * shards.length) / groupsMax);
      this.#start = undefined;
      this.#revision = upTo;
      return { revision: upTo, changes: [], work };
    }
    if (first) {
      // Advancing only to this change would cost one write for each of the later changes, one after another.
      const { revision } = first;
      const behind = shards.filter((shard) => shard.revision < revision);
      this.#map.advance(behind, this.#map.revision);
    } else if (this.#map.revision - upTo > lagMax) this.#map.advance(shards, this.#map.revision);
    if (!first && !lags && shards.length > 0 && until === Number.POSITIVE_INFINITY)
      this.#quiet = shards.map((shard) => this.#historyOf(shard));
    return undefined;
  }

  #historyOf(shard: ShardReplica): RangeHistory {
    const known = this.#histories.get(shard);
    if (known) return known;
    const history = new RangeHistory(this.#map, shard, this.#keys, this.#begin.get(shard)!);
    this.#histories.set(shard, history);
    return history;
  }

  /** The shards that made all changes to these keys after `revision`, up to the revision `until`. */
  #known(): Owners | undefined {
    const { owned } = this.#map;
    if (this.#start !== undefined) {
      const { used } = this.#map;
      const start = this.#start;
      if (used.every(({ revision }) => revision >= start)) return { shards: used, until: start };
      // A client may name any start, so it counts only when this node has seen it.
      if (start <= this.#map.revision) this.#map.advance(used, start);
      return undefined;
    }
    if (!this.#location || this.#owned !== owned) {
      this.#location = this.#map.locationOf(this.#keys);
      this.#former = undefined;
    }
    this.#owned = owned;
    if (!this.#location) return undefined;
    const { since, shards } = this.#location;
    if (since <= this.revision) return { shards, until: Number.POSITIVE_INFINITY };
    // Some keys have migrated since `revision`. First reads the changes from the shards that owned the keys at that revision.
    if (this.#former && this.revision < this.#former.until) return this.#former;
    const { parts, isWhole } = partsOf(owned, this.#keys, this.revision + 1);
    if (!isWhole) throw new CompactedError(this.revision + 1, since);
    const until = Math.min(...parts.map(({ held }) => held.until ?? Number.POSITIVE_INFINITY));
    this.#former = { shards: this.#map.shardsOf(parts), until };
    return this.#former;
  }
}
