import type { AllowUndefined } from "@coterie/clocks";
import type { Codec } from "../kernel/codec.ts";
import { normalizeValue } from "../kernel/normalize.ts";
import { Engine } from "../sequence/engine.ts";
import type { Compression } from "../sequence/formats/body.ts";
import { type SequenceOptions, sequenceOptions } from "../sequence/options.ts";
import { type Editable, EngineSequence, type Replicated, type TimeTravel } from "../sequence/replicated.ts";
import { ListUndoHistory } from "../sequence/undo/list-undo.ts";
import type { GroupingUndo, UndoOptions } from "../sequence/undo/undo.ts";
import { Values } from "./values.ts";

export type ListOptions = SequenceOptions;

/**
 * A collaborative list of values, ordered and replicated like a text. Do not change values in place: to replace a value, remove
 * it and insert another value. If values are often moved or replaced, use a movable list.
 */
export interface List<T> extends Replicated, Editable<readonly T[]>, TimeTravel<readonly T[]>, Iterable<T> {
  /**
   * Inserts values before `index`. O(log n). Throws InvalidArgumentError or LimitExceededError. JavaScript limits the number of
   * arguments to about 100,000. To insert more, use several calls, within one `transact` if the values belong together.
   */
  insert(index: number, ...values: readonly T[]): void;
  /** Appends values; see `insert`. */
  push(...values: readonly T[]): void;
  /** Removes `count` values from `index` on and erases their content. Throws InvalidArgumentError. */
  remove(index: number, count?: number): void;
  /** The value at an index; undefined if the index is out of range. O(log n). */
  get(index: number): T | undefined;
  /** Copies all values, as an iteration does when it begins. O(n). */
  toArray(): T[];
}

/** Lets documents insert an array of values, because JavaScript limits the number of arguments. */
export interface InsertsAll {
  insertAll(index: number, values: readonly unknown[]): void;
}

/** Creates an empty list for the codec's values. */
export function createList<T>(codec: Codec<T>, options: AllowUndefined<ListOptions> = {}): List<T> {
  const settled = sequenceOptions(options as ListOptions);
  const values = new Values(codec);
  return new EngineList(Engine.create(values, settled), values, codec, options.history);
}

/** Decodes a list from the bytes of `encode`. Throws CorruptBytesError, InvalidUpdateError or LimitExceededError. */
export function decodeList<T>(
  codec: Codec<T>,
  bytes: Uint8Array,
  options: AllowUndefined<ListOptions & { readonly compression?: Compression }> = {},
): List<T> {
  const settled = sequenceOptions(options as ListOptions);
  const values = new Values(codec);
  return new EngineList(Engine.decode(bytes, values, settled), values, codec, options.history);
}

class EngineList<T> extends EngineSequence<T[]> implements List<T>, InsertsAll {
  readonly #values: Values<T>;
  readonly #codec: Codec<T>;

  constructor(engine: Engine, values: Values<T>, codec: Codec<T>, history = false) {
    super(() => engine, values, history);
    this.#values = values;
    this.#codec = codec;
  }

  insert(index: number, ...values: readonly T[]): void {
    this.insertAll(index, values);
  }

  insertAll(index: number, values: readonly T[]): void {
    this.checkRange(index, index);
    if (values.length === 0) return;
    this.#append(values.map((value) => normalizeValue(this.#codec, value)));
    this.engine.sequence.insertAt(this.engine.self, index, values.length);
    this.changes.flush("local");
  }

  push(...values: readonly T[]): void {
    this.insertAll(this.length, values);
  }

  remove(index: number, count = 1): void {
    this.checkStretch(index, count);
    this.engine.admitRemovals(count);
    this.engine.sequence.removeAt(this.engine.self, index, count);
    this.changes.flush("local");
  }

  get(index: number): T | undefined {
    if (!Number.isSafeInteger(index) || index < 0 || index >= this.length) return undefined;
    const { tree, log } = this.engine.sequence;
    tree.seekBefore(index);
    return this.#values.get(tree.replica, log.contentOf(tree.replica, tree.seq + tree.offset));
  }

  toArray(): T[] {
    const { tree, log } = this.engine.sequence;
    const array: T[] = [];
    tree.visit(0, tree.length, (replica, seq, size) => {
      const at = log.contentOf(replica, seq);
      for (let i = 0; i < size; i++) array.push(this.#values.get(replica, at + i));
    });
    return array;
  }

  [Symbol.iterator](): Iterator<T> {
    return this.toArray()[Symbol.iterator]();
  }

  insertBehind(replica: number, seq: number, values: readonly T[]): void {
    this.#append(values);
    this.engine.sequence.insertBehind(this.engine.self, values.length, replica, seq);
    this.changes.flush("local");
  }

  #append(values: readonly T[]): void {
    this.engine.admitInsertions(values.length);
    this.#values.append(this.engine.self, values);
  }

  override trackUndo(options: UndoOptions = {}): GroupingUndo {
    return new ListUndoHistory(this, this.engine, options, (recorder) => this.changes.record(recorder));
  }
}
