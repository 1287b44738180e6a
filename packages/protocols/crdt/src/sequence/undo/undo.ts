import { checkBoolean, checkCount, checkFunction, refuseUnknown } from "../../arguments.ts";
import { refuseAsync, syncResult } from "../../callbacks.ts";
import { firstIndex, getOrCreate } from "../../collections.ts";
import { InvalidArgumentError } from "../../errors.ts";
import type { Joinable, Recorder } from "../events/changes.ts";
import { REMOVE_FORWARD } from "../log.ts";
import type { Sequence } from "../sequence.ts";
import { addPiece, type Inverse, isInsertion, joined, type Piece, type Step } from "./step.ts";
import { firstRemoved, placeOf } from "./tombstones.ts";

/** An undo history for local changes. It never reverts changes by other replicas. */
export interface Undo {
  readonly canUndo: boolean;
  readonly canRedo: boolean;
  /** The number of steps that can be undone. */
  readonly undoDepth?: number | undefined;
  /** The number of steps that can be redone. */
  readonly redoDepth?: number | undefined;
  /**
   * Reverts the last transaction, but not what other replicas have changed since. Returns false if nothing can be undone.
   * Throws InvalidArgumentError within a transaction, as `redo` does.
   */
  undo(): boolean;
  /** Repeats the last undone transaction. Returns false if there is none, or if there were edits since the undo. */
  redo(): boolean;
  /** Stops recording and clears the history. */
  stop(): void;
}

/** An undo history that can combine the transactions of a gesture, such as a drag. */
export interface GroupingUndo extends Undo {
  /** Starts a new step, which all local transactions join until the next `endStep` or `beginStep`. */
  beginStep(): void;
  /** Ends the current step, so that the next transaction starts a new one. */
  endStep(): void;
}

export interface UndoOptions {
  /** Maximum number of steps. Default 256. */
  readonly stepsMax?: number;
  /**
   * Called for each local transaction. Return true to combine it with the previous transaction into a single step, for example
   * while the user types continuously. Transactions after an undo always start a new step. By default, each transaction is a
   * step.
   */
  readonly joins?: () => boolean;
  /** Called for each local transaction. Return true to leave it out of the history, like a change by another replica. */
  readonly ignores?: () => boolean;
  /** Whether undo removes the items that its step inserted even if other replicas have edited them. Default false. */
  readonly removesInserted?: boolean;
}

/** Chooses the changes of a step that an undo or redo reverts. */
export interface StepFilter<Step> {
  /** Called for each transaction, with the step that it has started or joined. */
  record(transaction: Step, step: Step): void;
  filter(step: Step, turn: "undo" | "redo"): Step;
}

/** The default of `joins` and `ignores`. */
export const never = (): boolean => false;

/** Returns the options with defaults. Throws if an option is invalid. */
export function undoOptions(options: UndoOptions): Required<UndoOptions> {
  const { stepsMax = 256, joins = never, ignores = never, removesInserted = false } = options;
  // Editors pass `isShown` to every kind of text.
  refuseUnknown("trackUndo", options, ["stepsMax", "joins", "ignores", "removesInserted", "isShown"]);
  checkBoolean("removesInserted", removesInserted);
  checkFunction("joins", joins);
  checkFunction("ignores", ignores);
  refuseAsync("joins", joins);
  refuseAsync("ignores", ignores);
  return { stepsMax: checkCount("stepsMax", stepsMax), joins, ignores, removesInserted };
}

/** The steps that can be undone and redone. Subclasses record and revert them. */
export abstract class UndoSteps<Step> implements GroupingUndo {
  /** The rules of a document's editors, which apply in addition to `joins` and `ignores`. */
  editors: Set<UndoOptions> | undefined;
  removesInserted = false;
  stepFilter: StepFilter<Step> | undefined;
  /** What the current transaction does. */
  mode: "edit" | "undo" | "redo" = "edit";
  /** 0 if transactions are not recorded. */
  protected stepsMax = 0;
  protected joins: () => boolean = never;
  protected ignores: () => boolean = never;
  undoable: Step[] = [];
  redoable: Step[] = [];
  /** Whether the next transaction must start a new step. */
  #isStepClosed = false;
  #isGrouping = false;

  get canUndo(): boolean {
    return this.undoable.length > 0;
  }

  get canRedo(): boolean {
    return this.redoable.length > 0;
  }

  get undoDepth(): number {
    return this.undoable.length;
  }

  get redoDepth(): number {
    return this.redoable.length;
  }

