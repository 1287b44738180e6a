import { firstIndex } from "../../collections.ts";
import type { Content } from "../content.ts";
import { INSERT_LEFT, INSERT_RIGHT, type Kind, REMOVE_BACKWARD, REMOVE_FORWARD } from "../log.ts";
import type { Sequence } from "../sequence.ts";
import type { Operation } from "./operation.ts";

/** The cells of an operation's row. */
const REPLICA = 0;
const SEQ = 1;
const SIZE = 2;
const KIND = 3;
const REF_REPLICA = 4;
const REF_SEQ = 5;
const CONTENT = 6;
const HIDDEN = 7;
const WIDTH = 8;

/**
 * Staged operations, in rows. The methods show the sequence as if these operations had been applied, because later
 * operations of an update may refer to earlier ones.
 */
export class Staged {
  readonly #sequence: Sequence;
  readonly content: Content;
  #cells: number[] = [];
  #count = 0;
  #elements = 0;

  /** The state at the last `mark`. The last row may have been extended since. */
  #markCount = 0;
  #markSize = 0;
  #markKind = 0;
  #markElements = 0;
  #markContent = 0;

  /** For each replica, the rows of its operations. The arrays are reused, because most updates stage a single operation. */
  readonly #rows: number[][] = [];

  constructor(sequence: Sequence, content: Content) {
    this.#sequence = sequence;
    this.content = content;
  }

  get count(): number {
    return this.#count;
  }

  /** The number of elements after all staged operations have been applied. */
  get elements(): number {
    return this.#sequence.log.elements + this.#elements;
  }

  next(replica: number): number {
    const rows = this.#count === 0 ? undefined : this.#rows[replica];
    if (rows === undefined || rows.length === 0) return this.#sequence.log.next(replica);
    const row = rows[rows.length - 1]!;
    return this.#cells[row * WIDTH + SEQ]! + this.#cells[row * WIDTH + SIZE]!;
  }

