import type { Codec, Key } from "../../kernel/codec.ts";
import type { List } from "../../list/list.ts";
import type { MovableList } from "../../list/movable-list.ts";
import type { Attributes, Expand } from "../../rich/mark.ts";
import type { FormattedText, RichText } from "../../rich/rich-text.ts";
import type { FormattedRange } from "../../rich/runs.ts";
import type { Step } from "../../sequence/events/changes.ts";
import type { Text } from "../../text/text.ts";
import type { BoundedCounterView } from "../leaves/bounded.ts";
import type { CounterView } from "../leaves/counter.ts";
import type { ExtremeView } from "../leaves/extreme.ts";
import type { FlagView } from "../leaves/flag.ts";
import type { Leaf } from "../leaves/leaf.ts";
import type { RegisterView, SiblingsView } from "../leaves/registers.ts";
import type { GrowingSetView, SetView, TwoPhaseSetView } from "../leaves/sets.ts";
import type { TreeNode, TreeView } from "../leaves/tree.ts";

/** A map with fixed fields. */
export interface MapSchema<F extends Fields> {
  readonly kind: "map";
  readonly fields: F;
}

/** Values with the same schema, by keys that can be added and removed. */
export interface RecordSchema<S extends Schema> {
  readonly kind: "record";
  readonly values: S;
  /** Whether a removal wins over concurrent changes. */
  readonly removeWins?: boolean;
}

/**
 * A list of nested values: an ordered list of ids, and a record with the value for each id. Removing a value wins over
 * concurrent changes to it.
 */
export interface ListOfSchema<S extends Schema> {
  readonly kind: "listOf";
  readonly values: S;
  /** The parts that a list consists of. */
  readonly inner: MapSchema<{ readonly order: ListSchema<string>; readonly items: RecordSchema<S> }>;
}

export interface TextSchema {
  readonly kind: "text";
}

export interface ListSchema<T> {
  readonly kind: "list";
  readonly codec: Codec<T>;
}

export interface RichTextSchema {
  readonly kind: "richText";
  readonly marks: Readonly<Record<string, Expand>>;
}

export interface MovableListSchema<T> {
  readonly kind: "movableList";
  readonly codec: Codec<T>;
}

export type SequenceSchema = TextSchema | RichTextSchema | ListSchema<unknown> | MovableListSchema<unknown>;

/** A flag, counter, register, set or tree. */
export interface LeafSchema<Kind extends string, View, Value> {
  readonly kind: Kind;
  readonly leaf: Leaf<View, Value>;
}

export interface Fields {
  readonly [name: string]: Schema;
}

export type Schema =
  | MapSchema<Fields>
  | RecordSchema<Schema>
  | ListOfSchema<Schema>
  | SequenceSchema
  | LeafSchema<string, unknown, unknown>;

/** The path of a part: the fields and keys that lead to it. A 0 at the end refers to the presence mark of a record key. */
export type Path = readonly (string | 0)[];

/** A text in a document. Its cursors are valid until history is discarded. */
export interface TextView
  extends Pick<
    Text,
    "length" | "insert" | "remove" | "update" | "toString" | "slice" | "cursorAt" | "indexOf"
  > {
  /** The path of the text, as in events. */
  readonly path: Path;
}

/** A list of values in a document. Its cursors are valid until history is discarded. */
export interface ListView<T>
  extends Iterable<T>,
    Pick<List<T>, "length" | "insert" | "push" | "remove" | "get" | "toArray" | "cursorAt" | "indexOf"> {
  /** The path of the list, as in events. */
  readonly path: Path;
}

export interface RichTextView extends TextView, Pick<RichText, "format" | "formatBetween" | "runs"> {
  /** The text gets exactly the given attributes. By default, it inherits the surrounding marks according to their rules. */
  insert(index: number, text: string, attributes?: Attributes): void;
}

/** A movable list in a document. The ids of its items are valid until history is discarded. */
export interface MovableListView<T>
  extends ListView<T>,
    Pick<MovableList<T>, "move" | "set" | "itemAt" | "indexOfItem"> {}

