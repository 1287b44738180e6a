import { InvalidOptionError, MismatchedHashError, StalePlanError, UnknownStepError } from "../errors.ts";
import type { Key } from "../hash/key.ts";
import { cellStart, HASHES, scale } from "../hash/mix.ts";
import { checkedInteger, checkedNumber, checkedPlacement } from "../options.ts";
import type { CellPlacement, Placement } from "../placement.ts";
import type { HashRange, MigrationPlan, Move } from "./plan.ts";

export interface MigrationOptions {
  /**
   * The largest step, as a share of all hashes: 2^-20 to 1, default 2^-10. If the new placement is `Partitions`, steps keep its
   * partitions whole, even if a step then exceeds this share.
   */
  readonly stepShareMax?: number | undefined;
  /** The maximum number of concurrent steps, default 8. */
  readonly stepsMax?: number | undefined;
  /** The maximum number of concurrent steps that one node sends or receives, default 2. */
  readonly stepsPerNodeMax?: number | undefined;
  /** The share of all hashes that may start to move in a second: at least 1e-9, default Infinity. */
  readonly sharePerSecond?: number | undefined;
}

/** A part of a migration: ranges that move from one node to another together. */
export interface Step {
  /** The step's number in the migration, starting at 0. */
  readonly number: number;
  readonly from: string;
  readonly to: string;
  readonly share: number;
  readonly ranges: readonly HashRange[];
}

/** The progress of a migration, in steps. */
export interface MigrationProgress {
  readonly steps: number;
  readonly waiting: number;
  readonly underWay: number;
  readonly completed: number;
  /** The share of the data to be moved that has already moved, 0 .. 1. */
  readonly part: number;
}

type State = "waiting" | "under way" | "completed";

/** A range that a node will receive, and the step that moves it. */
interface Incoming {
  readonly range: HashRange;
  readonly step: Step;
}

/**
 * Carries out a migration plan in steps, within limits on their number and rate. It neither copies data nor reads the time: the
 * caller copies the data of the steps that `next` returns, and reports the result. `owner` returns a key's node.
 */
export class Migration {
  readonly #after: Placement;
  readonly #revision: number;
  readonly #steps: Step[] = [];
  readonly #states: State[] = [];
  /** The ranges that each node will receive, sorted by their start. */
  readonly #incoming: Map<string, Incoming[]> = new Map();
  /** The number of steps in progress that each node sends or receives. */
  readonly #busy: Map<string, number> = new Map();
  readonly #stepsMax: number;
  readonly #stepsPerNodeMax: number;
  /** The share of all hashes that may start to move in a second. */
  readonly #rate: number;
  /** The numbers of waiting steps, in order. */
  #queue: number[] = [];
  #underWay = 0;
  #completed = 0;
  #completedShare = 0;
  /** The earliest time at which `sharePerSecond` allows the next step. */
  #startsAt = -Infinity;

