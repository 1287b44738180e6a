import type { Host } from "@coterie/node-kit";
import type { StateMachine } from "@coterie/state-machine";
import {
  isThenable,
  keysIn,
  type QueriedState,
  type StateChange,
  StateImage,
} from "@coterie/state-machine/internal";
import { type Allowance, allowanceOf, type Rate } from "../../allowance.ts";
import { warnOfMachine } from "../../warn.ts";

/** A state machine in memory. */
export type WatchedMachine<Query, Answer> = Pick<
  StateMachine<never, unknown, Query, Answer>,
  "query" | "queriedState" | "digest" | "prepareApply"
>;

export interface QueryWatchParts {
  readonly host: Pick<Host, "clock" | "random" | "warn">;
  readonly group: string;
  /** Whether the group tolerates queries that change the state. A change then stays, and is only counted. */
  readonly isLenient?: () => boolean;
  /** Called before the first query. */
  readonly began?: () => void;
  /** Called after a query whose changes might have gone unnoticed. */
  readonly unchecked?: () => void;
  /** Called whenever a query has changed the state. */
  readonly changed?: () => void;
  /** Called when a query has changed the state, and the change may remain. The state must be made again without queries. */
  readonly spoiled: () => void;
}

interface Taken {
  readonly of: QueriedState;
  readonly image: StateImage;
  readonly budget: number;
  /** The asynchronous queries that run on this image. */
  running: number;
}

/** How many values of the state the check of one query may cover. The least is always allowed. */
const budgets = { least: 16, usual: 512, most: 16_384 } as const;
/** Checks take about this many values in a millisecond, and may take a hundredth of the time. */
const valuesPerMs = 20_000;
const rate: Rate = { perMs: valuesPerMs / 100, savingsMax: 16 * budgets.most };

const advice =
  "Let query only read, for example with toSorted instead of sort, and keep caches outside the state.";
const overlapped = (): Error =>
  new TypeError(`A query has changed the state while several queries were running. ${advice}`);
const everything = Number.POSITIVE_INFINITY;

/**
 * Notices a query that changes the state, and undoes the change. Checks cost time, so they cover less of a large or busy state. But
 * once a query has changed a field, every query is checked on that field.
 */
export class QueryWatch<Query, Answer> {
  /** Whether only commands have changed the state since it was restored, for certain. */
  isClean = true;
  hasAnswered = false;
  /** How often a query was seen to change the state. */
  changes = 0;
  readonly #machine: WatchedMachine<Query, Answer>;
  readonly #parts: QueryWatchParts;
  readonly #allowance: Allowance;
  readonly #guarded: Map<string | undefined, number> = new Map();
  #taken: Taken | undefined;
  /** Whether the state has once been too large for the largest budget. */
  #isLarge = false;
  #warned: string | undefined;

  constructor(machine: WatchedMachine<Query, Answer>, parts: QueryWatchParts) {
    this.#machine = machine;
    this.#parts = parts;
    this.#allowance = allowanceOf(parts.host, rate);
  }

