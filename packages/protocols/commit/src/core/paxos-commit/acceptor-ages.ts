import type { NodeId } from "@coterie/host";
import type { Permission } from "../arbiters.ts";
import { type CommitEffect, sendTo } from "../effects.ts";
import { startOf, type TransactionId } from "../transaction-id.ts";

/**
 * An acceptor does not count for a transaction that is older than its log. So a coordinator asks for no votes until it knows
 * that a majority will count. Otherwise, the first transactions of a new cluster could never be decided.
 */
export class AcceptorAges {
  readonly #acceptors: readonly NodeId[];
  readonly #emit: (effect: CommitEffect) => void;
  readonly #since: Map<NodeId, number> = new Map();
  readonly #ownSince: number;
  /** The first start for which a majority is known to count, and when this node learned it. */
  #first: { readonly since: number; readonly heardAt: number } | undefined;

  /** `ownSince`: when this node's list of acceptors has changed. */
  constructor(acceptors: readonly NodeId[], ownSince: number, emit: (effect: CommitEffect) => void) {
    this.#acceptors = acceptors;
    this.#emit = emit;
    this.#ownSince = ownSince;
  }

  note(acceptor: NodeId, since: number, now: number): void {
    if (!this.#acceptors.includes(acceptor)) return;
    this.#since.set(acceptor, since);
    // A single acceptor whose clock was wrong must not move all transactions into the future.
    const ofMajority = [...this.#since.values()].sort((a, b) => a - b)[
      Math.floor(this.#acceptors.length / 2)
    ];
    if (ofMajority === undefined) return;
    const first = Math.max(ofMajority, this.#ownSince);
    if (first !== this.#first?.since) this.#first = { since: first, heardAt: now };
  }

  /** Returns a start for which a majority counts, even if this node's clock is behind theirs. */
  startAt(wanted: number, now: number): number {
    const { since, heardAt } = this.#first ?? { since: 0, heardAt: now };
    return wanted >= since ? wanted : since + Math.floor(now - heardAt);
  }

  /** `asks`: whether to ask the acceptors that have not answered. */
  mayPrepare(id: TransactionId, asks: boolean): Permission {
    if (this.#first !== undefined) return startOf(id) >= this.#first.since ? "yes" : "too-old";
    const value = { members: [...this.#acceptors] };
    for (const to of this.#acceptors)
      if (asks && !this.#since.has(to)) this.#emit(sendTo(to, id, { $case: "askSince", value }));
    return "wait";
  }
}
