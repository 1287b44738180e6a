import { grown, noUints } from "./columns.ts";

/**
 * The parent of the first elements: the root of Fugue's tree. This number is never used for a replica, and never encoded. It is
 * a small integer in V8, because a larger one would turn the numbers that are stored next to it into floats.
 */
export const ROOT = 0x3fffffff;

/** The largest sequence number that fits into the 32-bit columns. */
export const SEQ_MAX = 0xfffffffe;

/** The kinds of runs. These numbers are part of the encodings. */
export const INSERT_RIGHT = 0;
export const INSERT_LEFT = 1;
export const REMOVE_FORWARD = 2;
export const REMOVE_BACKWARD = 3;

export type Kind = 0 | 1 | 2 | 3;

/** The cells of a run's row. */
const SEQ = 0;
const SIZE = 1;
const KIND = 2;
const REF_REPLICA = 3;
const REF_SEQ = 4;
/** The number of elements that the run's replica inserted before. The content of the run begins at this position. */
const CONTENT = 5;
const WIDTH = 6;

/**
 * All applied operations, in runs. Insertions and removals share one sequence of numbers per replica, so a single number per
 * replica describes which of its operations have been seen.
 *
 * A run of insertions is a chain: each element is the right child of the previous element, and the run stores the parent of the
 * first one. A run of removals has consecutive targets, and stores the first target. Runs are always as long as possible,
 * regardless of the order of arrival, so equal logs have equal runs.
 */
export class Log {
  /** One row for each run. A single array needs much less memory than six, if a server holds thousands of small texts. */
  #rows = noUints;
  #runs = 0;
  /** For each replica: its runs in order, its next sequence number, and the number of elements it inserted. */
  readonly #byReplica: (number[] | undefined)[] = [undefined, undefined];
  readonly #nexts: number[] = [0, 0];
  readonly #inserted: number[] = [0, 0];
  #elements = 0;
  /** The result of the last lookup. The next lookup is often in the same run. */
  #hotReplica = -1;
  #hotPlace = 0;
  /** The number of operations of all replicas. */
  total = 0;
  lastWriter = 0;

  /** The number of elements ever inserted. */
  get elements(): number {
    return this.#elements;
  }

