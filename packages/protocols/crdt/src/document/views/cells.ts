import { syncResult } from "../../callbacks.ts";
import type { Causal } from "../../kernel/dot-store.ts";
import { marksOf } from "../contents/reading.ts";
import type { SequenceCell, SequencePart } from "../contents/sequences.ts";
import type { Writing } from "../contents/writing.ts";
import type { Entry } from "../entries/entry.ts";
import type { Epoch } from "../epoch.ts";
import { isBottom, isEmpty, opened } from "../lattices/lattices.ts";
import type { Cell } from "../leaves/leaf.ts";
import { markKeysAbove } from "./presence-marks.ts";
import type { Inverse } from "./whole-items.ts";

export class PartCell implements SequenceCell {
  readonly #writing: Writing;
  readonly #entry: Entry;
  readonly #checkNotRemoved: () => void;

  constructor(writing: Writing, entry: Entry) {
    this.#writing = writing;
    this.#entry = entry;
    this.#checkNotRemoved = writing.removalCheck(entry);
  }

  get epoch(): Epoch {
    return this.#writing.contents.epoch();
  }

  get part(): SequencePart {
    return this.#writing.contents.readable(this.#entry);
  }

  edit(change: (part: SequencePart) => void): void {
    this.#checkNotRemoved();
    this.#writing.edit(this.#entry, change);
  }
}

/** Whether a lattice has nothing that a removal would remove. A removal may leave notes. */
export function isBlank(entry: Entry): boolean {
  return entry.shape.leaf!.remove ? isEmpty(entry) : isBottom(entry);
}

export class LatticeCell implements Cell<Causal<unknown>> {
  readonly replica: string;
  readonly #writing: Writing;
  readonly #entry: Entry;
  readonly #isUndone: boolean;
  readonly #checkNotRemoved: () => void;

  /** If `isUndone` is true, the view provides an inverse for each of its changes. */
  constructor(writing: Writing, entry: Entry, isUndone: boolean) {
    this.replica = writing.replica;
    this.#writing = writing;
    this.#entry = entry;
    this.#isUndone = isUndone;
    this.#checkNotRemoved = writing.removalCheck(entry);
  }

  get state(): Entry {
    return opened(this.#entry.current());
  }

  get time(): number {
    return syncResult("nowMs", this.#writing.now());
  }

  get operations(): number {
    return this.#writing.history().size;
  }

  get isNotifying(): boolean {
    return this.#writing.events.isNotifying;
  }

  get lacksKey(): boolean {
    return marksOf(this.#entry.current()).length > 0;
  }

  get isUndone(): boolean {
    return this.#isUndone && this.#writing.isTracked;
  }

  change(mutate: (state: Causal<unknown>) => Causal<unknown>, inverse?: () => void): void {
    if (this.#writing.isOpen) this.#change(mutate, inverse);
    else this.#writing.transact(() => this.#change(mutate, inverse));
  }

  #change(mutate: (state: Causal<unknown>) => Causal<unknown>, inverse: Inverse | undefined): void {
    const writing = this.#writing;
    this.#checkNotRemoved();
    const entry = this.#entry.attached();
    // An undo that restores a value restores the presence marks separately.
    const marks = entry.name === 0 || !this.#isUndone || !isBlank(entry) ? [] : marksOf(entry);
    if (inverse && this.isUndone) inverse.entry = entry;
    writing.change(entry, mutate, this.#isUndone ? inverse : undefined);
    if (marks.length > 0 && !isBlank(entry)) markKeysAbove(writing, marks);
  }
}
