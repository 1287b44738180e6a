import type { AllowUndefined } from "@coterie/clocks";
import { equalBytes } from "@coterie/ports";
import { checkEncoding, checkVersion, describe } from "../arguments.ts";
import { Writer } from "../bytes/writer.ts";
import { HistoryNotKeptError, InvalidArgumentError, InvalidUpdateError } from "../errors.ts";
import type { Codec } from "../kernel/codec.ts";
import { normalizeValue } from "../kernel/normalize.ts";
import type { ElementId } from "../sequence/content.ts";
import { Engine } from "../sequence/engine.ts";
import { Changes, type ReplacementOf, type Step, Steps } from "../sequence/events/changes.ts";
import type { Compression, EncodeOptions } from "../sequence/formats/body.ts";
import { pastOf } from "../sequence/history/time-travel.ts";
import { INSERT_RIGHT, REMOVE_FORWARD, ROOT } from "../sequence/log.ts";
import { sequenceOptions } from "../sequence/options.ts";
import { type Editable, EngineReplica, type Replicated } from "../sequence/replicated.ts";
import { ListUndoHistory } from "../sequence/undo/list-undo.ts";
import { placeOf } from "../sequence/undo/tombstones.ts";
import type { GroupingUndo, UndoOptions } from "../sequence/undo/undo.ts";
import type { Version } from "../sequence/version.ts";
import { type Element, Items, type Retention } from "./items.ts";
import { ItemsAt, stepsBetween, valuesAt } from "./items-at.ts";
import type { InsertsAll, ListOptions } from "./list.ts";
import { MovableListObserver } from "./movable-list-observer.ts";
import { isItem, type Slot, Slots } from "./slots.ts";
import { joined } from "./values.ts";

export interface MovableListOptions extends ListOptions {
  /** Keep removed values, replaced values and all positions, for `at` and `diff`. Without this option, both methods throw. */
  readonly history?: boolean;
}

/** Additional options for movable lists in documents. */
export interface PartOptions extends MovableListOptions {
  /** Keep the item and time of each overwritten position and value. */
  readonly records?: boolean;
}

/**
 * A list whose items keep their identity when they are moved or replaced: cards on a board, layers, prioritised tasks. An
 * item's position is a last-writer-wins register, so if two replicas move an item concurrently, it ends up in exactly one of
 * the two positions. The item's value is a second register, so moving and replacing do not conflict (Kleppmann, "Moving
 * Elements in List CRDTs", 2020). Each position is an element of the list's sequence, and an item that moves away leaves a
 * hidden element behind. A removal wins over concurrent moves and replacements.
 */
export interface MovableList<T> extends Replicated, Editable<readonly T[]>, Iterable<T> {
  /** The values at a version. O(n). Throws UnknownVersionError, and HistoryNotKeptError without the option `history`. */
  at(version: Version): readonly T[];
  /** The steps from one version to another, forwards or backwards. O(n). Throws the same errors as `at`. */
  diff(before: Version, after: Version): readonly Step<readonly T[]>[];
  /** Inserts values as new items before `index`. O(log n). Has the same errors and the same limit as `List.insert`. */
  insert(index: number, ...values: readonly T[]): void;
  push(...values: readonly T[]): void;
  /** Removes `count` items from `index` on. Throws InvalidArgumentError. */
  remove(index: number, count?: number): void;
  /** Moves the item at index `from` to index `to`. O(log n). Throws InvalidArgumentError. */
  move(from: number, to: number): void;
  /** Replaces the value of the item at an index. O(log n). Throws InvalidArgumentError. */
  set(index: number, value: T): void;
  /** The value at an index; undefined if the index is out of range. O(log n). */
  get(index: number): T | undefined;
  toArray(): T[];
  /** The id of the item at an index; undefined if the index is out of range. The id stays the same when the item moves. */
  itemAt(index: number): ElementId | undefined;
  /** The current index of an item; undefined if the item was removed or has not arrived yet. O(log n). */
  indexOfItem(item: ElementId): number | undefined;
}

/** Creates an empty movable list for the codec's values. */
export function createMovableList<T>(
  codec: Codec<T>,
  options: AllowUndefined<PartOptions> = {},
): MovableList<T> {
  const settled = sequenceOptions(options as PartOptions, "records");
  const slots = new Slots(codec);
  return new EngineMovableList(
    Engine.create(slots, settled),
    slots,
    codec,
    retentionOf(options as PartOptions),
  );
}

/** Decodes a movable list from the bytes of `encode`. Throws CorruptBytesError, InvalidUpdateError or LimitExceededError. */
export function decodeMovableList<T>(
  codec: Codec<T>,
  bytes: Uint8Array,
  options: AllowUndefined<PartOptions & { readonly compression?: Compression }> = {},
): MovableList<T> {
  const settled = sequenceOptions(options as PartOptions, "records");
  const slots = new Slots(codec);
  return new EngineMovableList(
    Engine.decode(bytes, slots, settled),
    slots,
    codec,
    retentionOf(options as PartOptions),
  );
}

function retentionOf({ history, records }: PartOptions): Retention {
  if (history) return "everything";
  return records ? "records" : "nothing";
}

