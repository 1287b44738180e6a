import type { Clock, NodeId, Wait } from "@coterie/ports";
import { type Changeable, nextToLeave } from "./voters.ts";

export interface ReplicaMovesParts {
  readonly id: NodeId;
  readonly clock: Clock;
  /** How much time a member has to finish its own calls before it is removed. */
  readonly noticeMs: number;
  /** The address of a node that joins, unless the members find it by other means. */
  readonly addressOf: (id: NodeId) => string | undefined;
}

/** A shard that this node leads. */
export interface LedShard {
  readonly log: Changeable;
  /** The nodes that should be its voters. */
  readonly planned: readonly NodeId[];
  /** Commits an entry that changes nothing. */
  readonly tick: () => Promise<unknown>;
}

const changeMs = 120_000;

/** Moves the replicas of shards to the planned nodes, one member at a time. A new replica catches up before an old one leaves. */
export class ReplicaMoves {
  readonly #parts: ReplicaMovesParts;
  /** For each shard, the next member to be removed (`what`), and when its removal was decided. */
  readonly #notices: WeakMap<Changeable, { readonly what: string; readonly at: number }> = new WeakMap();
  /** For each shard that this node must hand over, the index of the entry that shows which members respond. */
  readonly #probes: WeakMap<Changeable, number> = new WeakMap();

  constructor(parts: ReplicaMovesParts) {
    this.#parts = parts;
  }

  /**
   * Makes the next membership change, if one is needed. A leader that must leave first hands over to a voter that stays. Fails if
   * this node is no longer the leader, or if others do not respond.
   */
  async step(shard: LedShard, signal: AbortSignal): Promise<void> {
    const { log, planned } = shard;
    // The next leader may know a newer plan.
    const wait = { timeoutMs: changeMs, signal, leaderOnly: true };
    const staying = log.status().voters.filter((id) => planned.includes(id));
    if (!planned.includes(this.#parts.id) && staying.length > 0) {
      const successor = await this.#successor(shard, staying);
      if (successor !== undefined) return log.transferLeadership(successor, wait);
    }
    await this.#change(shard, wait);
  }

  /** Writes wait during a transfer, so only a member that has acknowledged a new entry may take over. */
  async #successor({ log, tick }: LedShard, staying: readonly NodeId[]): Promise<NodeId | undefined> {
    if (!this.#probes.has(log)) {
      await tick();
      this.#probes.set(log, log.status().commitIndex);
    }
    const furthest = furthestOf(log, staying);
    if (log.inspect && log.inspect().matchIndex(furthest) < this.#probes.get(log)!) return undefined;
    this.#probes.delete(log);
    return furthest;
  }

  #change({ log, planned }: LedShard, wait: Wait): Promise<void> | undefined {
    const { id: self, addressOf } = this.#parts;
    const { voters, learners } = log.status();
    // Learners that are no longer planned as members are removed first.
    const unwanted = learners.find((id) => !planned.includes(id));
    if (unwanted !== undefined) return log.remove(unwanted, wait);
    const joining = planned.find((id) => !voters.includes(id));
    if (joining !== undefined && !learners.includes(joining))
      return log.addLearner(joining, addressOf(joining), wait);
    const leaving = nextToLeave(log, planned);
    // A leader that removed itself would not learn the results of its last writes. It hands over to the new voter instead.
    if (leaving === undefined || leaving === self)
      return joining === undefined ? undefined : log.promote(joining, wait);
    if (!this.#hasNotice(log, leaving)) return undefined;
    return joining === undefined
      ? log.remove(leaving, wait)
      : log.replace(leaving, joining, addressOf(joining), wait);
  }

  #hasNotice(log: Changeable, leaving: NodeId): boolean {
    const { clock, noticeMs } = this.#parts;
    const what = `${leaving} after ${log.status().membersIndex}`;
    if (this.#notices.get(log)?.what !== what) this.#notices.set(log, { what, at: clock.now() });
    return clock.now() - this.#notices.get(log)!.at >= noticeMs;
  }
}

/** The member with the most complete log, because calls wait until the new leader has the whole log. */
function furthestOf(log: Changeable, members: readonly NodeId[]): NodeId {
  const matchOf = (id: NodeId): number => log.inspect?.().matchIndex(id) ?? 0;
  return members.reduce((best, id) => (matchOf(id) > matchOf(best) ? id : best));
}
