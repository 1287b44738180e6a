import { checkCount } from "../arguments.ts";
import { getOrCreate } from "../collections.ts";
import { InvalidArgumentError } from "../errors.ts";
import { readEntries, text, writeEntries } from "../kernel/codec.ts";
import { reported } from "../kernel/collect.ts";
import { type Lattice, productOf } from "../kernel/lattice.ts";
import { count, sum, type Tally, tally } from "../kernel/tally.ts";
import { checkReplicaId } from "../sequence/replicas.ts";

export interface BoundedCounter {
  /**
   * The total decrement rights that each replica (outer key) has given to each replica (inner key). A replica that increments
   * the counter gives the rights to itself.
   */
  readonly given: Map<string, Tally>;
  readonly spent: Tally;
}

export interface BoundedCounterType extends Lattice<BoundedCounter> {
  /** Increments the counter and gives `replica` the right to decrement it by the same amount; returns the delta. */
  increment(state: BoundedCounter, replica: string, by?: number): BoundedCounter;
  /** Decrements the counter. O(writers). Throws InvalidArgumentError if `replica` has too few rights. */
  decrement(state: BoundedCounter, replica: string, by?: number): BoundedCounter;
  /** Transfers decrement rights to another replica. O(writers). Throws InvalidArgumentError if `from` has too few rights. */
  transfer(state: BoundedCounter, from: string, to: string, amount: number): BoundedCounter;
  /** The amount by which `replica` may decrement the counter without coordination. O(writers). */
  rights(state: BoundedCounter, replica: string): number;
  /** Adds up the totals of all writers. O(writers). */
  value(state: BoundedCounter): number;
}

const tallies: Lattice<Map<string, Tally>> = {
  name: "tallies",
  bottom: () => new Map(),
  merge(state, other) {
    for (const [giver, theirs] of other) tally.merge(getOrCreate(state, giver, tally.bottom), theirs);
  },
  delta(state, known) {
    const rows = [...state].map(
      ([giver, row]) => [giver, tally.delta(row, known.get(giver) ?? new Map())] as const,
    );
    return new Map(rows.filter(([, row]) => row.size > 0));
  },
  equals: (a, b) =>
    a.size === b.size && [...a].every(([giver, row]) => tally.equals(row, b.get(giver) ?? new Map())),
  write: (writer, state) => writeEntries(writer, state, text, (row) => tally.write(writer, row)),
  read: (reader) => readEntries(reader, text, () => tally.read(reader)),
};

/**
 * A counter that never falls below zero, without coordination. A replica that increments the counter earns the right to
 * decrement it by the same amount, and can transfer this right (Balegas et al., "Extending Eventually Consistent Cloud
 * Databases for Enforcing Numeric Invariants", 2015). Use it for tickets, seats or credit.
 */
export const boundedCounter: BoundedCounterType = {
  ...productOf<BoundedCounter>("bounded-counter", { given: tallies, spent: tally }),
  increment: (state, replica, by = 1) => give(state, replica, replica, by),
  decrement(state, replica, by = 1) {
    checkRights(replica, by, rights(state, replica));
    return reported(state, { given: new Map(), spent: count(state.spent, replica, by) });
  },
  transfer(state, from, to, amount) {
    if (from === to) throw new InvalidArgumentError("Rights can only be transferred to another replica.");
    checkReplicaId(to);
    checkRights(from, amount, rights(state, from));
    return give(state, from, to, amount);
  },
  rights,
  value(state) {
    let earned = 0;
    for (const [giver, row] of state.given) earned += row.get(giver) ?? 0;
    return earned - sum(state.spent);
  },
};

function rights(state: BoundedCounter, replica: string): number {
  let balance = -(state.spent.get(replica) ?? 0);
  for (const [giver, row] of state.given) {
    balance += row.get(replica) ?? 0;
    if (giver === replica) for (const [to, amount] of row) if (to !== replica) balance -= amount;
  }
  return balance;
}

/** Throws unless `rights` allow the replica to decrement a counter by `amount`. */
export function checkRights(replica: string, amount: number, rights: number): void {
  checkCount("The amount", amount);
  if (amount > rights)
    throw new InvalidArgumentError(
      `${replica} may decrement by at most ${rights}, not ${amount}. Another replica can transfer more rights.`,
    );
}

function give(state: BoundedCounter, from: string, to: string, amount: number): BoundedCounter {
  const row = state.given.get(from) ?? tally.bottom();
  // `count` checks the arguments, so store a new row only afterwards.
  const delta = count(row, to, amount);
  state.given.set(from, row);
  return reported(state, { given: new Map([[from, delta]]), spent: new Map() });
}