class EngineMovableList<T> extends EngineReplica<readonly T[]> implements MovableList<T>, InsertsAll {
  readonly #slots: Slots<T>;
  readonly #codec: Codec<T>;
  readonly #items: Items<T>;
  readonly #observer: MovableListObserver<T>;
  readonly #retention: Retention;
  /** Positions that another replica chose, and to which an undo has moved an item back. */
  readonly #restoredForOthers = new WeakSet<Element>();

  constructor(engine: Engine, slots: Slots<T>, codec: Codec<T>, retention: Retention) {
    const join = (first: readonly T[], second: readonly T[]): readonly T[] =>
      joined(first as T[], second as T[]);
    const changes = new Changes<readonly T[]>(new Steps<readonly T[]>([], join), () => {});
    super(() => ({ engine, changes }));
    this.#slots = slots;
    this.#codec = codec;
    this.#retention = retention;
    this.#items = new Items(engine.sequence, slots, retention);
    this.#observer = new MovableListObserver(engine.sequence, this.#items, this.changes);
    this.#readRecords();
    engine.sequence.observer = this.#observer;
  }

  /** Restores the positions and values of all items from the records in a decoded document. */
  #readRecords(): void {
    const { sequence } = this.engine;
    this.#items.readRemovals();
    const emptied: Element[] = [];
    let existing = 0;
    this.#items.eachSlot((element, slot) => {
      if (slot.kind === "emptied") emptied.push(element);
      if (isItem(slot)) {
        if (this.#items.has(element)) existing++;
        return;
      }
      if (this.#items.find(slot.item) === undefined)
        throw new InvalidUpdateError("it refers to an item that never existed");
      if (slot.kind !== "moved") sequence.hide(element.replica, element.seq, 1);
      if (slot.kind === "outdated") return;
      const before = this.#items.applyRecord(element, slot);
      if (slot.kind === "replaced") return;
      const lost = before ?? element;
      sequence.hide(lost.replica, lost.seq, 1);
    });
    // All outdated positions are hidden now, so each visible element must be the position of an existing item.
    if (existing !== sequence.length) throw new InvalidUpdateError("an existing item is hidden");
    if (emptied.some((item) => !this.#items.hasValue(item)))
      throw new InvalidUpdateError("an item lacks its value");
  }

  /** Hidden elements are always included, because they may contain the value of an item. */
  override encode(options: EncodeOptions = {}): Uint8Array {
    checkEncoding(options);
    const { compression } = options;
    return this.engine.encode({ history: true, ...(compression && { compression }) });
  }

  insert(index: number, ...values: readonly T[]): void {
    this.insertAll(index, values);
  }

  insertAll(index: number, values: readonly T[]): void {
    this.checkRange(index, index);
    if (values.length === 0) return;
    this.#append(values.map((value) => ({ kind: "new", value })));
    this.engine.sequence.insertAt(this.engine.self, index, values.length);
    this.changes.flush("local");
  }

  push(...values: readonly T[]): void {
    this.insertAll(this.length, values);
  }

  remove(index: number, count = 1): void {
    this.checkStretch(index, count);
    const { sequence, self } = this.engine;
    this.engine.admitRemovals(count);
    this.transact(() => {
      for (let i = 0; i < count; i++) {
        const { replica, seq } = this.#itemAt(index);
        sequence.removeRun(self, 1, REMOVE_FORWARD, replica, seq);
      }
    });
  }

  move(from: number, to: number): void {
    this.checkStretch(from, 1);
    this.checkStretch(to, 1);
    if (from === to) return;
    this.#place(this.#itemAt(from), (self) =>
      this.engine.sequence.insertAt(self, from < to ? to + 1 : to, 1),
    );
  }

  set(index: number, value: T): void {
    this.checkStretch(index, 1);
    this.#replace(this.#itemAt(index), value);
  }

  get(index: number): T | undefined {
    return this.#isInside(index) ? this.#items.valueOf(this.#itemAt(index)) : undefined;
  }

