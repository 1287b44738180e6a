import type { Clock } from "@coterie/host";
import { isOlder, type Site, type TransactionId } from "../core/transaction-id.ts";
import { ConflictError } from "../errors.ts";
import type { Waits } from "../participants/waits.ts";

export interface DeadlockWatchParts {
  readonly clock: Clock;
  readonly id: TransactionId;
  readonly deadline: number;
  /** Whether the transaction has several participants, of which one reports waits. */
  readonly isAtRisk: () => boolean;
  /** Whether another attempt would follow a conflict, and would probably succeed. */
  readonly retriesEasily: () => boolean;
  /** Asks the participants. Waits within `only`, the one participant with pending operations, are left to its server. */
  readonly ask: (only: Site | undefined, isOverdue: boolean) => Promise<Waits>;
}

interface Pending {
  readonly site: Site;
  readonly since: number;
  readonly reject: (error: unknown) => void;
}

const checkAfterMs = 10;
/** A transaction that a conflict may end for good waits longer, because its operation may only be slow. */
const reluctantMs = 150;
/** Fraction of the remaining time after which a transaction gives way on weaker evidence. */
const overdueShare = 1 / 8;

/**
 * Breaks deadlocks across participants. A transaction gives way if it waits at one participant while an older transaction waits
 * for it at another. That applies to the youngest transaction of each cycle, and never to the oldest.
 */
export class DeadlockWatch {
  readonly #parts: DeadlockWatchParts;
  readonly #pending: Set<Pending> = new Set();
  /** Set from the scheduling of a check until its end. */
  #cancel: (() => void) | undefined;

  constructor(parts: DeadlockWatchParts) {
    this.#parts = parts;
  }

  /** Settles like `operation`, or rejects with `ConflictError` if the transaction gives way. */
  watch(site: Site, operation: Promise<unknown>): Promise<unknown> {
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    const pending: Pending = { site, since: this.#parts.clock.now(), reject };
    const end = (): void => {
      this.#pending.delete(pending);
      if (this.#pending.size > 0) return this.#schedule();
      this.#cancel?.();
      this.#cancel = undefined;
    };
    this.#pending.add(pending);
    operation.then(end, end);
    operation.then(resolve, reject);
    this.#schedule();
    return promise;
  }

  #schedule(): void {
    const { clock, isAtRisk, retriesEasily } = this.#parts;
    const [longest] = this.#pending;
    if (longest === undefined || this.#cancel !== undefined || !isAtRisk()) return;
    const now = clock.now();
    const pauseMs = Math.max(retriesEasily() ? checkAfterMs : reluctantMs, (now - longest.since) / 2);
    const cancel = clock.wake(now + pauseMs, async () => {
      if (await this.#mustGiveWay(longest)) return longest.reject(new ConflictError(longest.site.name, true));
      if (this.#cancel === cancel) this.#cancel = undefined;
      this.#schedule();
    });
    this.#cancel = cancel;
  }

  async #mustGiveWay(pending: Pending): Promise<boolean> {
    const { clock, id, deadline, ask, retriesEasily } = this.#parts;
    const { site, since } = pending;
    const isOverdue = clock.now() - since >= (deadline - since) * overdueShare;
    const isOnly = [...this.#pending].every(
      (other) => other.site.node === site.node && other.site.name === site.name,
    );
    const { waiters, blocks, needsConnection } = await ask(isOnly ? site : undefined, isOverdue);
    if (!this.#pending.has(pending)) return false;
    if (waiters.some((waiter) => waiter !== "" && isOlder(waiter, id))) return true;
    // The younger transaction may not see the cycle, for example if it leads through the application's use of a pool.
    return (
      isOverdue && (waiters.length > 0 || (needsConnection === true && (blocks === true || retriesEasily())))
    );
  }
}
