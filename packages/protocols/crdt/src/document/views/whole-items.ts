// Decides before an undo or redo which parts of its step stay, so that no item is left in half or doubled.

import type { Dot } from "@coterie/clocks";
import { getOrCreate } from "../../collections.ts";
import { ListUndoHistory } from "../../sequence/undo/list-undo.ts";
import { findMoves, type Movable, textOf } from "../../sequence/undo/moves.ts";
import type { StepFilter, UndoHistory } from "../../sequence/undo/undo.ts";
import type { Version } from "../../sequence/version.ts";
import { isThere, partsOf } from "../contents/reading.ts";
import type { SequencePart } from "../contents/sequences.ts";
import { itemFilter, type Writing } from "../contents/writing.ts";
import type { Entry } from "../entries/entry.ts";
import { isEmpty } from "../lattices/lattices.ts";
import { markRemovers, removersOfAll, removersOfOwn } from "./other-deleters.ts";
import { shownOrder } from "./shown-order.ts";

type Step = Writing["undoable"][number];
type Turn = "undo" | "redo";
type Deleters = ReadonlyMap<string, Set<string>>;

/** A record key, or an item of a `listOf`, that a step has added or removed. */
interface KeyChange {
  readonly entry: Entry;
  /** Whether its parts belong together, unlike the independent values of a plain record. */
  readonly isItem: boolean;
  /** The dots of its presence mark before the removal. It has none if only its content made it present. */
  readonly marks?: readonly Dot[];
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
  /** The document's version at the step's first removal. */
  seen?: Version;
}