  push(operation: Operation): void {
    if (operation.kind > INSERT_LEFT && this.#joinRemoval(operation)) return;
    const row = this.#count++;
    this.#cells[row * WIDTH + REPLICA] = operation.replica;
    this.#cells[row * WIDTH + SEQ] = operation.seq;
    this.#cells[row * WIDTH + SIZE] = operation.size;
    this.#cells[row * WIDTH + KIND] = operation.kind;
    this.#cells[row * WIDTH + REF_REPLICA] = operation.refReplica;
    this.#cells[row * WIDTH + REF_SEQ] = operation.refSeq;
    this.#cells[row * WIDTH + CONTENT] = operation.content;
    this.#cells[row * WIDTH + HIDDEN] = Number(operation.hidden);
    if (operation.kind <= INSERT_LEFT) this.#elements += operation.size;
    while (this.#rows.length <= operation.replica) this.#rows.push([]);
    this.#rows[operation.replica]!.push(row);
  }

  /**
   * If an insertion continues the last staged insertion, joins the two and returns true. Such insertions need no validation,
   * and letters that were typed one by one are applied as one run.
   */
  lengthen(operation: Operation): boolean {
    const row = this.#count - 1;
    if (row < 0 || operation.kind !== INSERT_RIGHT || this.#cells[row * WIDTH + KIND]! > INSERT_LEFT)
      return false;
    const { replica, seq, size, content } = operation;
    const have = this.#cells[row * WIDTH + SIZE]!;
    if (
      operation.refSeq !== seq - 1 ||
      this.#cells[row * WIDTH + SEQ]! + have !== seq ||
      this.#cells[row * WIDTH + REPLICA] !== replica ||
      operation.refReplica !== replica ||
      this.#cells[row * WIDTH + CONTENT]! + have !== content ||
      this.#cells[row * WIDTH + HIDDEN] !== Number(operation.hidden)
    )
      return false;
    this.#cells[row * WIDTH + SIZE] = have + size;
    this.#elements += size;
    return true;
  }

  /** Joins removals that continue the last staged removals in the same direction. */
  #joinRemoval({ replica, seq, size, kind, refReplica, refSeq }: Operation): boolean {
    const row = this.#count - 1;
    if (
      row < 0 ||
      this.#cells[row * WIDTH + REPLICA] !== replica ||
      this.#cells[row * WIDTH + REF_REPLICA] !== refReplica
    )
      return false;
    const before = this.#cells[row * WIDTH + KIND]!;
    const have = this.#cells[row * WIDTH + SIZE]!;
    if (before <= INSERT_LEFT || this.#cells[row * WIDTH + SEQ]! + have !== seq) return false;
    const direction = refSeq > this.#cells[row * WIDTH + REF_SEQ]! ? REMOVE_FORWARD : REMOVE_BACKWARD;
    const step = direction === REMOVE_FORWARD ? have : -have;
    if (refSeq !== this.#cells[row * WIDTH + REF_SEQ]! + step) return false;
    if ((have > 1 && before !== direction) || (size > 1 && kind !== direction)) return false;
    this.#cells[row * WIDTH + KIND] = direction;
    this.#cells[row * WIDTH + SIZE] = have + size;
    return true;
  }

  read(row: number, operation: Operation): void {
    operation.replica = this.#cells[row * WIDTH + REPLICA]!;
    operation.seq = this.#cells[row * WIDTH + SEQ]!;
    operation.size = this.#cells[row * WIDTH + SIZE]!;
    operation.kind = this.#cells[row * WIDTH + KIND] as Kind;
    operation.refReplica = this.#cells[row * WIDTH + REF_REPLICA]!;
    operation.refSeq = this.#cells[row * WIDTH + REF_SEQ]!;
    operation.content = this.#cells[row * WIDTH + CONTENT]!;
    operation.hidden = this.#cells[row * WIDTH + HIDDEN] === 1;
  }

  /** Whether operation `seq`, applied or staged, inserts an element. */
  isElement(replica: number, seq: number): boolean {
    const { log } = this.#sequence;
    if (seq < log.next(replica)) return log.isElement(replica, seq);
    return this.#cells[this.#rowOf(replica, seq) * WIDTH + KIND]! <= INSERT_LEFT;
  }

  /** The last sequence number of the run that contains `seq`, which may be applied or staged. */
  lastOfRun(replica: number, seq: number): number {
    const { log } = this.#sequence;
    if (seq < log.next(replica)) return log.last(log.runOf(replica, seq));
    const row = this.#rowOf(replica, seq);
    return this.#cells[row * WIDTH + SEQ]! + this.#cells[row * WIDTH + SIZE]! - 1;
  }

  /** Whether a position before element `seq` would split a character. */
  splits(replica: number, seq: number): boolean {
    const { log } = this.#sequence;
    if (seq < log.next(replica)) return this.content.splits(replica, log.contentOf(replica, seq));
    const row = this.#rowOf(replica, seq);
    const offset = seq - this.#cells[row * WIDTH + SEQ]!;
    return offset > 0 && this.content.splitsStaged(this.#cells[row * WIDTH + CONTENT]! + offset);
  }

  /** Whether an element is hidden because of its content. */
  hides(replica: number, seq: number): boolean {
    const { log } = this.#sequence;
    return seq < log.next(replica)
      ? this.content.hides(replica, log.contentOf(replica, seq))
      : this.content.hidesStaged(this.#contentOf(replica, seq));
  }

  /** Whether the elements from `seq` to `last`, which are in one run, can be removed. */
  removable(replica: number, seq: number, last: number): boolean {
    const { content } = this;
    if (content.plain) return true;
    const { log } = this.#sequence;
    const isKnown = seq < log.next(replica);
    const first = isKnown ? log.contentOf(replica, seq) : this.#contentOf(replica, seq);
    for (let at = first; at <= first + last - seq; at++)
      if (!(isKnown ? content.removable(replica, at) : content.removableStaged(at))) return false;
    return true;
  }

  #contentOf(replica: number, seq: number): number {
    const row = this.#rowOf(replica, seq);
    return this.#cells[row * WIDTH + CONTENT]! + seq - this.#cells[row * WIDTH + SEQ]!;
  }

  /** Saves the current state for `rollBack`. */
  mark(): void {
    const last = this.#count - 1;
    this.#markCount = this.#count;
    this.#markElements = this.#elements;
    this.#markContent = this.content.staged;
    if (last < 0) return;
    this.#markSize = this.#cells[last * WIDTH + SIZE]!;
    this.#markKind = this.#cells[last * WIDTH + KIND]!;
  }

  /** Restores the state of the last `mark`. */
  rollBack(): void {
    const last = this.#markCount - 1;
    for (let row = this.#markCount; row < this.#count; row++)
      this.#rows[this.#cells[row * WIDTH + REPLICA]!]!.pop();
    this.#count = this.#markCount;
    this.#elements = this.#markElements;
    this.content.unstage(this.#markContent);
    if (last < 0) return;
    this.#cells[last * WIDTH + SIZE] = this.#markSize;
    this.#cells[last * WIDTH + KIND] = this.#markKind;
  }

  clear(): void {
    for (let row = 0; row < this.#count; row++) this.#rows[this.#cells[row * WIDTH + REPLICA]!]!.pop();
    // Memory for a large update is not kept, because the next update is usually a keystroke.
    if (this.#count > 1) this.#cells = [];
    this.#count = 0;
    this.#elements = 0;
    this.content.unstage(0);
  }

  #rowOf(replica: number, seq: number): number {
    const rows = this.#rows[replica]!;
    const last = rows.length - 1;
    if (this.#cells[rows[last]! * WIDTH + SEQ]! <= seq) return rows[last]!;
    return rows[firstIndex(1, last, (at) => this.#cells[rows[at]! * WIDTH + SEQ]! > seq) - 1]!;
  }
}