export interface RecordView<V> {
  /** Visits all keys at the first read, and after a whole state has arrived. Otherwise, it visits only the changed keys. */
  readonly size: number;
  /**
   * The value under a key, for reading and writing. Writing to a missing key makes it present in a `record`, and throws a
   * RemovedValueError in a `removeWinsRecord`.
   */
  at(key: string): V;
  /** Makes a key present, even if it is empty; returns its value. */
  add(key: string): V;
  has(key: string): boolean;
  /** Removes a key and everything that this replica has seen under it. In a `record`, concurrent changes bring it back. */
  delete(key: string): void;
  /** Copies and sorts all keys. */
  keys(): string[];
}

/**
 * A list of nested values, for reading and writing. Writing to a value that has been removed from the list throws a
 * RemovedValueError. An iteration copies the whole order when it begins.
 */
export interface ListOfView<V> extends Iterable<V> {
  readonly length: number;
  /** The value at an index, for reading and writing; undefined if the index is out of range. */
  at(index: number): V | undefined;
  /** Creates a new value before `index` and returns it. */
  insert(index: number): V;
  push(): V;
  /** Moves a value, so that it then has the index `to`. Concurrent changes to the value survive, and its removal wins. */
  move(from: number, to: number): void;
  remove(index: number, count?: number): void;
}

/** The type of `root` for a schema: how a document is changed. */
export type ViewOf<S> =
  S extends MapSchema<infer F>
    ? { readonly [K in keyof F]: ViewOf<F[K]> }
    : S extends RecordSchema<infer V>
      ? RecordView<ViewOf<V>>
      : S extends ListOfSchema<infer V>
        ? ListOfView<ViewOf<V>>
        : S extends TextSchema
          ? TextView
          : S extends RichTextSchema
            ? RichTextView
            : S extends ListSchema<infer T>
              ? ListView<T>
              : S extends MovableListSchema<infer T>
                ? MovableListView<T>
                : S extends LeafSchema<string, infer View, unknown>
                  ? View
                  : never;

/** The type of `value()` for a schema: plain data. */
export type ValueOf<S> =
  S extends MapSchema<infer F>
    ? { readonly [K in keyof F]: ValueOf<F[K]> }
    : S extends RecordSchema<infer V>
      ? Readonly<Record<string, ValueOf<V>>>
      : S extends ListOfSchema<infer V>
        ? readonly ValueOf<V>[]
        : S extends TextSchema
          ? string
          : S extends RichTextSchema
            ? readonly FormattedText[]
            : S extends ListSchema<infer T> | MovableListSchema<infer T>
              ? readonly T[]
              : S extends LeafSchema<string, unknown, infer Value>
                ? Value
                : never;

/** The type of the value at a path of field names, record keys and indexes of a `listOf`. */
export type ValueAt<S, P> = P extends readonly [infer Name, ...infer Rest]
  ? S extends MapSchema<infer F>
    ? Name extends keyof F
      ? ValueAt<F[Name], Rest>
      : never
    : S extends RecordSchema<infer V> | ListOfSchema<infer V>
      ? ValueAt<V, Rest>
      : never
  : P extends readonly []
    ? ValueOf<S>
    : unknown;

/** The type of changes in events for a schema. */
export type ChangeOf<S, P extends readonly string[] = readonly []> =
  S extends MapSchema<infer F>
    ? { [K in keyof F & string]: ChangeOf<F[K], readonly [...P, K]> }[keyof F & string]
    : S extends RecordSchema<infer V>
      ?
          | { readonly path: P; readonly kind: "record"; readonly key: string }
          | ChangeOf<V, readonly [...P, string]>
      : S extends ListOfSchema<infer V>
        ?
            | {
                readonly path: readonly [...P, "order"];
                readonly kind: "list";
                readonly steps: readonly Step<readonly string[]>[];
              }
            | { readonly path: readonly [...P, "items"]; readonly kind: "record"; readonly key: string }
            | ChangeOf<V, readonly [...P, "items", string]>
        : S extends TextSchema
          ? { readonly path: P; readonly kind: "text"; readonly steps: readonly Step<string>[] }
          : S extends RichTextSchema
            ? {
                readonly path: P;
                readonly kind: "richText";
                readonly steps: readonly Step<string>[];
                /** The formatting of the changed ranges after all steps. Inserted text has no other formatting. */
                readonly formatted: readonly FormattedRange[];
              }
            : S extends ListSchema<infer T> | MovableListSchema<infer T>
              ? { readonly path: P; readonly kind: S["kind"]; readonly steps: readonly Step<readonly T[]>[] }
              : S extends LeafSchema<infer Kind, unknown, infer Value>
                ? { readonly path: P; readonly kind: Kind; readonly value: Value }
                : never;