/** An added or removed key, or an element of the list at `entry`. */
interface Candidate extends Movable {
  readonly entry: Entry;
  readonly below: this[];
  /** Whether a move to this place cannot be taken back. */
  isStuck?: boolean;
  /** The id of a list's element. */
  readonly id?: string;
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
    const { mode, contents } = this.#writing;
    const inverses: readonly Inverse[] = transaction.inverses;
    let changes = mode === "edit" ? this.#changes.get(step.inverses) : this.#reverting;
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
    if (changes.removed.size === 0) return;
    changes.seen ??= this.#writing.history().version();
    // Only moves need the values.
    for (const one of changes.stale) one.value = contents.value(one.entry);
    changes.stale.clear();
  }

  filter(step: Step, turn: Turn): Step {
    const changes = this.#changes.get(step.inverses) ?? noChanges();
    const plan = new Plan(this.#writing, step, changes, turn);
    const reverted = (all: Map<string, KeyChange>): Map<string, KeyChange> =>
      new Map(
        [...all]
          .filter(([, { entry }]) => !plan.holds(entry))
          .map(([key, change]) => [key, { ...change, marks: markDots(change.entry) }]),
      );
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
  /** The removed keys that another replica has restored or added since. */
  readonly #back = new Set<string>();
  readonly #writing: Writing;

  constructor(writing: Writing, step: Step, changes: KeyChanges, turn: Turn) {
    this.#writing = writing;
    const histories = [...step.sequences].flatMap(({ entry, engine, undo }) =>
      undo ? [{ entry, engine, history: undo as UndoHistory<never> }] : [],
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
    this.#findBack(changes, writing.replica);
    const deleters = this.#otherDeleters(writing, step, changes, turn);
    this.#holdRestored(changes, deleters, turn);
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
    for (const { value } of inserted) moved.add(idOf(value));
    for (const { value, hold } of [...inserted, ...deleted])
      if (this.ids.has(idOf(value)) && moved.has(idOf(value))) hold();
    // A key returns whole and with its place in a list, even if its writer has deleted it too.
    const missing = new Map<unknown, Set<string>>();
    for (const [key, all] of deleters)
      if (!this.#back.has(key)) missing.set(changes.removed.get(key)!.entry.name, all);
    const listed = new Set<unknown>();
    for (const {
      entry: { above },
      value,
    } of deleted)
      if (
        above?.shape.isList &&
        shownOrder(above, writing.events).storedIndexesOf(value as string).length > 0
      )
        listed.add(value);
    const places = new Map(deleted.map(({ entry, id, value }) => [`${id} ${entry.key}`, idOf(value)]));
    for (const { entry, engine, history } of histories) {
      if (this.holds(entry)) history.held = true;
      const above = keysUpFrom(entry).filter((key) => changes.removed.has(key));
      const list = entry.above?.shape.isList ? entry.above : undefined;
      const restores = (replica: number, seq: number): boolean => {
        const writer = engine.sequence.replicas.id(replica);
        const id = places.get(`${replica} ${seq} ${entry.key}`);
        // In a `listOf`, the writer may have removed its place by a move. Its new place is not enough: others may remove it.
        if (list && listed.has(id)) return true;
        if (above.length > 0) return above.some((key) => deleters.get(key)?.has(writer));
        return list ? missing.has(id) : missing.get(id)?.has(writer) === true;
      };
      const revive: typeof history.revive = (replica, seq, gone) => {
        for (const at of gone.keys()) if (gone[at] && restores(replica, seq + at)) gone[at] = undefined;
      };
      history.revive = list || deleters.size > 0 ? revive : undefined;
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
    for (let size = -1; size !== moves.size;) {
      size = moves.size;
      for (const [copy, original] of moves) {
        if (!copy.isStuck && !this.holds(copy.entry)) continue;
        copy.hold();
        original.hold();
        moves.delete(copy);
      }
    }
  }

  #findBack({ removed }: KeyChanges, self: string): void {
    for (const [key, { entry, isItem }] of removed) {
      // In a plain record, a concurrent write also shows a key, but does not set its mark.
      if (!(isItem ? this.#isShown(entry) : markDots(entry).some(({ id }) => id !== self))) continue;
      this.#back.add(key);
      for (const above of keysUpFrom(entry))
        if (removed.get(above)?.marks?.length === 0) this.#back.add(above);
    }
  }

  /**
   * For each removed key that other replicas have deleted too, these replicas. The search reads their changes, so it covers only
   * the writers whose elements may be revived, unless `#holdRestored` or the place of an item in a `listOf` asks for any deleter.
   */
  #otherDeleters(writing: Writing, step: Step, { removed, seen }: KeyChanges, turn: Turn): Deleters {
    if (seen === undefined) return new Map();
    const asksForAny =
      [...this.#back].some((key) => turn === "redo" || !removed.get(key)!.isItem) ||
      [...step.sequences].some(
        (part) => part.entry.above?.shape.isList && removersOfOwn(part, turn).length > 0,
      );
    const replicas = asksForAny
      ? writing.history().replicas()
      : new Set([...step.sequences].flatMap((part) => removersOfOwn(part, turn)));
    const { byKey, unknown } = markRemovers(writing, removed, seen, replicas);
    // The history cannot tell if it lacks changes, or if a key had no mark. Then a deleter is who has emptied all texts and lists.
    for (const [key, { entry, marks }] of removed) {
      if (unknown.size === 0 && (marks?.length || byKey.size === 0)) continue;
      const all = partsOf(entry.current());
      const below = marks?.length ? [] : all.flatMap(({ above }) => [...(byKey.get(above!.key) ?? [])]);
      const parts = all.map(({ part }) => part as SequencePart).filter((part) => step.sequences.has(part));
      if (!this.#back.has(key) && parts.some((part) => part.length > 0)) continue;
      const removers = parts.map((part) => removersOfAll(part, turn));
      for (const replica of removers[0] ?? [])
        if ((unknown.has(replica) || below.includes(replica)) && removers.every((one) => one.has(replica)))
          getOrCreate(byKey, key, () => new Set()).add(replica);
    }
    return byKey;
  }

  /** If a removed key is back already, restoring it would double its place, texts, lists and counts. */
  #holdRestored({ added, removed }: KeyChanges, deleters: Deleters, turn: Turn): void {
    const names = new Set<unknown>();
    for (const [key, { entry, isItem }] of removed) {
      // Only a replica that has deleted the key can restore it. An undo also leaves an item that was added anew.
      if (!this.#back.has(key) || added.has(key) || !(deleters.has(key) || (isItem && turn === "undo")))
        continue;
      names.add(entry.name);
      const parts = partsOf(entry.current());
      // In a plain record, a count without a text or list may be a new one, which must add up with the restored count.
      const mayAddUp = !isItem && !parts.some(({ part }) => part?.length);
      for (const one of parts) {
        const { kind } = one.shape.schema;
        const isCount = kind === "boundedCounter" || (kind === "counter" && !mayAddUp);
        if (isCount ? !isEmpty(one) : one.part?.length) this.#held.add(one.key);
      }
    }
    for (const { entry, value, hold } of this.#removed)
      if (names.has(idOf(value)) && this.#isListed(entry, idOf(value))) hold();
  }

  #isShown(key: Entry): boolean {
    const list = key.above!.above;
    return list?.shape.isList ? this.#isInList(list, key.name) : isThere(key.current());
  }

  /** Scans any list but the order of a `listOf`, once for each undo of a key that another replica has restored. */
  #isListed(list: Entry, id: unknown): boolean {
    if (list.above?.shape.isList) return this.#isInList(list.above, id);
    const read = (): unknown[] => list.current().part!.value() as unknown[];
    return getOrCreate(this.#lists, list.key, () => new Set(read().map(idOf))).has(id);
  }

  #isInList(list: Entry, id: unknown): boolean {
    return shownOrder(list, this.#writing.events).indexOf(id as string) >= 0;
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

export function markDots(key: Entry): readonly Dot[] {
  return [...((key.current().madeMark?.store ?? []) as readonly Dot[])];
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
