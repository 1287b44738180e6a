import type { Causal } from "../../kernel/dot-store.ts";
import { runThenNotify } from "../../sequence/events/listeners.ts";
import {
  never,
  type StepFilter,
  type UndoOptions,
  UndoSteps,
  undoOptions,
} from "../../sequence/undo/undo.ts";
import type { Assignment, Write } from "../assign/assignment.ts";
import type { Entry } from "../entries/entry.ts";
import type { Events } from "../events.ts";
import { Feature } from "../feature.ts";
import type { History } from "../history/history.ts";
import type { addToBatch, changesOf } from "../lattices/batches.ts";
import { Change } from "../lattices/change.ts";
import { latticePlugin } from "../lattices/lattice-plugin.ts";
import type { Deltas, mutate } from "../lattices/lattices.ts";
import type { Cell } from "../leaves/leaf.ts";
import type { Contents } from "./contents.ts";
import type { SequencePart } from "./sequences.ts";

/** An assignment, and the document that it changes. */
export interface Target extends Assignment {
  readonly writing: Writing;
}

/** What local changes need for lattices and records. */
export interface LatticeAccess {
  cell(writing: Writing, entry: Entry): Cell<Causal<unknown>>;
  readonly mutate: typeof mutate;
  readonly addToBatch: typeof addToBatch;
  readonly changesOf: typeof changesOf;
  /** The view of a record, or of a list of nested values. */
  recordView(writing: Writing, entry: Entry): unknown;
  /** If there is a nested value above the entry, returns a function that throws if that value was removed from its list. */
  removalCheck(writing: Writing, entry: Entry): (() => void) | undefined;
  /** The missing presence marks that a write to a part sets. */
  marksOf(part: Entry): readonly Entry[];
  markKeysAbove(writing: Writing, marks: readonly Entry[]): void;
  dropRemovedKeys(writing: Writing): void;
  /** Compares a lattice, a record or a list of nested values with a value that is assigned to it. */
  plan(target: Target): Write;
}

export const latticeAccess: Feature<LatticeAccess> = new Feature();

/** Keeps items whole at an undo. Only records and lists have items. */
export const itemFilter: Feature<new (writing: Writing) => StepFilter<Step>> = new Feature();

/** An undo step: the texts and lists that a transaction edited, and functions that revert its other changes. */
interface Step {
  readonly sequences: Set<SequencePart>;
  readonly inverses: (() => void)[];
}

/** Runs local transactions. Each transaction becomes operations in the history, one event and one undo step. */
export class Writing extends UndoSteps<Step> {
  readonly replica: string;
  readonly contents: Contents;
  readonly history: () => History;
  readonly events: Events;
  readonly now: () => number;
  #isOpen = false;
  /** The current transaction: edited texts and lists, changed lattices with their deltas, and inverses. */
  #edited: SequencePart[] = [];
  #changed: [Entry, Causal<unknown>][] = [];
  #inverses: (() => void)[] = [];
  /** The earlier batches of deltas in a long transaction. */
  #batches: Deltas[] = [];
  /** The number of ids that the current transaction has given to items of a `listOf`. */
  ids = 0;
  /** Whether the transaction that is ending joins the previous undo step. */
  #joinsLast = false;
  /** Whether the transaction that is ending stays out of the undo history. */
  #isIgnored = false;

