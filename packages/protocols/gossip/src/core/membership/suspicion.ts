import type { NodeId } from "@coterie/ports";

/** How long suspicions last in a cluster of a given size. */
export interface SuspicionTerms {
  /** How long a suspicion lasts once there are enough confirmations. */
  readonly minMs: number;
  readonly maxMs: number;
  /** How many confirmations shorten the suspicion to `minMs`. */
  readonly confirmations: number;
}

/**
 * Terms for `inService` members. The timeout grows with the logarithm of their number, as dissemination time does (Lifeguard
 * §IV-B, following memberlist). Clusters too small for enough confirmations use the short timeout.
 */
export function suspicionTerms(
  inService: number,
  periodMs: number,
  mult: number,
  maxTimeoutMult: number,
): SuspicionTerms {
  const minMs = mult * Math.max(1, Math.log10(Math.max(1, inService))) * periodMs;
  const wanted = Math.max(0, mult - 2);
  const confirmations = inService - 2 < wanted ? 0 : wanted;
  return { minMs, maxMs: maxTimeoutMult * minMs, confirmations };
}

/** Lifeguard's dynamic suspicion timeout after `confirmed` independent confirmations. */
export function suspicionTimeoutMs(
  { minMs, maxMs, confirmations }: SuspicionTerms,
  confirmed: number,
): number {
  if (confirmations === 0) return minMs;
  const share = Math.log(confirmed + 1) / Math.log(confirmations + 1);
  return Math.max(minMs, maxMs - (maxMs - minMs) * share);
}

/** The suspicion of one member in one incarnation. */
export class Suspicion {
  readonly #terms: SuspicionTerms;
  readonly #accusers: Set<NodeId>;
  #startedAt: number;
  /** The time added for a slow network. */
  networkMs = 0;
  /** Set at `checkAt`. Tells whether data has moved to or from the member since the previous call. */
  hasProgressed: (() => boolean) | undefined;

  constructor(terms: SuspicionTerms, accuser: NodeId, now: number) {
    this.#terms = terms;
    this.#accusers = new Set([accuser]);
    this.#startedAt = now;
  }

  /** When the member is declared dead unless it has refuted the suspicion. */
  get deadline(): number {
    return this.#endsAt + this.networkMs;
  }

  /** When to ask the member directly, in case gossip has lost its refutation. Infinity afterwards. */
  get checkAt(): number {
    return this.hasProgressed ? Number.POSITIVE_INFINITY : this.#endsAt - this.#terms.minMs / 2;
  }

  get isConfirmed(): boolean {
    return this.#accusers.size > 1;
  }

  get #endsAt(): number {
    return this.#startedAt + suspicionTimeoutMs(this.#terms, this.#accusers.size - 1);
  }

  /** Adds another member's suspicion. Returns whether it counts as a confirmation and should be gossiped. */
  confirm(accuser: NodeId): boolean {
    if (this.#accusers.size > this.#terms.confirmations || this.#accusers.has(accuser)) return false;
    this.#accusers.add(accuser);
    return true;
  }

  /** Extends the suspicion by a time in which the refutation could not arrive. */
  postpone(ms: number): void {
    this.#startedAt += ms;
  }
}
