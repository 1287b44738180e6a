// Decides before an undo or redo which parts of its step stay, so that no item is left in half or doubled.

import type { Dot } from "@coterie/clocks";
import { getOrCreate } from "../../collections.ts";
import { REMOVE_FORWARD } from "../../sequence/log.ts";
import { ListUndoHistory } from "../../sequence/undo/list-undo.ts";
import { findMoves, type Movable, textOf } from "../../sequence/undo/moves.ts";
import type { StepFilter, UndoHistory } from "../../sequence/undo/undo.ts";
import { idsOf, isThere, partsOf } from "../contents/reading.ts";
import type { SequencePart } from "../contents/sequences.ts";
import { itemFilter, type Writing } from "../contents/writing.ts";
import type { Entry } from "../entries/entry.ts";

type Step = Writing["undoable"][number];
type Turn = "undo" | "redo";

/** A record key, or an item of a `listOf`, that a step has added or removed. */
interface KeyChange {
  readonly entry: Entry;
  /** Whether its parts belong together, unlike the independent values of a plain record. */
  readonly isItem: boolean;
  /** Whether only its content made it present, such as a key below it. */
  readonly lacksMark?: boolean;
  /** Whether it shows content by another replica. */
  readonly isShared: () => boolean;
  /** Its value before the removal, or after the step that added it. */
  value?: unknown;
}

/** A function that reverts a change, with a description of that change. */
export interface Inverse {
  (): void;
  entry?: Entry;
  /** The node of a tree that was moved. */
  node?: string;
  added?: KeyChange;
  removed?: KeyChange;
}

/** The net effect of a step, by the keys of the entries. */
interface KeyChanges {
  readonly added: Map<string, KeyChange>;
  readonly removed: Map<string, KeyChange>;
  /** The added keys whose `value` is outdated. */
  readonly stale: Set<KeyChange>;
}

/** An added or removed key, or an element of the list at `entry`. */
interface Candidate extends Movable {
  readonly entry: Entry;
  readonly below: this[];
  /** Whether a move to this place cannot be taken back. */
  isStuck?: boolean;
  hold(): void;
}

export function describedAs(change: Pick<Inverse, keyof Inverse>, inverse: () => void = () => {}): Inverse {
  return Object.assign(inverse, change);
}

export function includeItems(): void {
  itemFilter.provided = WholeItems;
}

class WholeItems implements StepFilter<Step> {
  readonly #writing: Writing;
  /** By the inverses of a step, which keep their identity when an editor reverts its texts. */
  readonly #changes = new WeakMap<object, KeyChanges>();
  /** The effect of the undo or redo that is running. */
  #reverting: KeyChanges | undefined;

  constructor(writing: Writing) {
    this.#writing = writing;
  }

  record(transaction: Step, step: Step): void {
    const { isEdited, contents } = this.#writing;
    const inverses: readonly Inverse[] = transaction.inverses;
    let changes = isEdited ? this.#changes.get(step.inverses) : this.#reverting;
    for (const { added, removed } of inverses) {
      const key = (added ?? removed)?.entry.key;
      if (key === undefined) continue;
      changes ??= noChanges();
      if (added) changes.added.set(key, added);
      else if (!changes.added.delete(key) && !changes.removed.has(key)) changes.removed.set(key, removed!);
    }
    if (changes === undefined) return;
    this.#changes.set(step.inverses, changes);
    for (const { entry } of [...inverses, ...transaction.sequences])
      for (const key of keysUpFrom(entry))
        if (changes.added.has(key)) changes.stale.add(changes.added.get(key)!);
    // Only moves need the values.
    if (changes.removed.size === 0) return;
    for (const one of changes.stale) one.value = contents.value(one.entry);
    changes.stale.clear();
  }

  filter(step: Step, turn: Turn): Step {
    const changes = this.#changes.get(step.inverses) ?? noChanges();
    const plan = new Plan(this.#writing, step, changes, turn);
    const reverted = (all: Map<string, KeyChange>): Map<string, KeyChange> =>
      new Map([...all].filter(([, { entry }]) => !plan.holds(entry)));
    this.#reverting = {
      added: reverted(changes.removed),
      removed: reverted(changes.added),
      stale: new Set(),
    };
    const isReverted = ({ entry, node }: Inverse): boolean => !plan.holds(entry) && !plan.ids.has(node);
    return { ...step, inverses: step.inverses.filter(isReverted) };
  }
}

