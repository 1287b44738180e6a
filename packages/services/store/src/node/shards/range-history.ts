import type { Cancel } from "@coterie/ports";
import { ifAvailable } from "@coterie/service-kit/internal/disk";
import type { KeyRange } from "../../core/key-range.ts";
import type { Keyspace } from "../../core/keyspace/keyspace.ts";
import type { RevisionChanges } from "../../core/keyspace/versions.ts";
import { type History, historyOf } from "../../core/shards/shard-summary.ts";
import { CompactedError } from "../../errors.ts";
import type { ShardReplica } from "../replicas/shard-replica.ts";
import type { ShardMap } from "./shard-map.ts";

/** The result of a failed query. */
const nothing: History = { done: [], upTo: 0 };

interface NextChange {
  readonly done: RevisionChanges | undefined;
  readonly upTo: number;
}

/** Follows one shard's changes to some keys. Reads them from this node's replica, or requests them from members. */
export class RangeHistory {
  readonly #shard: ShardReplica;
  readonly #keys: KeyRange;
  readonly #map: ShardMap;
  /** All changes up to this revision were read. */
  #read: number;
  #answer: History = nothing;
  #isAsking = false;
  #next: NextChange = { done: undefined, upTo: 0 };

  constructor(map: ShardMap, shard: ShardReplica, keys: KeyRange, after: number) {
    this.#map = map;
    this.#shard = shard;
    this.#keys = keys;
    this.#read = after;
  }

  /** The first known change after a revision. All changes up to revision `upTo` are known. Throws `CompactedError`. */
  next(after: number): NextChange {
    this.#read = Math.max(this.#read, after);
    const { state } = this.#shard;
    // A merge asks every shard for each step, but most answers stay the same.
    if (state && this.#isStillValid(state.keyspace)) return this.#next;
    const { done, upTo, compacted } = state
      ? (ifAvailable(() => historyOf(state.keyspace, this.#keys, this.#read, 1)) ?? nothing)
      : this.#remote();
    if (compacted !== undefined) throw new CompactedError(this.#read + 1, compacted);
    if (done.length === 0) this.#read = Math.max(this.#read, upTo);
    this.#next = { done: done[0], upTo: Math.max(this.#read, upTo) };
    return this.#next;
  }

  /** Whether this node has a replica, and no change of the keys in it is unread. */
  get canSleep(): boolean {
    const { state, revision } = this.#shard;
    return (
      state !== undefined && state === this.#map.checked.get(this.#shard)!.state && this.#read >= revision
    );
  }

  /** During a sleep: the keys have no unread change up to this revision. */
  get quietUpTo(): number {
    return Math.max(this.#read, this.#map.checked.get(this.#shard)!.revision);
  }

  /** Calls `wake` at the next change of the keys. Call the returned function once, and no later than within `wake`. */
  sleep(wake: () => void): Cancel {
    const cancel = this.#shard.local!.sleeping.add(this.#keys, wake);
    return () => {
      this.#read = this.quietUpTo;
      cancel();
    };
  }

  #isStillValid({ revision, compacted }: Keyspace): boolean {
    const { done, upTo } = this.#next;
    if (this.#read < compacted) return false;
    return done ? done.revision > this.#read : upTo >= revision && upTo >= this.#read;
  }

  #remote(): History {
    const { upTo, compacted } = this.#answer;
    const done = this.#answer.done.filter(({ revision }) => revision > this.#read);
    this.#answer = { ...this.#answer, done };
    if (done.length === 0 && compacted === undefined && this.#shard.revision > Math.max(upTo, this.#read))
      void this.#ask();
    return this.#answer;
  }

  async #ask(): Promise<void> {
    if (this.#isAsking) return;
    this.#isAsking = true;
    this.#answer = await this.#shard
      .history(this.#keys, this.#read)
      .catch(() => this.#map.pause().then(() => nothing));
    this.#isAsking = false;
    this.#map.feed.onChange();
  }
}
