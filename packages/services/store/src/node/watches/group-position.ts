import type { Cancel } from "@coterie/ports";
import { ifAvailable } from "@coterie/service-kit/internal/disk";
import type { KeyRange } from "../../core/key-range.ts";
import type { Keyspace } from "../../core/keyspace/keyspace.ts";
import type { Piece, RevisionChanges } from "../../core/keyspace/versions.ts";
import { changesIn } from "../../core/shards/shard-summary.ts";
import { workOf } from "../../core/steps.ts";
import { CompactedError } from "../../errors.ts";
import type { Position, Step } from "../base.ts";
import type { SleepingWatches } from "./sleeping-watches.ts";

export interface FollowOptions {
  /** Whether each step has all changes of its revision, however long they take to read. */
  readonly isWhole?: boolean;
  /** Whether a client holds the position. It then wakes now and then, so that the client's copy moves on too. */
  readonly isOfClient?: boolean;
  /** The offset in the next revision at which an earlier position has stopped. */
  readonly offset?: number | undefined;
}

/** A position that is this many revisions behind looks for its changes through its keys. */
const farBehind = 64;

/** A position in the history of one group. */
export class GroupPosition implements Position {
  readonly #sleeping: SleepingWatches;
  readonly #keys: KeyRange;
  readonly #options: FollowOptions;
  /** The revision that the caller has named, which a restore may have lost. */
  readonly #start: number;
  #revision: number;
  #isAsleep = false;
  /** The number of changes of the next revision that have been read, including those of other keys. */
  offset: number;
  /** The unread changes up to `#searched`, the next one last. Undefined if they were too many. */
  #found: RevisionChanges[] | undefined;
  #searched = 0;

  constructor(sleeping: SleepingWatches, keys: KeyRange, after: number, options: FollowOptions) {
    this.#sleeping = sleeping;
    this.#keys = keys;
    this.#revision = after;
    this.#start = after;
    this.#options = options;
    this.offset = options.offset ?? 0;
  }

  get revision(): number {
    return this.#isAsleep ? Math.max(this.#revision, this.#sleeping.checked) : this.#revision;
  }

  next(): Step | undefined {
    const { keyspace } = this.#sleeping;
    if (this.#revision < keyspace.compacted) throw new CompactedError(this.#revision + 1, keyspace.compacted);
    const readable = this.#revision === this.#start ? keyspace.readableAfter(this.#start) : undefined;
    if (readable !== undefined) throw new CompactedError(this.#revision + 1, readable);
    return ifAvailable(() => this.#nextIn(keyspace));
  }

  #nextIn(keyspace: Keyspace): Step | undefined {
    const after = this.#revision;
    if (after >= keyspace.revision) return undefined;
    if (this.#options.isWhole) return this.#take(keyspace.changesAfter(after));
    if (this.offset === 0 && after >= this.#searched && this.#isFarBehind(keyspace)) {
      this.#found = keyspace.fewChanges(this.#keys, after)?.reverse();
      this.#searched = keyspace.revision;
      return { revision: after, changes: [], work: farBehind };
    }
    if (!this.#found || after >= this.#searched) return this.#take(keyspace.pieceAfter(after, this.offset));
    return this.#take(this.#found.pop() ?? { revision: this.#searched, changes: [], isQuiet: false });
  }

  #isFarBehind(keyspace: Keyspace): boolean {
    const after = this.#revision;
    return keyspace.revision - after > farBehind || (keyspace.sizeAfter(after)?.size ?? 0) > farBehind;
  }

  #take(piece: Piece | undefined): Step | undefined {
    if (!piece) return undefined;
    const { revision, rest } = piece;
    this.offset = rest ?? 0;
    if (rest === undefined) this.#revision = revision;
    let work = 0;
    for (const change of piece.changes) work += workOf(change);
    return { revision, changes: changesIn(this.#keys, piece), isPartial: rest !== undefined, work };
  }

  sleep(wake: () => void): Cancel {
    const sleeping = this.#sleeping;
    // While a file is being repaired, `next` returns nothing although there are changes.
    this.#isAsleep = this.#revision >= sleeping.keyspace.revision;
    const settle = (): void => {
      if (this.revision > this.#revision) this.offset = 0;
      this.#revision = this.revision;
      this.#isAsleep = false;
    };
    const woken = (): void => {
      settle();
      wake();
    };
    const cancel = sleeping.add(this.#isAsleep ? this.#keys : undefined, woken, this.#options.isOfClient);
    return () => {
      settle();
      cancel();
    };
  }
}