  query(query: Query): Answer {
    if (!this.hasAnswered) this.#parts.began?.();
    this.hasAnswered = true;
    if (this.changes > 0 && this.#parts.isLenient?.()) return this.#machine.query(query);
    if (!this.#machine.queriedState) return this.#runInClass(query);
    const queried = this.#machine.queriedState(query);
    if (!queried) return this.#machine.query(query);
    if (this.#guarded.size > 0) queried.finishSnapshots();
    const taken = this.#imageOf(queried, query);
    const { changes } = this;
    let answer: Answer | undefined;
    try {
      answer = this.#machine.query(query);
    } finally {
      if (!isThenable(answer)) this.#check(taken);
    }
    if (isThenable(answer)) return this.#checkLater(taken, query, answer) as Answer;
    if (taken.running > 0 && this.#hasUndoneSince(changes)) throw overlapped();
    return answer;
  }

  #hasUndoneSince(changes: number): boolean {
    return changes !== this.changes && !this.#parts.isLenient?.();
  }

  #budget(): number {
    const balance = this.#allowance.balance();
    if (balance > rate.savingsMax / 2 && !this.#isLarge) return budgets.most;
    return balance > 0 ? budgets.usual : budgets.least;
  }

  #imageOf(queried: QueriedState, query: Query): Taken {
    const budget = this.#budget();
    const last = this.#taken?.of === queried ? this.#taken : undefined;
    if (last) {
      const isEnough = last.image.isComplete
        ? last.image.size <= budget || last.budget <= budget
        : last.budget === budgets.least && budget === budgets.least;
      // A new image would include what a running query has changed.
      if (isEnough || last.running > 0) return this.#paid(last, budget);
    }
    const keys = budget === budgets.least ? [] : [...keysIn(query)];
    const image = new StateImage(queried.state, { budget, guarded: this.#guarded, keys });
    this.#taken = this.#paid({ of: queried, image, budget, running: 0 }, budget, 3);
    if (budget !== budgets.most || image.isComplete) return this.#taken;
    // A smaller image skips the large collections, and so reaches the items that the query names.
    [this.#isLarge, this.#taken] = [true, undefined];
    return this.#imageOf(queried, query);
  }

  /** To take an image costs about twice as much as to compare it. */
  #paid(taken: Taken, budget: number, times = 1): Taken {
    if (budget !== budgets.least) this.#allowance.spend(times * taken.image.size);
    return taken;
  }

  /** Queries that overlap share the state, so each of them may have seen a change, or have lost its own. */
  async #checkLater(taken: Taken, query: Query, pending: PromiseLike<unknown>): Promise<unknown> {
    const [{ changes }, wasAlone] = [this, taken.running++ === 0];
    const [end] = await Promise.allSettled([pending]);
    const isAlone = --taken.running === 0 && wasAlone && changes === this.changes;
    // Commands stop waiting for a query that has timed out.
    if (this.#isCurrent(taken, query)) this.#check(taken);
    else this.#noteUnchecked();
    if (end.status === "rejected") throw end.reason;
    if (isAlone || !this.#hasUndoneSince(changes)) return end.value;
    throw overlapped();
  }

  #isCurrent({ of }: Taken, query: Query): boolean {
    try {
      return this.#machine.queriedState!(query) === of;
    } catch {
      // The state is being restored.
      return false;
    }
  }

  #check({ of, image, running }: Taken): void {
    // An idle group must not keep a large image.
    if (running === 0 && image.size > budgets.usual && this.#guarded.size === 0) this.#taken = undefined;
    if (!image.isComplete) this.#noteUnchecked();
    if (!image.hasChanged) return;
    if (this.#parts.isLenient?.()) return this.#tolerate();
    of.abandonSnapshots(new TypeError(`A query has changed the state during the snapshot. ${advice}`));
    this.#changed(image.undo());
  }

  #noteUnchecked(): void {
    this.isClean = false;
    this.#parts.unchecked?.();
  }

  #tolerate(): void {
    this.changes++;
    [this.isClean, this.#taken] = [false, undefined];
  }

  #changed(changes: readonly StateChange[]): void {
    this.changes++;
    this.#parts.changed?.();
    const news = changes.filter(({ field, depth }) => depth > this.#depthOf(field));
    for (const { field, depth } of news) this.#guarded.set(field, Math.max(depth, this.#depthOf(field)));
    if (news.length > 0) this.#warn(news.map(({ field }) => field));
    // This query may have changed more than the image shows, and an earlier one may have done the same unnoticed.
    if (changes.some(({ isUndone }) => !isUndone) || (news.length > 0 && !this.isClean)) this.#spoil();
  }

  /** Whether a query was seen to change this field. */
  hasChanged(field: string | undefined): boolean {
    return this.#guarded.has(field) || this.#guarded.has(undefined);
  }

  #depthOf(field: string | undefined): number {
    return Math.max(this.#guarded.get(field) ?? -1, this.#guarded.get(undefined) ?? -1);
  }

  /** A class hides its state, so only its digest can show a change. Between the steps of a command, it has no digest. */
  #runInClass(query: Query): Answer {
    const machine = this.#machine;
    if (!machine.digest || machine.prepareApply) return machine.query(query);
    const isChecked = this.changes > 0 || this.#budget() !== budgets.least;
    const before = isChecked ? this.#digest() : undefined;
    const answer = machine.query(query);
    if (before === undefined || isThenable(answer)) return answer;
    if (this.#digest() === before) return answer;
    if (this.#parts.isLenient?.()) this.#tolerate();
    else this.found([undefined]);
    return answer;
  }

  #digest(): string | undefined {
    const { clock } = this.#parts.host;
    const began = clock.now();
    try {
      return String(this.#machine.digest!());
    } catch {
      // A digest need not work on the first states.
      return undefined;
    } finally {
      if (this.changes === 0) this.#allowance.spend(budgets.least + (clock.now() - began) * valuesPerMs);
    }
  }

  /** Called when digests have shown that a query has changed these fields. `undefined` stands for the whole state. */
  found(fields: readonly (string | undefined)[]): void {
    this.changes++;
    for (const field of fields) this.#guarded.set(field, everything);
    this.#warn(fields);
    this.#spoil();
  }

  #spoil(): void {
    this.isClean = false;
    this.#taken = undefined;
    this.#parts.spoiled();
  }

  #warn(fields: readonly (string | undefined)[]): void {
    const { host, group } = this.#parts;
    const names = [...new Set(fields)].flatMap((field) => (field === undefined ? [] : [`state.${field}`]));
    const text = `A query has changed ${names.length > 0 ? names.join(", ") : "the state"} in group ${group}. This node undoes such changes, which slows its reads down. ${advice}`;
    if (text !== this.#warned) warnOfMachine(host, text);
    this.#warned = text;
  }

  /** Called when the state is replaced. */
  replaced(): void {
    this.isClean = true;
    this.#taken = undefined;
  }
}
