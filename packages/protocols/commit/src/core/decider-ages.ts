import type { NodeId } from "@coterie/ports";
import type { Permission } from "./arbiters.ts";
import { type CommitEffect, sendTo } from "./effects.ts";
import { startOf, type TransactionId } from "./transaction-id.ts";

/**
 * An acceptor does not count for a transaction that is older than its log, and a replicated log does not decide one. So a
 * coordinator asks for no votes until it knows the ages. Otherwise, the first transactions of a new cluster could never be decided.
 */
export class DeciderAges {
  readonly #deciders: readonly NodeId[];
  /** Whether the nodes are the voters of one log, so that each answers for all. */
  readonly #shareLog: boolean;
  readonly #emit: (effect: CommitEffect) => void;
  readonly #since: Map<NodeId, number> = new Map();
  readonly #ownSince: number;
  /** The first start for which a majority is known to count, and when this node learned it. */
  #first: { readonly since: number; readonly heardAt: number } | undefined;

  /** `ownSince`: when this node's list of acceptors has changed. */
  constructor(
    deciders: readonly NodeId[],
    shareLog: boolean,
    ownSince: number,
    emit: (effect: CommitEffect) => void,
  ) {
    this.#deciders = deciders;
    this.#shareLog = shareLog;
    this.#emit = emit;
    this.#ownSince = ownSince;
  }

  /** Returns whether the first possible start has changed. */
  note(from: NodeId, since: number, now: number): boolean {
    if (!this.#deciders.includes(from)) return false;
    for (const node of this.#shareLog ? this.#deciders : [from]) this.#since.set(node, since);
    // A single acceptor whose clock was wrong must not move all transactions into the future.
    const ofMajority = [...this.#since.values()].sort((a, b) => a - b)[Math.floor(this.#deciders.length / 2)];
    if (ofMajority === undefined) return false;
    const first = Math.max(ofMajority, this.#ownSince);
    if (first === this.#first?.since) return false;
    this.#first = { since: first, heardAt: now };
    return true;
  }

  /** Returns a start for which a majority counts, even if this node's clock is behind theirs. */
  startAt(wanted: number, now: number): number {
    const { since, heardAt } = this.#first ?? { since: 0, heardAt: now };
    return wanted >= since ? wanted : since + Math.floor(now - heardAt);
  }

  /** `asks`: whether to ask the nodes that have not answered. */
  mayPrepare(id: TransactionId, asks: boolean): Permission {
    if (this.#first !== undefined) return startOf(id) >= this.#first.since ? "yes" : "too-old";
    const value = { members: [...this.#deciders] };
    for (const to of this.#deciders)
      if (asks && !this.#since.has(to)) this.#emit(sendTo(to, id, { $case: "askSince", value }));
    return "wait";
  }
}