  /** The number of replicas with operations. */
  get writers(): number {
    let count = 0;
    for (const next of this.#nexts) if (next > 0) count++;
    return count;
  }

  /** The next sequence number of a replica; 0 if it is unknown. */
  next(replica: number): number {
    return this.#nexts[replica] ?? 0;
  }

  inserted(replica: number): number {
    return this.#inserted[replica] ?? 0;
  }

  runCount(replica: number): number {
    return this.#byReplica[replica]?.length ?? 0;
  }

  /** The run at an index among a replica's runs. */
  run(replica: number, place: number): number {
    return this.#byReplica[replica]![place]!;
  }

  /** The index of the run with operation `seq`, which must exist. O(log n), or O(1) for the last run. */
  placeOf(replica: number, seq: number): number {
    const runs = this.#byReplica[replica]!;
    let high = runs.length - 1;
    if (this.#rows[runs[high]! * WIDTH + SEQ]! <= seq) return high;
    if (replica === this.#hotReplica) {
      const hot = runs[this.#hotPlace]!;
      if (
        this.#rows[hot * WIDTH + SEQ]! <= seq &&
        seq < this.#rows[hot * WIDTH + SEQ]! + this.#rows[hot * WIDTH + SIZE]!
      )
        return this.#hotPlace;
    }
    let low = 0;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (this.#rows[runs[middle]! * WIDTH + SEQ]! <= seq) low = middle;
      else high = middle - 1;
    }
    this.#hotReplica = replica;
    this.#hotPlace = low;
    return low;
  }

  runOf(replica: number, seq: number): number {
    return this.#byReplica[replica]![this.placeOf(replica, seq)]!;
  }

  /** Whether operation `seq` exists and inserted an element. */
  isElement(replica: number, seq: number): boolean {
    return seq < this.next(replica) && this.#rows[this.runOf(replica, seq) * WIDTH + KIND]! <= INSERT_LEFT;
  }

  seq(run: number): number {
    return this.#rows[run * WIDTH + SEQ]!;
  }

  size(run: number): number {
    return this.#rows[run * WIDTH + SIZE]!;
  }

  /** The sequence number of the run's last operation. */
  last(run: number): number {
    return this.#rows[run * WIDTH + SEQ]! + this.#rows[run * WIDTH + SIZE]! - 1;
  }

  kind(run: number): Kind {
    return this.#rows[run * WIDTH + KIND]! as Kind;
  }

  refReplica(run: number): number {
    return this.#rows[run * WIDTH + REF_REPLICA]!;
  }

  refSeq(run: number): number {
    return this.#rows[run * WIDTH + REF_SEQ]!;
  }

  content(run: number): number {
    return this.#rows[run * WIDTH + CONTENT]!;
  }

  /** The index of an element's content in the content of its replica. */
  contentOf(replica: number, seq: number): number {
    const run = this.runOf(replica, seq);
    return this.#rows[run * WIDTH + CONTENT]! + seq - this.#rows[run * WIDTH + SEQ]!;
  }

  /** Whether the replica's next element would extend its last run if it had this parent. */
  continues(replica: number, refReplica: number, refSeq: number): boolean {
    if (refReplica !== replica || refSeq + 1 !== this.next(replica)) return false;
    const runs = this.#byReplica[replica];
    return runs !== undefined && this.#rows[runs[runs.length - 1]! * WIDTH + KIND]! <= INSERT_LEFT;
  }

  /** Appends insertions; returns true if they extended the last run. */
  insert(replica: number, size: number, kind: Kind, refReplica: number, refSeq: number): boolean {
    const chained = kind === INSERT_RIGHT && this.continues(replica, refReplica, refSeq);
    if (chained) {
      this.lengthenInsertion(replica, size);
      return true;
    }
    this.#append(replica, size, kind, refReplica, refSeq);
    this.#inserted[replica]! += size;
    this.#elements += size;
    return false;
  }

  /** Appends insertions that are known to extend the replica's last run. */
  lengthenInsertion(replica: number, size: number): void {
    this.#lengthen(replica, size);
    this.#inserted[replica]! += size;
    this.#elements += size;
  }

  /** Appends removals of `size` elements, ascending or descending from `refSeq`. */
  remove(replica: number, size: number, kind: Kind, refReplica: number, refSeq: number): void {
    const taken = this.#joinRemoval(replica, size, kind, refReplica, refSeq);
    if (taken === size) return;
    const step = kind === REMOVE_FORWARD ? taken : -taken;
    const rest = size - taken;
    this.#append(replica, rest, rest === 1 ? REMOVE_FORWARD : kind, refReplica, refSeq + step);
  }

  /** How many of the removals can extend the replica's last run. */
  #joinRemoval(replica: number, size: number, kind: Kind, refReplica: number, refSeq: number): number {
    const runs = this.#byReplica[replica];
    if (runs === undefined) return 0;
    const run = runs[runs.length - 1]!;
    const before = this.#rows[run * WIDTH + KIND]!;
    if (before < REMOVE_FORWARD || this.#rows[run * WIDTH + REF_REPLICA] !== refReplica) return 0;
    const have = this.#rows[run * WIDTH + SIZE]!;
    const first = this.#rows[run * WIDTH + REF_SEQ]!;
    const upwards = refSeq === first + have && (before === REMOVE_FORWARD || have === 1);
    const downwards = refSeq === first - have && (before === REMOVE_BACKWARD || have === 1);
    if (!upwards && !downwards) return 0;
    const direction = upwards ? REMOVE_FORWARD : REMOVE_BACKWARD;
    // If several removals go in the opposite direction to the run, only the first of them joins it, as if they had arrived one
    // by one.
    const taken = size === 1 || kind === direction ? size : 1;
    this.#rows[run * WIDTH + KIND] = direction;
    this.#lengthen(replica, taken);
    return taken;
  }

  #lengthen(replica: number, size: number): void {
    const runs = this.#byReplica[replica]!;
    this.#rows[runs[runs.length - 1]! * WIDTH + SIZE]! += size;
    this.#nexts[replica]! += size;
    this.total += size;
    this.lastWriter = replica;
  }

  #append(replica: number, size: number, kind: Kind, refReplica: number, refSeq: number): void {
    const run = this.#runs++;
    this.#enter(replica, run);
    if (run * WIDTH === this.#rows.length) this.#rows = grown(this.#rows, (run + 1) * WIDTH);
    this.#rows[run * WIDTH + SEQ] = this.#nexts[replica]!;
    this.#rows[run * WIDTH + SIZE] = size;
    this.#rows[run * WIDTH + KIND] = kind;
    this.#rows[run * WIDTH + REF_REPLICA] = refReplica;
    this.#rows[run * WIDTH + REF_SEQ] = refSeq;
    this.#rows[run * WIDTH + CONTENT] = this.#inserted[replica]!;
    this.#nexts[replica]! += size;
    this.total += size;
    this.lastWriter = replica;
  }

  /**
   * With many writers, most writers have one run. Creating the array with that run takes less memory than growing the array.
   */
  #enter(replica: number, run: number): void {
    while (this.#nexts.length <= replica) {
      this.#byReplica.push(undefined);
      this.#nexts.push(0);
      this.#inserted.push(0);
    }
    const runs = this.#byReplica[replica];
    if (runs === undefined) this.#byReplica[replica] = [run];
    else runs.push(run);
  }

  eachRun(visit: (replica: number, run: number) => void): void {
    for (const [replica, runs] of this.#byReplica.entries())
      for (const run of runs ?? []) visit(replica, run);
  }

  /** The lowest sequence number that a run refers to. */
  lowestRef(run: number): number {
    const first = this.#rows[run * WIDTH + REF_SEQ]!;
    return this.#rows[run * WIDTH + KIND] === REMOVE_BACKWARD
      ? first - this.#rows[run * WIDTH + SIZE]! + 1
      : first;
  }

  /** The highest sequence number that a run refers to. */
  highestRef(run: number): number {
    const first = this.#rows[run * WIDTH + REF_SEQ]!;
    return this.#rows[run * WIDTH + KIND] === REMOVE_FORWARD
      ? first + this.#rows[run * WIDTH + SIZE]! - 1
      : first;
  }
}