  toArray(): T[] {
    const { tree } = this.engine.sequence;
    const array: T[] = [];
    tree.visit(0, tree.length, (replica, seq, size) => {
      for (let i = 0; i < size; i++)
        array.push(this.#items.valueOf(this.#items.itemAt({ replica, seq: seq + i })));
    });
    return array;
  }

  [Symbol.iterator](): Iterator<T> {
    return this.toArray()[Symbol.iterator]();
  }

  itemAt(index: number): ElementId | undefined {
    return this.#isInside(index) ? this.#idOf(this.#itemAt(index)) : undefined;
  }

  indexOfItem(id: ElementId): number | undefined {
    if (id === null || typeof id !== "object")
      throw new InvalidArgumentError(`An item id must come from itemAt, not ${describe(id)}.`);
    const item = this.#items.find(id);
    return item && this.#indexOf(item);
  }

  at(version: Version): readonly T[] {
    return valuesAt(this.engine.sequence, this.#pastAt(version));
  }

  diff(before: Version, after: Version): readonly Step<readonly T[]>[] {
    return stepsBetween(this.engine.sequence, this.#pastAt(before), this.#pastAt(after));
  }

  insertBehind(replica: number, seq: number, values: readonly T[]): void {
    this.#append(values.map((value) => ({ kind: "new", value })));
    const place = this.#observer.placeBeforeRemoval({ replica, seq });
    this.engine.sequence.insertBehind(this.engine.self, values.length, place.replica, place.seq);
    this.changes.flush("local");
  }

  override indexOfElement(replica: number, seq: number): number | undefined {
    return this.#indexOf({ replica, seq });
  }

  holds(index: number, value: unknown): boolean {
    const current = this.get(index) as T;
    const bytesOf = (one: T): Uint8Array => {
      const writer = new Writer();
      this.#codec.write(writer, one);
      return writer.bytes();
    };
    return Object.is(current, value) || equalBytes(bytesOf(current), bytesOf(value as T));
  }

  /** Whether another replica has moved an item to its position. */
  #isMovedByOthers(item: Element): boolean {
    const place = this.#items.placeOf(item);
    return place !== item && (place.replica !== this.engine.self || this.#restoredForOthers.has(place));
  }

  /** Whether no other item lies between an item and one of its earlier positions. */
  #isAt(item: Element, place: Element): boolean {
    const distance = placeOf(this.engine.sequence.tree, place) - this.#indexOf(item)!;
    return distance === 0 || distance === 1;
  }

  /** Moves an item to the element that `insert` adds, and records the inverse. */
  #place(item: Element, insert: (self: number) => void): void {
    const before = this.#items.placeOf(item);
    const wasOthers = this.#isMovedByOthers(item);
    const time = this.#items.nextTime(item, "moved");
    this.#append([{ kind: "moved", item: this.#idOf(item), time }]);
    insert(this.engine.self);
    const after = this.#items.placeOf(item);
    for (const recorder of this.changes.recorders)
      recorder.addInverse((replacementOf) => {
        const replacement = this.#replacement(item, replacementOf);
        if (!this.#items.has(replacement)) return;
        if (this.#isMovedByOthers(replacement) && !this.#isAt(replacement, after)) return;
        this.#place(replacement, (self) =>
          this.engine.sequence.insertBehind(self, 1, before.replica, before.seq),
        );
        if (wasOthers) this.#restoredForOthers.add(this.#items.placeOf(replacement));
      });
    this.changes.flush("local");
  }

  #replace(item: Element, value: T): void {
    const before = this.#items.valueOf(item);
    const time = this.#items.nextTime(item, "replaced");
    this.#append([{ kind: "replaced", item: this.#idOf(item), time, value }]);
    this.engine.sequence.insertUnder(this.engine.self, 1, INSERT_RIGHT, ROOT, 0, true);
    const after = this.#items.valueOf(item);
    const inverse = (replacementOf: ReplacementOf): void => {
      const replacement = this.#replacement(item, replacementOf);
      const index = this.#indexOf(replacement);
      if (index !== undefined && this.holds(index, after)) this.#replace(replacement, before);
    };
    for (const recorder of this.changes.recorders)
      recorder.addInverse(Object.assign(inverse, { replaced: { ...item, value: after } }));
    this.changes.flush("local");
  }

  #replacement({ replica, seq }: Element, replacementOf: ReplacementOf): Element {
    const [replacement, place] = replacementOf(replica, seq);
    return { replica: replacement, seq: place };
  }

  #append(slots: readonly Slot<T>[]): void {
    const taken = slots.map((slot) =>
      "value" in slot ? { ...slot, value: normalizeValue(this.#codec, slot.value) } : slot,
    );
    for (const slot of slots)
      if ("time" in slot && !Number.isSafeInteger(slot.time))
        throw new InvalidArgumentError("The item was moved or replaced too often.");
    this.engine.admitInsertions(slots.length);
    this.#slots.append(this.engine.self, taken);
  }

  #pastAt(version: Version): ItemsAt<T> {
    if (this.#retention !== "everything")
      throw new HistoryNotKeptError("This movable list keeps no history.");
    checkVersion(version);
    const { sequence } = this.engine;
    return new ItemsAt(sequence, this.#slots, pastOf(sequence, version));
  }

  #isInside(index: number): boolean {
    return Number.isSafeInteger(index) && index >= 0 && index < this.length;
  }

  /** The item at a valid index. */
  #itemAt(index: number): Element {
    const { tree } = this.engine.sequence;
    tree.seekBefore(index);
    return this.#items.itemAt({ replica: tree.replica, seq: tree.seq + tree.offset });
  }

  #indexOf(item: Element): number | undefined {
    if (!this.#items.has(item)) return undefined;
    const { replica, seq } = this.#items.placeOf(item);
    return this.engine.sequence.indexOf(replica, seq);
  }

  #idOf({ replica, seq }: Element): ElementId {
    return { replica: this.engine.sequence.replicas.id(replica), seq };
  }

  override trackUndo(options: UndoOptions = {}): GroupingUndo {
    return new ListUndoHistory(this, this.engine, options, (recorder) => this.changes.record(recorder));
  }
}
