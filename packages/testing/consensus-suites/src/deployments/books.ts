import { byId, type Entry, type Query, type View } from "./bank.ts";

interface Deposit {
  readonly triedAt: number;
  /** Whether a release with a mistaken `apply` may have been the first to apply it. */
  readonly mayHaveFee: boolean;
  acknowledgedAt?: number;
}

/** Log time is rounded to milliseconds. */
const roundingMs = 5;

/** What the callers know of one group, from its founding until it is destroyed. Each check returns what is wrong, or undefined. */
export class Books {
  readonly #deposits = new Map<number, Deposit>();
  /** The id at each position of the ledger, as the first result or answer had it. */
  readonly #order: number[] = [];
  /** When each `next` command was acknowledged. */
  readonly #marks = new Map<number, number>();

  get order(): readonly number[] {
    return this.#order;
  }

  try(id: number, now: number, mayHaveFee: boolean): void {
    this.#deposits.getOrInsert(id, { triedAt: now, mayHaveFee });
  }

  mark(id: number, now: number): void {
    this.#marks.set(id, now);
  }

  checkResult(id: number, position: number, now: number): string | undefined {
    this.#deposits.get(id)!.acknowledgedAt ??= now;
    const known = this.#order.indexOf(id) + 1;
    if (known > 0 && known !== position) return `deposit ${id} has the positions ${known} and ${position}`;
    return this.#checkPosition(id, position);
  }

  /** The answer to a read that began at `askedAt` has each deposit that was acknowledged by then, once and unchanged. */
  checkDeposits({ ledger }: View, askedAt: number): string | undefined {
    const ids = new Set(ledger.map(({ id }) => id));
    if (ids.size < ledger.length) return "a deposit was applied twice";
    for (const [id, { acknowledgedAt = Infinity }] of this.#deposits)
      if (acknowledgedAt < askedAt && !ids.has(id))
        return `deposit ${id} was acknowledged, but is not among the ${ids.size} of the answer`;
    for (const { id, fee } of ledger) {
      const deposit = this.#deposits.get(id);
      if (!deposit) return `deposit ${id} was never made in this group, or was refused`;
      if (fee !== 0 && !deposit.mayHaveFee)
        return `deposit ${id} is older than the release that takes its fee`;
    }
    return undefined;
  }

  checkMarks({ marks }: View, askedAt: number): string | undefined {
    const lost = this.#marks.entries().find(([id, at]) => at < askedAt && !marks.includes(id));
    return lost && `the new command ${lost[0]} was acknowledged, but has left no effect`;
  }

  /** Call it after `checkDeposits`. */
  checkOrder({ ledger }: View, query: Query): string | undefined {
    if (query === "ranking")
      return ledger.some((entry, i) => i > 0 && byId(ledger[i - 1]!, entry) > 0)
        ? "the ranking is not sorted"
        : undefined;
    for (const [i, entry] of ledger.entries()) {
      const wrong = this.#checkPosition(entry.id, i + 1) ?? (i > 0 && this.#checkTime(ledger[i - 1]!, entry));
      if (wrong) return wrong;
    }
    return undefined;
  }

  #checkPosition(id: number, position: number): string | undefined {
    this.#order[position - 1] ??= id;
    const known = this.#order[position - 1];
    return known === id ? undefined : `position ${position} has deposit ${id}, but had ${known}`;
  }

  /** If log time ran faster than real time, a lease would end early. */
  #checkTime(earlier: Entry, later: Entry): string | undefined {
    const { acknowledgedAt = Infinity } = this.#deposits.get(later.id)!;
    const mostMs = acknowledgedAt - this.#deposits.get(earlier.id)!.triedAt;
    const spanMs = later.time - earlier.time;
    if (spanMs >= 0 && spanMs <= mostMs + roundingMs) return undefined;
    return `log time has advanced by ${spanMs} ms between the deposits ${earlier.id} and ${later.id}, within ${mostMs} ms`;
  }
}