/** Finds what stays of a step, and tells the histories of its texts and lists. */
class Plan {
  /** The names of the keys that stay as they are. So do their places in lists and trees of ids. */
  readonly ids = new Set<unknown>();
  readonly #held = new Set<string>();
  readonly #lists = new Map<string, Set<unknown>>();
  readonly #added: Candidate[] = [];
  readonly #removed: Candidate[] = [];

  constructor(writing: Writing, step: Step, changes: KeyChanges, turn: Turn) {
    const histories = [...step.sequences].flatMap(({ entry, undo }) =>
      undo ? [{ entry, history: undo as UndoHistory<never> }] : [],
    );
    const withReplacedValue = new Set<string>();
    for (const { entry, history } of histories) {
      if (!(history instanceof ListUndoHistory)) continue;
      const held = new Set<string>();
      history.held = held;
      history.removesInserted = writing.removesInserted;
      const { added, removed } = history.elementsOf(history[`${turn}able`].at(-1) ?? []);
      for (const [all, to] of [
        [added, this.#added],
        [removed, this.#removed],
      ] as const)
        for (const one of all) to.push({ ...one, entry, below: [], hold: () => held.add(one.id) });
      if (added.some((one) => one.isReplaced))
        for (const key of keysUpFrom(entry)) withReplacedValue.add(key);
    }
    const [inserted, deleted] = [[...this.#added], [...this.#removed]];
    const isRemovedTwice =
      changes.removed.size > 0 && [...step.sequences].some((part) => sharesRemoval(part, turn));
    // At a redo, another user's content under a key is a restored copy only if that user has removed the original too.
    if (turn === "undo" || isRemovedTwice) this.#holdRestored(changes, writing, isRemovedTwice);
    for (const [key, change] of changes.added) {
      const { entry, isItem, isShared, value } = change;
      const one = this.#candidate(change);
      this.#added.push(one);
      // The step has replaced the key's value, so reverting it leaves a whole item there.
      if (changes.removed.has(key)) continue;
      const marks = markDots(entry);
      // If another replica has removed the item, or removed and restored it, a redo must not add it once more.
      const isRestored = isItem && marks.length > 0 && marks.every(({ id }) => id !== writing.replica);
      one.isStuck = isRestored || !this.#isShown(entry);
      if (isRestored) one.hold();
      else if (one.isStuck && isItem) this.#held.add(key);
      if (one.isStuck || writing.removesInserted || !(withReplacedValue.has(key) || isShared())) continue;
      // A redo removes a restored item, whose content may have been another user's all along.
      one.isStuck = turn === "undo" || textOf(value) !== textOf(writing.contents.value(entry));
      if (turn === "undo" && isItem) one.hold();
    }
    for (const change of changes.removed.values()) this.#removed.push(this.#candidate(change));
    if (this.#added.some((one) => one.isStuck)) this.#holdMoves();
    // A removed element that only equals the key of a new item must return.
    const moved = new Set<unknown>();
    for (const { entry } of changes.removed.values()) moved.add(entry.name);
    const lists = new Set(deleted.filter(({ value }) => moved.has(idOf(value))).map(({ entry }) => entry));
    for (const { value } of inserted) moved.add(idOf(value));
    for (const { value, hold } of [...inserted, ...deleted])
      if (this.ids.has(idOf(value)) && moved.has(idOf(value))) hold();
    for (const { entry, history } of histories) {
      if (this.holds(entry)) history.held = true;
      // A key returns whole and with its place in a list, even if its writer has removed it too.
      history.restoresAll = lists.has(entry) || keysUpFrom(entry).some((key) => changes.removed.has(key));
    }
  }

  holds(entry: Entry | undefined): boolean {
    if (entry === undefined || this.#held.size === 0) return false;
    return this.#held.has(entry.key) || this.holds(entry.above);
  }

  #candidate({ entry, value }: KeyChange): Candidate {
    const hold = (): void => {
      this.#held.add(entry.key);
      this.ids.add(entry.name);
    };
    // A single value, such as a quantity, means nothing without its key.
    const { leaf, names } = entry.shape;
    const needsKey = (leaf !== undefined || names.length === 1) && !entry.above!.above?.shape.isList;
    return { entry, value: needsKey ? [entry.name, value] : value, path: entry.key, below: [], hold };
  }

  #holdMoves(): void {
    const moves = findMoves(nested(this.#added), nested(this.#removed));
    // A move that stays may contain the destination of another one.
    for (let size = -1; size !== moves.size; ) {
      size = moves.size;
      for (const [copy, original] of moves) {
        if (!copy.isStuck && !this.holds(copy.entry)) continue;
        copy.hold();
        original.hold();
        moves.delete(copy);
      }
    }
  }

  /** If a removed key is back already, restoring it would double its place, texts, lists and counts. */
  #holdRestored(
    { added, removed }: KeyChanges,
    { replica, contents }: Writing,
    isRemovedTwice: boolean,
  ): void {
    const names = new Set<unknown>();
    // In a plain record, a concurrent write also shows a key, but only restoring or adding it sets its mark.
    const isMarked = (entry: Entry): boolean => markDots(entry).some(({ id }) => id !== replica);
    const marked = [...removed.values()].map(({ entry }) => entry).filter(isMarked);
    const above = new Set(marked.flatMap(keysUpFrom));
    for (const [key, { entry, isItem, lacksMark, value }] of removed) {
      const isBack = isItem ? this.#isShown(entry) : lacksMark ? above.has(key) : isMarked(entry);
      if (!isBack || added.has(key)) continue;
      names.add(entry.name);
      // New additions must add up with the restored count. A write that brings a key back precedes the mark, unlike an undo.
      const isCopy = isItem || isRemovedTwice || textOf(value) === textOf(contents.value(entry));
      const isRestored = (dot: Dot): boolean =>
        isItem || !markDots(entry).some(({ id, counter }) => id === dot.id && counter > dot.counter);
      for (const { key, part, shape, store } of partsOf(entry.current())) {
        const isCount = shape.schema.kind === "counter" || shape.schema.kind === "boundedCounter";
        if (isCount ? isCopy && (store as Dot[] | undefined)?.some(isRestored) : part?.length)
          this.#held.add(key);
      }
    }
    for (const { entry, value, hold } of this.#removed)
      if (names.has(idOf(value)) && this.#isListed(entry, idOf(value))) hold();
  }

  #isShown(key: Entry): boolean {
    const list = key.above!.above;
    return list?.shape.isList ? this.#isListed(list, key.name) : isThere(key.current());
  }

  #isListed(list: Entry, id: unknown): boolean {
    const read = (at: Entry): unknown[] => (at.shape.isList ? idsOf(at) : (at.part!.value() as unknown[]));
    return getOrCreate(this.#lists, list.key, () => new Set(read(list.current()).map(idOf))).has(id);
  }
}

/** Puts each candidate below the nearest one that contains it, and returns the outermost ones. */
function nested(all: readonly Candidate[]): Candidate[] {
  const keys = new Map(all.filter(({ path }) => path !== undefined).map((one) => [one.entry.key, one]));
  const top: Candidate[] = [];
  for (const one of all) {
    const above = keysUpFrom(one.path === undefined ? one.entry : one.entry.above).find((key) =>
      keys.has(key),
    );
    (above === undefined ? top : keys.get(above)!.below).push(one);
  }
  return top;
}

/** Whether another replica has also removed an element that the next undo or redo of a text or list restores. */
function sharesRemoval({ engine, undo }: SequencePart, turn: Turn): boolean {
  const { log } = engine.sequence;
  const step = (undo as UndoHistory<never> | undefined)?.[`${turn}able`].at(-1) ?? [];
  const pieces = step.filter((piece) => typeof piece === "object");
  let found = false;
  log.eachRun((remover, run) => {
    if (found || remover === engine.self || log.kind(run) < REMOVE_FORWARD) return;
    const [writer, first, last] = [log.refReplica(run), log.lowestRef(run), log.highestRef(run)];
    found = pieces.some((one) => one.replica === writer && one.seq <= last && first < one.seq + one.size);
  });
  return found;
}

function markDots(key: Entry): readonly Dot[] {
  return (key.current().madeMark?.store ?? []) as readonly Dot[];
}

function keysUpFrom(entry: Entry | undefined): string[] {
  const keys: string[] = [];
  for (let at = entry; at !== undefined; at = at.above) if (at.isKey) keys.push(at.key);
  return keys;
}

function idOf(value: unknown): unknown {
  return typeof value === "number" ? String(value) : value;
}

function noChanges(): KeyChanges {
  return { added: new Map(), removed: new Map(), stale: new Set() };
}