  undo(): boolean {
    this.refuseInTransaction();
    return this.run("undo", this.undoable.pop());
  }

  redo(): boolean {
    this.refuseInTransaction();
    return this.run("redo", this.redoable.pop());
  }

  /** Whether a transaction is running. */
  abstract get isOpen(): boolean;

  /** An undo is a step of its own, so it cannot be part of another step. */
  refuseInTransaction(): void {
    if (this.isOpen)
      throw new InvalidArgumentError(
        "undo and redo are not allowed within a transaction: call them afterwards.",
      );
  }

  /** Sets the maximum number of steps, and discards the oldest steps beyond it. */
  limit(stepsMax: number): void {
    this.stepsMax = stepsMax;
    for (const steps of [this.undoable, this.redoable]) steps.splice(0, steps.length - stepsMax);
  }

  beginStep(): void {
    this.#isStepClosed = this.#isGrouping = true;
  }

  endStep(): void {
    this.#isStepClosed = true;
    this.#isGrouping = false;
  }

  abstract stop(): void;

  forgetSteps(): void {
    this.undoable = [];
    this.redoable = [];
  }

  /** Reverts a step in one transaction. */
  protected abstract revert(step: Step): void;

  /** Reverts a step that was taken from `undoable` or `redoable`. */
  run(mode: "undo" | "redo", step: Step | undefined): boolean {
    if (step === undefined) return false;
    this.mode = mode;
    try {
      this.revert(this.stepFilter?.filter(step, mode) ?? step);
    } finally {
      this.mode = "edit";
    }
    return true;
  }

  /** Whether any rule applies. Calls all of them, because editors follow the transactions in this way. */
  protected asks(rule: "joins" | "ignores"): boolean {
    let applies = syncResult(rule, this[rule]());
    if (this.editors)
      for (const editor of this.editors) if (syncResult(rule, editor[rule]?.())) applies = true;
    return applies;
  }