  /**
   * @param after the placement that the plan leads to. It must not change until the migration is done.
   * @throws InvalidOptionError, MismatchedHashError if plan and placement have different hash functions or seeds
   */
  constructor(plan: MigrationPlan, after: Placement, options: MigrationOptions = {}) {
    checkPlan(plan);
    if (plan.hashing !== checkedPlacement(after).hashing)
      throw new MismatchedHashError(
        `The plan was made for ${plan.hashing}, but the placement uses ${after.hashing}: make a plan for this placement.`,
      );
    this.#after = after;
    this.#revision = after.revision;
    this.#stepsMax = checkedInteger("stepsMax", options.stepsMax ?? 8, 1, 1_000_000);
    this.#stepsPerNodeMax = checkedInteger("stepsPerNodeMax", options.stepsPerNodeMax ?? 2, 1, 1_000_000);
    this.#rate = checkedNumber("sharePerSecond", options.sharePerSecond ?? Infinity, 1e-9, Infinity);
    const stepShareMax = checkedNumber("stepShareMax", options.stepShareMax ?? 2 ** -10, 2 ** -20, 1);
    const hashesMax = Math.floor(stepShareMax * HASHES);
    // The cells of a ring or a Maglev table are not units of storage, so steps may cut them.
    const partitions = after.strategy === "partitions" ? (after as CellPlacement).cells : undefined;
    for (const { from, to, ranges } of plan.moves) {
      const parts = partitions
        ? splitBetweenPartitions(ranges, hashesMax, partitions)
        : split(ranges, hashesMax);
      for (const part of parts) this.#addStep(from, to, part);
    }
    for (const incoming of this.#incoming.values()) incoming.sort((a, b) => a.range.start - b.range.start);
  }

  /** Whether every step is completed. */
  get done(): boolean {
    return this.#completed === this.#steps.length;
  }

  /** When to call `next` again, in the caller's milliseconds, or Infinity if a step must be reported first. */
  get deadline(): number {
    const held = this.#underWay >= this.#stepsMax || !this.#queue.some((number) => this.#mayStart(number));
    return held ? Infinity : this.#startsAt;
  }

  /** Starts and returns the steps that the limits allow at `now`, in monotonic ms. Report each with `complete` or `fail`. */
  next(now: number): Step[] {
    if (!Number.isFinite(now))
      throw new InvalidOptionError(`now must be a time in milliseconds, not ${now}.`);
    const started: Step[] = [];
    const waiting: number[] = [];
    for (const number of this.#queue) {
      const free = this.#underWay < this.#stepsMax && now >= this.#startsAt && this.#mayStart(number);
      if (!free) {
        waiting.push(number);
        continue;
      }
      started.push(this.#start(number, now));
    }
    this.#queue = waiting;
    return started;
  }

  /** Reports that the new node has the step's data. It owns the step's keys from now on. @throws UnknownStepError */
  complete(step: Step): void {
    this.#end(step, "completed");
    this.#completed += 1;
    this.#completedShare += step.share;
  }

  /** Reports that a step failed. Its keys stay with the old node, and the step is queued last. @throws UnknownStepError */
  fail(step: Step): void {
    this.#end(step, "waiting");
    this.#queue.push(step.number);
  }

  /**
   * The node that has the key now: the old owner until the key's step is completed, then the new owner. O(log ranges).
   * If the plan has several replicas, any of the old replicas can take the place of the old owner.
   * @throws StalePlanError, InvalidKeyError
   */
  owner(key: Key): string {
    return this.ownerAt(this.#after.hash(key));
  }

  /** Like `owner`, for a hash instead of a key. */
  ownerAt(hash: number): string {
    if (this.#after.revision !== this.#revision) throw new StalePlanError();
    const owner = this.#after.ownerAt(hash);
    const step = this.#stepFor(owner, hash);
    return step === undefined || this.#states[step.number] === "completed" ? owner : step.from;
  }

  progress(): MigrationProgress {
    const total = this.#steps.reduce((sum, step) => sum + step.share, 0);
    return {
      steps: this.#steps.length,
      waiting: this.#queue.length,
      underWay: this.#underWay,
      completed: this.#completed,
      part: this.done ? 1 : this.#completedShare / total,
    };
  }

  #addStep(from: string, to: string, ranges: readonly HashRange[]): void {
    const share = ranges.reduce((sum, range) => sum + (range.end - range.start), 0) / HASHES;
    const step: Step = { number: this.#steps.length, from, to, share, ranges };
    this.#steps.push(step);
    this.#states.push("waiting");
    this.#queue.push(step.number);
    const incoming = this.#incoming.get(to) ?? [];
    this.#incoming.set(to, incoming);
    for (const range of ranges) incoming.push({ range, step });
  }

  #mayStart(number: number): boolean {
    const { from, to } = this.#steps[number]!;
    const busiest = Math.max(this.#busy.get(from) ?? 0, this.#busy.get(to) ?? 0);
    return busiest < this.#stepsPerNodeMax;
  }

  #start(number: number, now: number): Step {
    const step = this.#steps[number]!;
    this.#states[number] = "under way";
    this.#underWay += 1;
    for (const id of [step.from, step.to]) this.#busy.set(id, (this.#busy.get(id) ?? 0) + 1);
    this.#startsAt = Math.max(this.#startsAt, now) + (1000 * step.share) / this.#rate;
    return step;
  }

  #end(step: Step, state: State): void {
    if (step == null || this.#steps[step.number] !== step || this.#states[step.number] !== "under way")
      throw new UnknownStepError(step?.number);
    this.#states[step.number] = state;
    this.#underWay -= 1;
    for (const id of [step.from, step.to]) this.#busy.set(id, this.#busy.get(id)! - 1);
  }

  /** The step that moves a hash to a node, if there is one. */
  #stepFor(to: string, hash: number): Step | undefined {
    const incoming = this.#incoming.get(to) ?? [];
    let low = 0;
    let high = incoming.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (incoming[middle]!.range.end <= hash) low = middle + 1;
      else high = middle;
    }
    const found = incoming[low];
    return found !== undefined && found.range.start <= hash ? found.step : undefined;
  }
}

/** Splits ranges into parts of at most `hashesMax` hashes. */
function* split(ranges: readonly HashRange[], hashesMax: number): Generator<HashRange[]> {
  let part: HashRange[] = [];
  let size = 0;
  for (const { start, end } of ranges) {
    for (let at = start; at < end;) {
      const until = Math.min(end, at + hashesMax - size);
      part.push({ start: at, end: until });
      size += until - at;
      at = until;
      if (size < hashesMax) continue;
      yield part;
      part = [];
      size = 0;
    }
  }
  if (part.length > 0) yield part;
}

/** Like `split`, but cuts only between partitions. A part exceeds `hashesMax` only if it lies in one partition. */
function* splitBetweenPartitions(
  ranges: readonly HashRange[],
  hashesMax: number,
  partitions: number,
): Generator<HashRange[]> {
  let part: HashRange[] = [];
  let size = 0;
  for (const pieces of byPartition(ranges, partitions)) {
    const added = pieces.reduce((sum, { start, end }) => sum + end - start, 0);
    if (size > 0 && size + added > hashesMax) {
      yield part;
      part = [];
      size = 0;
    }
    size += added;
    for (const { start, end } of pieces)
      part.push({ start: part.at(-1)?.end === start ? part.pop()!.start : start, end });
  }
  if (part.length > 0) yield part;
}

/** The pieces of the ranges in each partition. A partition can have several if the old placement had other cells. */
function* byPartition(ranges: readonly HashRange[], partitions: number): Generator<HashRange[]> {
  let pieces: HashRange[] = [];
  let border = 0;
  for (const { start, end } of ranges) {
    for (let at = start; at < end; at = border) {
      const next = cellStart(scale(at, partitions) + 1, partitions);
      if (next !== border && pieces.length > 0) {
        yield pieces;
        pieces = [];
      }
      border = next;
      pieces.push({ start: at, end: Math.min(end, border) });
    }
  }
  if (pieces.length > 0) yield pieces;
}

/** The plan may have been read from disk. @throws InvalidOptionError */
function checkPlan(plan: MigrationPlan): void {
  const isRange = (range: HashRange | null): boolean =>
    Number.isSafeInteger(range?.start) &&
    Number.isSafeInteger(range?.end) &&
    0 <= range!.start &&
    range!.start < range!.end &&
    range!.end <= HASHES;
  const isMove = (move: Move | null): boolean =>
    typeof move?.from === "string" &&
    typeof move.to === "string" &&
    Array.isArray(move.ranges) &&
    move.ranges.every(isRange);
  if (Array.isArray(plan?.moves) && plan.moves.every(isMove)) return;
  throw new InvalidOptionError("This is not a plan from planMigration: make a new plan.");
}