  constructor(
    replica: string,
    contents: Contents,
    history: () => History,
    events: Events,
    now: () => number,
  ) {
    super();
    this.replica = replica;
    this.contents = contents;
    this.history = history;
    this.events = events;
    this.now = now;
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  transact<T>(edits: () => T): T {
    if (this.#isOpen) return edits();
    return runThenNotify(
      () => this.#hold(edits),
      () => this.events.notify(),
    );
  }

  #hold<T>(edits: () => T): T {
    this.#isOpen = true;
    try {
      return edits();
    } finally {
      this.#isOpen = false;
      this.#commit();
    }
  }

  /** Returns a function that throws if a nested value above the entry has been removed from its list. */
  removalCheck(entry: Entry): () => void {
    return latticeAccess.provided?.removalCheck(this, entry) ?? nothing;
  }

  edit(entry: Entry, edit: (part: SequencePart) => void): void {
    if (this.#isOpen) this.#edit(entry, edit);
    else this.transact(() => this.#edit(entry, edit));
  }

  #edit(entry: Entry, edit: (part: SequencePart) => void): void {
    const part = this.contents.sequence(entry);
    // If a part has content, all record keys above it are already present.
    const marks = part.length > 0 ? undefined : latticeAccess.provided?.marksOf(part.entry.current());
    // Most texts of a board get one insertion, so a listener alone does not make them build an engine.
    const { hasListeners } = this.events;
    if (this.stepsMax === 0 && part.first?.text === "") part.isFilling = hasListeners;
    else if (this.stepsMax > 0 || hasListeners) part.open();
    if (part.editedFrom < 0) {
      part.editedFrom = part.next(this.replica);
      this.#edited.push(part);
      if (part.isOpen) this.#begin(part);
    }
    latticePlugin.provided?.noteChange(part.entry);
    edit(part);
    // If the part is still empty, do not make the keys present. An undo leaves it empty if others have removed the content.
    if (marks && part.length > 0) latticeAccess.required.markKeysAbove(this, marks);
  }

  /** Records a function that reverts the latest changes. */
  addInverse(inverse: () => void): void {
    this.#inverses.push(inverse);
  }

  get isTracked(): boolean {
    return this.stepsMax > 0;
  }

  trackUndo(options: UndoOptions): void {
    const { stepsMax, joins, ignores, removesInserted } = undoOptions(options);
    // A toolbar that asks for the history later must not remove the earlier rules.
    if (options.removesInserted !== undefined || !this.isTracked) this.removesInserted = removesInserted;
    if (joins !== never || !this.isTracked) this.joins = joins;
    if (ignores !== never || !this.isTracked) this.ignores = ignores;
    if (options.stepsMax !== undefined || !this.isTracked) this.limit(stepsMax);
    if (itemFilter.provided) this.stepFilter ??= new itemFilter.provided(this);
    for (const part of this.contents.unpackedSequences) this.follow(part);
  }

  /** Starts to collect the edits of a text or list in this transaction. */
  #begin(part: SequencePart): void {
    part.isCollecting = this.mode === "edit";
    if (part.isCollecting) part.changes.begin("local");
  }

  /** Called for every text and list when its engine is created. */
  opened(part: SequencePart): void {
    if (part.editedFrom >= 0) this.#begin(part);
    this.follow(part);
  }

  /** Starts the undo history of a text or list, if the document has one. */
  follow(part: SequencePart): void {
    if (this.stepsMax === 0 || !part.isOpen) return;
    // The undo history of this part must join two steps exactly when the document joins the steps that contain them.
    const joins = (): boolean => this.#joinsLast && this.undoable.at(-1)!.sequences.has(part);
    part.undo ??= part.sequence.trackUndo({ stepsMax: this.stepsMax, joins, ignores: () => this.#isIgnored });
    // With a lower limit than the document's, the part would lose its share of old steps.
    (part.undo as UndoSteps<unknown>).limit(this.stepsMax);
  }

  stop(): void {
    this.stepsMax = 0;
    for (const part of this.contents.unpackedSequences) {
      part.undo?.stop();
      part.undo = undefined;
    }
    this.forgetSteps();
  }

  protected override revert({ sequences, inverses }: Step): void {
    const turn = this.mode === "undo" ? "undo" : "redo";
    this.transact(() => {
      for (const inverse of inverses.toReversed()) inverse();
      const orders: Entry[] = [];
      for (const { entry } of sequences)
        if (entry.above?.shape.isList) orders.push(entry);
        else this.edit(entry, ({ undo }) => undo?.[turn]());
      for (const entry of orders) this.edit(entry, ({ undo }) => undo?.[turn]());
    });
  }

  /** Changes a lattice, whose entry must be attached. */
  change(
    entry: Entry,
    mutate: (state: Causal<unknown>) => Causal<unknown>,
    inverse: (() => void) | undefined,
  ): void {
    const delta = latticeAccess.required.mutate(this.contents.lattices, entry, mutate);
    if (entry.delta !== undefined && !latticeAccess.required.addToBatch(entry, delta)) this.#endBatch();
    if (entry.delta === undefined) {
      entry.delta = delta;
      this.#changed.push([entry, delta]);
    }
    this.events.touch(entry);
    if (this.stepsMax > 0 && inverse !== undefined) this.#inverses.push(inverse);
  }

  #commit(): void {
    const [edited, changes, inverses] = [this.#edited, this.#takeChanges(), this.#inverses];
    this.#edited = [];
    this.#inverses = [];
    this.ids = 0;
    this.#joinsLast = false;
    try {
      this.#isIgnored = this.mode === "edit" && this.asks("ignores");
      this.#joinsLast = !this.#isIgnored && this.joinsLast();
    } finally {
      // The content has already changed, so the history must follow even if one of these callbacks throws.
      this.#record(edited, changes, inverses);
    }
  }

  #record(edited: readonly SequencePart[], changes: readonly Deltas[], inverses: Step["inverses"]): void {
    const sequences = new Set<SequencePart>();
    for (const part of edited) {
      // A rich text removes its unused marks at the end of the transaction.
      if (part.isCollecting) part.changes.end("local");
      const before = part.editedFrom;
      part.editedFrom = -1;
      const size = part.next(this.replica) - before;
      if (size > 0) this.history().addPartOperations(this.replica, part.key, before, size);
      // A text adds a redo step for each undo, even if the undo changed nothing, so the document must add one, too.
      if (this.stepsMax > 0 && (size > 0 || this.mode !== "edit")) sequences.add(part);
      if (part.isFilling) this.events.filled(part);
      part.isFilling = part.isCollecting = false;
    }
    for (const deltas of changes) this.history().addLatticeChanges(this.replica, 1, Change.of(deltas));
    if (changes.length > 0) this.history().noteDots(this.replica, this.contents.top.context);
    // An undo without effect is still recorded, so that it can be redone.
    if (this.isTracked && !this.#isIgnored && (sequences.size + inverses.length > 0 || this.mode !== "edit"))
      this.addStep({ sequences, inverses }, this.#joinsLast ? joined : undefined);
    // If a listener changes the document afterwards, that change does not belong to the undo.
    this.mode = "edit";
    this.#isIgnored = false;
    this.events.raise("local");
    latticeAccess.provided?.dropRemovedKeys(this);
  }

  #endBatch(): void {
    for (const [entry] of this.#changed) entry.delta = undefined;
    this.#batches.push(this.#changed);
    this.#changed = [];
  }

  #takeChanges(): Deltas[] {
    if (this.#changed.length === 0) return [];
    this.#endBatch();
    const batches = this.#batches;
    this.#batches = [];
    return latticeAccess.required.changesOf(batches);
  }
}

function joined(first: Step, second: Step): Step {
  for (const part of second.sequences) first.sequences.add(part);
  for (const inverse of second.inverses) first.inverses.push(inverse);
  return first;
}

const nothing = (): void => {};