  /** Whether the transaction that is ending joins the previous step. */
  protected joinsLast(): boolean {
    return (
      this.mode === "edit" && (this.asks("joins") || this.#isGrouping) && !this.#isStepClosed && this.canUndo
    );
  }

  /** Adds a step for the transaction that is ending. If `join` is set, its result replaces the previous step. */
  protected addStep(step: Step, join: ((last: Step, step: Step) => Step) | undefined): void {
    const steps = this.mode === "undo" ? this.redoable : this.undoable;
    this.#isStepClosed = this.mode !== "edit";
    if (this.mode === "edit") this.redoable = [];
    steps.push(join === undefined ? step : join(steps.pop()!, step));
    this.stepFilter?.record(step, steps.at(-1)!);
    if (steps.length > this.stepsMax) steps.shift();
  }

  /** Keeps Vue from wrapping this object in a proxy, which cannot reach private fields. */
  get [Symbol.toStringTag](): string {
    return "Undo";
  }
}

/** What the undo history needs from its text or list. */
export interface Undoable<Content> {
  transact(edits: () => void): void;
  internals(): { readonly changes: { readonly isOpen: boolean } };
  /** Inserts right after an element, which may be removed. */
  insertBehind(replica: number, seq: number, content: Content): void;
  remove(index: number, count: number): void;
  /** The index of an element; undefined if it is not visible. */
  indexOfElement(replica: number, seq: number): number | undefined;
  /** The value at an index. Only for lists. */
  get?(index: number): unknown;
  /** Whether the element at an index has this value. Only for lists whose values can be replaced. */
  holds?(index: number, value: unknown): boolean;
}

/** Finding the place before a piece takes time for each earlier piece, so longer ranges are restored piece by piece. */
const CONTINUATIONS_MAX = 256;

interface Hiding {
  hides(replica: number, at: number): boolean;
}

/** Elements that an undo inserted to replace removed ones. */
interface Replacement {
  readonly replica: number;
  readonly seq: number;
  readonly size: number;
  readonly own: number;
}

/**
 * Local transactions, recorded as the elements that they inserted and removed. Undoing an insertion removes those elements that
 * still exist. Undoing a removal inserts the content again, as new elements next to the old ones. Earlier steps then refer to
 * the new elements. An undo is recorded like any edit, and the recorded step is used for the redo.
 *
 * If an insertion was undone by its writer, other replicas must not restore its elements when they undo their own removals. To
 * tell them about the undo, undoing an insertion also removes elements that other replicas have already removed.
 */
export class UndoHistory<Content extends Joinable>
  extends UndoSteps<Step<Content>>
  implements Recorder<Content>
{
  readonly target: Undoable<Content>;
  readonly #sequence: Sequence;
  readonly #content: Hiding;
  protected readonly self: number;
  readonly #stop: () => void;
  /** What a document leaves out of the next undo or redo: the ids of some elements, or true for the whole step. */
  held: ReadonlySet<string> | true | undefined;
  /** Lets a document unmark elements from `seq` on that their writer has removed, so that the next undo or redo restores them. */
  declare revive: ((replica: number, seq: number, gone: (true | undefined)[]) => void) | undefined;
  #current: Step<Content> = [];
  readonly #ownRemovals = new Map<number, { next: number; readonly removed: (true | undefined)[] }>();
  /** Sorted by replica and seq. An element is replaced at most once. */
  replacements: Replacement[] = [];

  constructor(
    target: Undoable<Content>,
    { sequence, content, self }: { sequence: Sequence; content: Hiding; self: number },
    options: UndoOptions,
    follow: (recorder: Recorder<Content>) => () => void,
  ) {
    super();
    this.target = target;
    this.#sequence = sequence;
    this.#content = content;
    this.self = self;
    Object.assign(this, undoOptions(options));
    this.#stop = follow(this);
  }

  get isOpen(): boolean {
    return this.target.internals().changes.isOpen;
  }

  stop(): void {
    this.#stop();
    this.forgetSteps();
    this.replacements = [];
  }

  inserted(replica: number, seq: number, size: number, values?: unknown[]): void {
    addPiece(this.#current, { replica, seq, size, removed: undefined, values });
  }

  removing(replica: number, seq: number, size: number, removed: Content): void {
    this.#current.push({ replica, seq, size, removed });
  }

  addInverse(revert: Inverse): void {
    this.#current.push(revert);
  }

  commit(): void {
    if (this.#current.length > 0 && this.mode === "edit" && syncResult("ignores", this.ignores()))
      this.#current = [];
    if (this.#current.length > 0) {
      this.addStep(this.#current, this.joinsLast() ? joined : undefined);
      this.#current = [];
      const isFirst = this.undoable.length + this.redoable.length === 1;
      if (isFirst && this.mode === "edit") this.replacements = [];
    }
    // If a listener changes the content afterwards, that change does not belong to the undo.
    this.mode = "edit";
  }

  /** Whether an inserted element stays, because its value was replaced. Only lists have values. */
  protected isReplaced?(index: number, value: unknown): boolean;

  protected override revert(whole: Step<Content>): void {
    const step = this.held === true ? [] : whole;
    this.held = undefined;
    const opposite = this.mode === "undo" ? this.redoable : this.undoable;
    const before = opposite.at(-1);
    this.target.transact(() => {
      const continuations = this.#continuations(step);
      const insertedFrom = step.find(isInsertion)?.seq ?? Infinity;
      for (const piece of step.toReversed())
        if (typeof piece === "function")
          piece((replica, seq) => this.replacementOf(replica, seq), insertedFrom);
        else if (piece.removed === undefined) this.#removeAgain(piece);
        else this.#insertAgain(piece, piece.removed, continuations.has(piece));
    });
    // Adds an empty step if nothing was left to revert, so that undo and redo have the same number of steps.
    if (opposite.at(-1) === before) opposite.push([]);
  }

  /**
   * Returns the pieces of text that continue a removed range. Such a piece may begin inside a word, so its first word is restored
   * before its tombstones, next to the previous piece. Otherwise, what others type there at the same time could tear the word.
   */
  #continuations(step: Step<Content>): Set<Piece<Content>> {
    const { tree } = this.#sequence;
    const ranges = new Map<number, Piece<Content>[]>();
    for (const piece of step)
      if (typeof piece === "object" && typeof piece.removed === "string")
        getOrCreate(ranges, placeOf(tree, piece), () => []).push(piece);
    const found = new Set<Piece<Content>>();
    for (const pieces of ranges.values()) {
      if (pieces.length === 1 || pieces.length > CONTINUATIONS_MAX) continue;
      for (const piece of pieces) found.add(piece);
      found.delete(firstRemoved(tree, pieces)[0]);
    }
    return found;
  }

  /** Restores elements, except those that their writer has removed. Insertions by other replicas split them into parts. */
  #insertAgain({ replica, seq, size }: Piece<Content>, removed: Content, continues: boolean): void {
    const { log, tree } = this.#sequence;
    const gone = replica === this.self ? [] : this.removedByWriter(replica).slice(seq, seq + size);
    this.revive?.(replica, seq, gone);
    for (let from = 0, to = 1; from < size; from = to, to++) {
      if (gone[from]) continue;
      while (to < size && !gone[to]) to++;
      to = this.#endOfStretch(replica, seq, from, to, removed);
      const isInFront = continues && from === 0;
      if (isInFront) to = Math.min(to, /^\S*\s?/.exec(String(removed))![0].length);
      const own = log.next(this.self);
      const before = isInFront ? firstRemoved(tree, [{ replica, seq: seq + from }])[1] : undefined;
      // Nothing may be inserted behind a hidden element, such as a mark.
      const isUsable =
        before && !this.#content.hides(before.replica, log.contentOf(before.replica, before.seq));
      const anchor = isUsable ? before : { replica, seq: seq + to - 1 };
      this.target.insertBehind(anchor.replica, anchor.seq, removed.slice(from, to) as Content);
      const replacement = { replica, seq: seq + from, size: to - from, own };
      this.replacements.splice(this.#replacementsUpTo(replica, seq + from), 0, replacement);
    }
  }

  /** The end of the first removed elements of `[from, to)` that have no visible element between them. O(log² n). */
  #endOfStretch(replica: number, seq: number, from: number, to: number, removed: unknown): number {
    const { tree } = this.#sequence;
    const placeAt = (offset: number): number => placeOf(tree, { replica, seq: seq + offset });
    const place = placeAt(from);
    if (placeAt(to - 1) === place) return to;
    const beyond = firstIndex(from + 1, to - 1, (offset) => placeAt(offset) !== place);
    const splitsPair = typeof removed === "string" && (removed.charCodeAt(beyond) & 0xfc00) === 0xdc00;
    return splitsPair ? beyond + 1 : beyond;
  }

  /** Removes the elements that still exist. They are removed in ranges, so that surrogate pairs stay together. */
  #removeAgain({ replica, seq, size, values }: Piece<Content>): void {
    const indexes: number[] = [];
    const gone: number[] = [];
    for (let i = 0; i < size; i++) {
      const [newReplica, newSeq] = this.replacementOf(replica, seq + i);
      const index = this.target.indexOfElement(newReplica, newSeq);
      if (index !== undefined && values && this.isReplaced?.(index, values[i])) continue;
      if (index !== undefined) indexes.push(index);
      else if (newReplica === this.self) gone.push(newSeq);
    }
    this.#removeGone(gone);
    indexes.sort((a, b) => b - a);
    for (let i = 0; i < indexes.length;) {
      let count = 1;
      while (indexes[i + count] === indexes[i]! - count) count++;
      this.target.remove(indexes[i]! - count + 1, count);
      i += count;
    }
  }

  /** Also removes local elements that other replicas have already removed, so that these replicas know about the undo. */
  #removeGone(seqs: readonly number[]): void {
    if (seqs.length === 0) return;
    const removed = this.removedByWriter(this.self);
    for (const seq of seqs.toSorted((a, b) => a - b))
      if (!removed[seq]) this.#sequence.removeRun(this.self, 1, REMOVE_FORWARD, this.self, seq);
  }

