import type { NodeId } from "@coterie/host";
import { deleteOldest } from "@coterie/node-kit";
import type { ReplicaRecord, SyncState as SyncStateRecord } from "../../gen/replica.ts";
import { compareTimes, type Time } from "./entry.ts";

/** The latest state of a peer that this node has received completely. */
interface HeardState {
  readonly store: string;
  readonly revision: number;
}

const never: Time = { wallMs: 0, logical: 0 };
const unheard: HeardState = { store: "", revision: 0 };

/**
 * Decides which peers this node accepts old values from. After a node has garbage-collected tombstones, it cannot tell whether
 * an old value is new to it or was deleted. It therefore stores its horizon (the latest timestamp it has garbage-collected) and
 * the revision at which it last garbage-collected an entry. It accepts values older than the horizon only from peers that have
 * received its complete state since then. Any other peer is behind and has to yield: it receives the complete state, drops its
 * own values that are older than the horizon and not in that state, and adopts the horizon. This does not rely on clocks or
 * durations: how long tombstones are kept only affects which nodes have to yield.
 *
 * Revisions start at `epoch * 2^32`, so that a revision lost in a crash is never reused for a different state.
 */
export class SyncState {
  readonly store: string;
  /** The first revision since the map was opened. */
  readonly began: number;
  readonly #heardMax: number;
  readonly #heard: Map<NodeId, HeardState> = new Map();
  revision: number;
  /** The revision at which this node last garbage-collected an entry, or 0 if it never has. */
  forgotten = 0;
  /** A missing value that is not newer than this timestamp may have been deleted. */
  horizon: Time = never;

  /** `epoch` counts the restarts of this node. `after` is the last number of an earlier opening in the same epoch. */
  constructor(store: string, epoch: number, heardMax: number, after = -1) {
    this.store = store;
    this.#heardMax = heardMax;
    this.began = Math.max(epoch * 2 ** 32, after + 1);
    this.revision = this.began;
  }

  /** Whether entries may ever have passed between this node and another. */
  get hasMet(): boolean {
    return this.#heard.size > 0;
  }

  /** Whether this node has ever had the complete state of a peer. */
  get hasSynced(): boolean {
    for (const { store } of this.#heard.values()) if (store !== unheard.store) return true;
    return false;
  }

  countChange(): void {
    this.revision++;
  }

  /** Call when an entry is garbage-collected. */
  forget(stamp: Time): void {
    if (compareTimes(stamp, this.horizon) > 0)
      this.horizon = { wallMs: stamp.wallMs, logical: stamp.logical };
    this.forgotten = ++this.revision;
  }

  /** Adopts the horizon of a peer whose complete state was received. */
  adopt(horizon: Time): boolean {
    if (compareTimes(horizon, this.horizon) <= 0) return false;
    this.forget(horizon);
    return true;
  }

  /** Whether a timestamp is newer than everything that was garbage-collected. */
  isBeyondHorizon(stamp: Time): boolean {
    return this.forgotten === 0 || compareTimes(stamp, this.horizon) > 0;
  }

  /** Whether the peer has received this node's complete state since this node's last garbage collection. */
  trusts(peer: SyncStateRecord): boolean {
    if (this.forgotten === 0) return true;
    return peer.heardStore === this.store && peer.heardRevision >= this.forgotten;
  }

  /** Whether this node has received the peer's complete state since the peer's last garbage collection. */
  isTrustedBy(id: NodeId, peer: SyncStateRecord): boolean {
    if (peer.forgotten === 0) return true;
    const { store, revision } = this.#heard.get(id) ?? unheard;
    return store === peer.store && revision >= peer.forgotten;
  }

  /** Records that this node has received the peer's complete state as of `revision`. Returns false if that was known. */
  markSynced(id: NodeId, store: string, revision: number): boolean {
    const before = this.#heard.get(id);
    const advanced = before === undefined || before.store !== store || before.revision < revision;
    // Keeps peers in the order of their last sync. The peer with the oldest sync is dropped first and has to yield again.
    this.#heard.delete(id);
    this.#heard.set(id, advanced ? { store, revision } : before);
    if (this.#heard.size > this.#heardMax) deleteOldest(this.#heard);
    return advanced;
  }

  /** This state as sent to a peer. */
  describeTo(id: NodeId): SyncStateRecord {
    const { store, revision } = this.#heard.get(id) ?? unheard;
    return {
      store: this.store,
      revision: this.revision,
      forgotten: this.forgotten,
      horizonWallMs: this.horizon.wallMs,
      horizonLogical: this.horizon.logical,
      heardStore: store,
      heardRevision: revision,
      wallMs: 0,
    };
  }

  restoreForgotten(revision: number, horizon: Time): void {
    this.forgotten = revision;
    this.horizon = horizon;
  }

  /** The first records of a compacted journal. */
  *records(): Iterable<ReplicaRecord> {
    yield { record: { $case: "store", value: this.store } };
    yield this.forgottenRecord();
    for (const [peer, { store, revision }] of this.#heard)
      yield { record: { $case: "heard", value: { peer, store, revision } } };
  }

  forgottenRecord(): ReplicaRecord {
    const { wallMs, logical } = this.horizon;
    const value = { revision: this.forgotten, horizonWallMs: wallMs, horizonLogical: logical };
    return { record: { $case: "forgotten", value } };
  }
}
