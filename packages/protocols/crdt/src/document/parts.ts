/** The parts of a schema as separate exports, so that bundlers can omit unused ones. */
import { describe } from "../arguments.ts";
import { CorruptBytesError, InvalidArgumentError } from "../errors.ts";
import { disableWinsFlag as disableWins, enableWinsFlag as enableWins } from "../flags/flags.ts";
import { type Codec, checkedCodec, json, type Key, text as textCodec } from "../kernel/codec.ts";
import { checkedRules } from "../rich/mark.ts";
import { orSet as addWins } from "../sets/or-set.ts";
import { removeWinsSet as removeWins } from "../sets/remove-wins-set.ts";
import { boundedCounterLeaf } from "./leaves/bounded.ts";
import { counterLeaf } from "./leaves/counter.ts";
import { highestLeaf, lowestLeaf } from "./leaves/extreme.ts";
import { flagLeaf } from "./leaves/flag.ts";
import type { Leaf } from "./leaves/leaf.ts";
import { registerLeaf, siblingsLeaf } from "./leaves/registers.ts";
import { growingSetLeaf, setLeaf, strictSetLeaf, twoPhaseSetLeaf } from "./leaves/sets.ts";
import { treeLeaf } from "./leaves/tree.ts";
import type {
  Fields,
  LeafSchema,
  ListOfSchema,
  MapSchema,
  RecordSchema,
  Schema,
  SchemaParts,
  SequenceSchema,
} from "./schema.ts";
import { formattedText, movableValues, plainText, values } from "./sequence-kinds.ts";
import { type SequenceKind, useKind } from "./sequences.ts";
import { checkSchema } from "./shape.ts";
import { includeLattices } from "./with-lattices.ts";

/** A map with fixed fields. */
export function map<const F extends Fields>(fields: F): MapSchema<F> {
  if (fields === null || typeof fields !== "object")
    throw new InvalidArgumentError(
      `schema.map requires an object of fields, such as { title: schema.text() }, not ${describe(fields)}.`,
    );
  for (const [name, field] of Object.entries(fields)) {
    if (!name.isWellFormed()) throw new InvalidArgumentError("The name of a field must be well-formed text.");
    checkSchema(field, `field ${JSON.stringify(name)}`);
  }
  return { kind: "map", fields };
}

/** A record: values by keys that can be added and removed. */
export function record<const S extends Schema>(schema: S): RecordSchema<S> {
  checkSchema(schema, "the values of a record");
  includeLattices();
  return { kind: "record", values: schema };
}

/** A list of nested values. */
export function listOf<const S extends Schema>(schema: S): ListOfSchema<S> {
  checkSchema(schema, "the values of a list");
  return {
    kind: "listOf",
    values: schema,
    inner: map({ order: list(textCodec), items: record(schema) }),
  };
}

export const text: SchemaParts["text"] = () => sequence(plainText, { kind: "text" });

export const richText: SchemaParts["richText"] = (marks = {}) =>
  sequence(formattedText, { kind: "richText", marks: checkedRules(marks) });

export const list: SchemaParts["list"] = <T>(codec: Codec<T> = json as Codec<T>) =>
  sequence(values, { kind: "list", codec: checkedCodec(codec) });

export const movableList: SchemaParts["movableList"] = <T>(codec: Codec<T> = json as Codec<T>) =>
  sequence(movableValues, { kind: "movableList", codec: checkedCodec(codec) });

export const gSet: SchemaParts["gSet"] = <T extends Key>(codec: Codec<T> = anyKey as Codec<T>) =>
  leafSchema("gSet", growingSetLeaf(checkedCodec(codec)), codec);

export const twoPhaseSet: SchemaParts["twoPhaseSet"] = <T extends Key>(
  codec: Codec<T> = anyKey as Codec<T>,
) => leafSchema("twoPhaseSet", twoPhaseSetLeaf(checkedCodec(codec)), codec);

export const orSet: SchemaParts["orSet"] = <T extends Key>(codec: Codec<T> = anyKey as Codec<T>) =>
  leafSchema("orSet", setLeaf(addWins(checkedCodec(codec))), codec);

export const removeWinsSet: SchemaParts["removeWinsSet"] = <T extends Key>(
  codec: Codec<T> = anyKey as Codec<T>,
) => leafSchema("removeWinsSet", strictSetLeaf(removeWins(checkedCodec(codec))), codec);

export const enableWinsFlag: SchemaParts["enableWinsFlag"] = () =>
  leafSchema("enableWinsFlag", flagLeaf(enableWins));

export const disableWinsFlag: SchemaParts["disableWinsFlag"] = () =>
  leafSchema("disableWinsFlag", flagLeaf(disableWins));

export const counter: SchemaParts["counter"] = () => leafSchema("counter", counterLeaf);

export const boundedCounter: SchemaParts["boundedCounter"] = () =>
  leafSchema("boundedCounter", boundedCounterLeaf);

export const maxRegister: SchemaParts["maxRegister"] = () => leafSchema("maxRegister", highestLeaf);

export const minRegister: SchemaParts["minRegister"] = () => leafSchema("minRegister", lowestLeaf);

export const lwwRegister: SchemaParts["lwwRegister"] = <T>(codec: Codec<T> = json as Codec<T>) =>
  leafSchema("lwwRegister", registerLeaf(checkedCodec(codec)), codec);

export const mvRegister: SchemaParts["mvRegister"] = <T>(codec: Codec<T> = json as Codec<T>) =>
  leafSchema("mvRegister", siblingsLeaf(checkedCodec(codec)), codec);

export const movableTree: SchemaParts["movableTree"] = () => leafSchema("movableTree", treeLeaf);

function sequence<S extends SequenceSchema>(kind: SequenceKind, schema: S): S {
  useKind(kind);
  return schema;
}

function leafSchema<const Kind extends string, View, Value>(
  kind: Kind,
  leaf: Leaf<View, Value>,
  codec?: Codec<unknown>,
): LeafSchema<Kind, View, Value> {
  includeLattices();
  return { kind, leaf: codec === undefined ? leaf : { ...leaf, codec } };
}

/** JSON values that a set can contain: text, numbers and booleans. */
const anyKey: Codec<Key> = {
  write(writer, value) {
    if (!isKey(value))
      throw new InvalidArgumentError("Set elements must be text, finite numbers or booleans.");
    json.write(writer, value);
  },
  read(reader) {
    const value = json.read(reader);
    if (!isKey(value)) throw new CorruptBytesError("an element of a set is not text, a number or a boolean");
    return value;
  },
};

function isKey(value: unknown): value is Key {
  return typeof value === "string" || typeof value === "boolean" || Number.isFinite(value);
}