export interface AnyChange {
  readonly path: Path;
  readonly kind: string;
}

/**
 * The parts of a schema. Without a codec, values are JSON and their type is not checked at runtime. With a codec, values from
 * other replicas are validated.
 *
 * All parts can be used in records. Removing a key removes everything that the replica has seen under it. Concurrent changes
 * survive, except in a `removeWinsRecord`, a `listOf` and a `boundedCounter`. If the key is added again, the part starts
 * empty: elements can be added to a `twoPhaseSet` again, and a `maxRegister` has no value.
 */
export interface SchemaParts {
  /** A map with fixed fields. */
  map<const F extends Fields>(fields: F): MapSchema<F>;
  /** Values by keys that can be added and removed. */
  record<const S extends Schema>(values: S): RecordSchema<S>;
  /** A record in which a removal wins over concurrent changes. Only `add` and `assign` create a key. */
  removeWinsRecord<const S extends Schema>(values: S): RecordSchema<S>;
  /** A list of nested values. */
  listOf<const S extends Schema>(values: S): ListOfSchema<S>;
  text(): TextSchema;
  /** Text with marks; `marks` is the option of `createRichText`. */
  richText(marks?: Readonly<Record<string, Expand>>): RichTextSchema;
  list<T>(codec?: Codec<T>): ListSchema<T>;
  /** A list whose items can be moved and replaced. */
  movableList<T>(codec?: Codec<T>): MovableListSchema<T>;
  /** A grow-only set. Removing a record key above the set removes the elements that the replica has seen. */
  gSet<T extends Key>(codec?: Codec<T>): LeafSchema<"gSet", GrowingSetView<T>, readonly T[]>;
  /** A set to which each element can be added once and removed once, until a record key above the set is removed. */
  twoPhaseSet<T extends Key>(codec?: Codec<T>): LeafSchema<"twoPhaseSet", TwoPhaseSetView<T>, readonly T[]>;
  orSet<T extends Key>(codec?: Codec<T>): LeafSchema<"orSet", SetView<T>, readonly T[]>;
  removeWinsSet<T extends Key>(codec?: Codec<T>): LeafSchema<"removeWinsSet", SetView<T>, readonly T[]>;
  enableWinsFlag(): LeafSchema<"enableWinsFlag", FlagView, boolean>;
  disableWinsFlag(): LeafSchema<"disableWinsFlag", FlagView, boolean>;
  counter(): LeafSchema<"counter", CounterView, number>;
  /**
   * A counter that never falls below zero. Removing a record key above the counter also removes concurrent changes. If a
   * replica undoes the removal, that replica then has all decrement rights.
   */
  boundedCounter(): LeafSchema<"boundedCounter", BoundedCounterView, number>;
  /** The highest number ever written; undefined before the first write. */
  maxRegister(): LeafSchema<"maxRegister", ExtremeView, number | undefined>;
  /** The lowest number ever written; undefined before the first write. */
  minRegister(): LeafSchema<"minRegister", ExtremeView, number | undefined>;
  lwwRegister<T>(codec?: Codec<T>): LeafSchema<"lwwRegister", RegisterView<T>, T | undefined>;
  mvRegister<T>(codec?: Codec<T>): LeafSchema<"mvRegister", SiblingsView<T>, readonly T[]>;
  /**
   * A tree with movable nodes. Removing a record key above the tree removes all moves that the replica has seen. Nodes that
   * were concurrently placed under a removed node are hidden until that node is created again.
   */
  movableTree(): LeafSchema<"movableTree", TreeView, TreeNode>;
}
