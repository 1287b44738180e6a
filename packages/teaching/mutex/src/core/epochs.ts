import type { NodeId } from "@coterie/host";

const startsMax = 2 ** 26;

/**
 * The epoch in a lock's messages. The low bits are the host's epoch. The high bits count the earlier openings of the lock on that
 * host, because a lock that is opened again has forgotten as much as after a restart.
 */
export function epochOf(hostEpoch: number, opening: number): number {
  return hostEpoch + opening * startsMax;
}

/** Positive if `one` is the later epoch. The host's epoch decides first. */
export function compareEpochs(one: number, other: number): number {
  return (one % startsMax) - (other % startsMax) || one - other;
}

/** The latest epoch of each node. Messages of earlier epochs are ignored. */
export class Epochs {
  readonly #latest: Map<NodeId, number> = new Map();

  latestOf(node: NodeId): number | undefined {
    return this.#latest.get(node);
  }

  /** `new`: the node has restarted since its last message. `old`: the message was sent before a restart. */
  observe(from: NodeId, epoch: number): "new" | "same" | "old" {
    const latest = this.#latest.get(from);
    if (latest !== undefined && compareEpochs(epoch, latest) < 0) return "old";
    this.#latest.set(from, epoch);
    return latest !== undefined && epoch !== latest ? "new" : "same";
  }
}
