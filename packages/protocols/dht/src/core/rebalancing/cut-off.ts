import type { NodeId } from "@coterie/host";
import type { Entry, TableStatus } from "../../gen/dht.ts";
import { majority } from "../placement/member-placement.ts";
import type { Replica } from "../storage/replica.ts";
import type { Roster } from "./roster.ts";

interface CutOffOptions {
  readonly repairIntervalMs: number;
  readonly wall: () => number;
}

/** Nodes that are cut off together can have the only copies of acknowledged writes. These must not count as deleted. */
export class CutOff {
  readonly #options: CutOffOptions;
  readonly #replica: Replica;
  readonly #roster: Roster;
  /** When the last round began in which all arcs were compared with a peer. */
  readonly #syncedMs: Map<NodeId, number> = new Map();

  constructor(options: CutOffOptions, replica: Replica, roster: Roster) {
    this.#options = options;
    this.#replica = replica;
    this.#roster = roster;
  }

  /** Records the peers that have replied throughout a round. `beganMs` is undefined unless it compared all arcs. */
  record(peers: readonly NodeId[], beganMs: number | undefined): void {
    if (peers.length === 0) return;
    const { repairIntervalMs, wall } = this.#options;
    const { absent, isCutOff, nodes } = this.#roster;
    const { cutOff } = this.#replica.state;
    const listed = new Set(nodes);
    if (beganMs !== undefined) for (const peer of peers) this.#syncedMs.set(peer, beganMs);
    for (const peer of this.#syncedMs.keys()) if (!listed.has(peer)) this.#syncedMs.delete(peer);
    if (cutOff) {
      const isDue = Math.abs(wall() - cutOff.seenWallMs) > this.#replica.contactIntervalMs;
      if (isDue && !this.#replica.mayHaveDroppedSince(cutOff.seenWallMs))
        this.#replica.updateState({ cutOff: { ...cutOff, seenWallMs: wall() } });
    } else if (isCutOff && !this.#replica.wasAway) {
      const times = absent.flatMap((node) => this.#syncedMs.get(node) ?? []);
      // The margin allows for writes in flight, and for writers with slow clocks.
      const syncedMs = times.length > 0 ? Math.max(0, Math.floor(Math.min(...times) - repairIntervalMs)) : 0;
      this.#replica.updateState({ cutOff: { syncedMs, absent: [...absent], seenWallMs: wall() } });
    }
  }

  /** Nodes that join after an accepted loss lack the same values. */
  learnLosses(peers: Iterable<TableStatus>): void {
    for (const { lossAcceptedMs = 0 } of peers)
      if (lossAcceptedMs > (this.#replica.state.lossAcceptedMs ?? 0))
        this.#replica.updateState({ lossAcceptedMs });
  }

  /** Whether the peer's table went on without the values of lost nodes while this node was away. */
  hasMissedLoss(peer: TableStatus | undefined): boolean {
    const { lossAcceptedMs = 0, seenWallMs } = this.#replica.state;
    const knownMs = Math.min(lossAcceptedMs, Math.max(0, seenWallMs - this.#options.repairIntervalMs));
    return (peer?.lossAcceptedMs ?? 0) > knownMs;
  }

  /** Whether the entry was written so late that only this node, the absent ones and `away` others may have acknowledged it. */
  mayBeOnlyOnAbsent({ stamp }: Entry, away: number): boolean {
    const { members, seenWallMs } = this.#replica.state;
    const isLate = stamp!.wallMs >= seenWallMs - this.#options.repairIntervalMs;
    return isLate && 1 + away + this.#roster.absent.length >= majority(members);
  }

  /** Whether the other side may lack the entry without having deleted it. */
  mayBeOnlyHere(entry: Entry, peer: TableStatus | undefined): boolean {
    const { cutOff } = this.#replica.state;
    // A later deletion would still have its tombstone.
    if (!this.#replica.mayBeDeleted(entry)) return true;
    if (!cutOff || this.#replica.mayHaveDroppedSince(cutOff.seenWallMs)) return false;
    if ((peer?.lossAcceptedMs ?? 0) > cutOff.syncedMs) return true;
    // A writer on the other side has also sent the entry to the owners there.
    const { wallMs, writer } = entry.stamp!;
    return wallMs >= cutOff.syncedMs && !cutOff.absent.some((node) => writer.startsWith(`${node}#`));
  }
}