  /** For each of a replica's elements, whether the replica itself removed it. Reads only its operations since the last call. */
  removedByWriter(replica: number): (true | undefined)[] {
    const { log } = this.#sequence;
    const known = getOrCreate(this.#ownRemovals, replica, () => ({ next: 0, removed: [] }));
    for (; known.next < log.next(replica); known.next++) {
      const run = log.runOf(replica, known.next);
      const offset = known.next - log.seq(run);
      if (log.kind(run) < REMOVE_FORWARD || log.refReplica(run) !== replica) known.next = log.last(run);
      else known.removed[log.refSeq(run) + (log.kind(run) === REMOVE_FORWARD ? offset : -offset)] = true;
    }
    return known.removed;
  }

  replacementOf(replica: number, seq: number): readonly [replica: number, seq: number] {
    for (;;) {
      const next = this.replacements[this.#replacementsUpTo(replica, seq) - 1];
      if (next?.replica !== replica || seq >= next.seq + next.size) return [replica, seq];
      [replica, seq] = [this.self, next.own + seq - next.seq];
    }
  }

  #replacementsUpTo(replica: number, seq: number): number {
    const all = this.replacements;
    return firstIndex(0, all.length, (at) => (all[at]!.replica - replica || all[at]!.seq - seq) > 0);
  }
}
