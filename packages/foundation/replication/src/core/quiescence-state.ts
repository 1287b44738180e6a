import type { Members } from "@coterie/log-engine";
import type { HostContact } from "@coterie/log-engine/internal";
import type { NodeId } from "@coterie/ports";

/** A member's state for quiescence (quiescence.ts), in addition to the state in figure 2. */
export class Quiescence {
  /** Whether this member neither sends heartbeats nor expects any. */
  quiet = false;
  /** Whether this member refuses to go quiet. */
  staysAwake = false;
  /** Peers whose process the host considers failed. */
  readonly lost: Set<NodeId> = new Set();
  /** On a leader: when the leader became idle. */
  idleSince: number = Number.NEGATIVE_INFINITY;
  /** On a leader: when it last woke up. It has expected no responses before. */
  wokeAt?: number = Number.NEGATIVE_INFINITY;
  /** On a leader: the first heartbeat round that told the followers to rest, or null. */
  restsFrom: number | null = null;
  /** On a leader: the followers that have since confirmed that they rest. */
  readonly resting: Set<NodeId> = new Set();
  /** What the host has last heard of a peer's process. */
  contactWith?: ((id: NodeId) => HostContact | undefined) | undefined = undefined;
  /** On a quiet follower: where its count of log time begins. */
  restingSince?: RestingSince | undefined = undefined;
  /** How many elections this member has begun since it last knew a leader. */
  attempts = 0;
  /** The members for which `turnsBefore` has cached the order. */
  #members: Members | null = null;
  #order: readonly NodeId[] = [];
  #turns: number | null = null;

  changed(id: NodeId, isAlive: boolean): void {
    if (isAlive) this.lost.delete(id);
    else this.lost.add(id);
    this.#turns = null;
  }

  /**
   * How many voters campaign before `id` when there is no leader. All members compute the same order. The order differs between
   * groups, so that leaders are spread over the hosts. Voters on lost hosts are skipped. The result is cached, because every
   * heartbeat needs it.
   */
  turnsBefore(id: NodeId, members: Members, group: string): number {
    if (this.#members !== members) {
      const weigh = (voter: NodeId): number => hash(`${voter}/${group}`);
      const voters = members.voters.filter((voter) => !members.isWitness(voter));
      this.#order = voters.sort((a, b) => weigh(a) - weigh(b));
      this.#members = members;
      this.#turns = null;
    }
    this.#turns ??= this.#before(id, members);
    return this.#turns;
  }

  #before(id: NodeId, members: Members): number {
    let turns = 0;
    for (const voter of this.#order) {
      if (voter === id) break;
      if (!this.lost.has(voter) && members.priority(voter) === members.priority(id)) turns++;
    }
    return turns;
  }

  /** Called when this member becomes active again. */
  end(now: number): void {
    this.quiet = false;
    this.idleSince = now;
    this.restsFrom = null;
    // Clearing even an empty set allocates memory, and this code runs for every command.
    if (this.resting.size > 0) this.resting.clear();
  }
}

/** A 32-bit FNV hash with a final mixing step, so that similar names do not produce similar orders. */
export function hash(text: string): number {
  let sum = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) sum = Math.imul(sum ^ text.charCodeAt(i), 0x01000193);
  sum = Math.imul(sum ^ (sum >>> 16), 0x85ebca6b);
  sum = Math.imul(sum ^ (sum >>> 13), 0xc2b2ae35);
  return (sum ^ (sum >>> 16)) >>> 0;
}

/** A quiet follower's start of counting: log time had reached `time` when the clock of the leader's host showed `sentAt`. */
export interface RestingSince {
  readonly contact: HostContact;
  readonly sentAt: number;
  readonly time: number;
}
