/** The parts of a schema as separate exports, so that bundlers can omit unused ones. */

import { describe } from "../arguments.ts";
import { InvalidArgumentError } from "../errors.ts";
import { disableWinsFlag as disableWins, enableWinsFlag as enableWins } from "../flags/flags.ts";
import { anyKey, type Codec, checkedCodec, json, type Key, text as textCodec } from "../kernel/codec.ts";
import { checkedRules } from "../rich/mark.ts";
import { orSet as addWins } from "../sets/or-set.ts";
import { removeWinsSet as removeWins } from "../sets/remove-wins-set.ts";
import { planBoundedCounter } from "./assign/plan-bounded-counter.ts";
import { includePlanner } from "./assign/plan-lattices.ts";
import { planTree } from "./assign/plan-tree.ts";
import { type SequenceKind, useKind } from "./contents/sequences.ts";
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
} from "./schema/schema.ts";
import { checkSchema } from "./schema/shape.ts";
import { includeCodecs, type Maker, makers } from "./schema/signature.ts";
import { storedCodec } from "./schema/stored-codecs.ts";
import { formattedText, movableValues, plainText, values } from "./sequence-kinds.ts";
import { includeItems } from "./views/whole-items.ts";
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

/** A record in which a removal wins over concurrent changes. Only `add` and `assign` create a key. */
export const removeWinsRecord: SchemaParts["removeWinsRecord"] = (schema) => ({
  ...record(schema),
  removeWins: true,
});

/** A list of nested values. */
export function listOf<const S extends Schema>(schema: S): ListOfSchema<S> {
  checkSchema(schema, "the values of a list");
  return {
    kind: "listOf",
    values: schema,
    inner: map({ order: list(textCodec), items: removeWinsRecord(schema) }),
  };
}

export const text: SchemaParts["text"] = () => sequence(text, plainText, { kind: "text" });

export const richText: SchemaParts["richText"] = (marks = {}) =>
  sequence(richText, formattedText, { kind: "richText", marks: checkedRules(marks) });

export const list: SchemaParts["list"] = <T>(codec: Codec<T> = json as Codec<T>) => {
  includeItems();
  return sequence(list, values, { kind: "list", codec: listCodec(codec) });
};

export const movableList: SchemaParts["movableList"] = <T>(codec: Codec<T> = json as Codec<T>) => {
  includeItems();
  return sequence(movableList, movableValues, { kind: "movableList", codec: listCodec(codec) });
};

export const gSet: SchemaParts["gSet"] = <T extends Key>(codec: Codec<T> = anyKey as Codec<T>) =>
  leafSchema(gSet, "gSet", growingSetLeaf(leafCodec(codec)), codec);

export const twoPhaseSet: SchemaParts["twoPhaseSet"] = <T extends Key>(
  codec: Codec<T> = anyKey as Codec<T>,
) => leafSchema(twoPhaseSet, "twoPhaseSet", twoPhaseSetLeaf(leafCodec(codec)), codec);

export const orSet: SchemaParts["orSet"] = <T extends Key>(codec: Codec<T> = anyKey as Codec<T>) =>
  leafSchema(orSet, "orSet", setLeaf(addWins(leafCodec(codec))), codec);

export const removeWinsSet: SchemaParts["removeWinsSet"] = <T extends Key>(
  codec: Codec<T> = anyKey as Codec<T>,
) => leafSchema(removeWinsSet, "removeWinsSet", strictSetLeaf(removeWins(leafCodec(codec))), codec);

export const enableWinsFlag: SchemaParts["enableWinsFlag"] = () =>
  leafSchema(enableWinsFlag, "enableWinsFlag", flagLeaf(enableWins));

export const disableWinsFlag: SchemaParts["disableWinsFlag"] = () =>
  leafSchema(disableWinsFlag, "disableWinsFlag", flagLeaf(disableWins));

export const counter: SchemaParts["counter"] = () => leafSchema(counter, "counter", counterLeaf);

export const boundedCounter: SchemaParts["boundedCounter"] = () => {
  includePlanner("boundedCounter", planBoundedCounter);
  return leafSchema(boundedCounter, "boundedCounter", boundedCounterLeaf);
};

export const maxRegister: SchemaParts["maxRegister"] = () =>
  leafSchema(maxRegister, "maxRegister", highestLeaf);

export const minRegister: SchemaParts["minRegister"] = () =>
  leafSchema(minRegister, "minRegister", lowestLeaf);

export const lwwRegister: SchemaParts["lwwRegister"] = <T>(codec: Codec<T> = json as Codec<T>) =>
  leafSchema(lwwRegister, "lwwRegister", registerLeaf(leafCodec(codec)), codec);

export const mvRegister: SchemaParts["mvRegister"] = <T>(codec: Codec<T> = json as Codec<T>) =>
  leafSchema(mvRegister, "mvRegister", siblingsLeaf(leafCodec(codec)), codec);

export const movableTree: SchemaParts["movableTree"] = () => {
  includePlanner("movableTree", planTree);
  return leafSchema(movableTree, "movableTree", treeLeaf);
};

function leafCodec<T>(codec: Codec<T>): Codec<T> {
  return storedCodec(listCodec(codec));
}

function listCodec<T>(codec: Codec<T>): Codec<T> {
  includeCodecs();
  return checkedCodec(codec);
}

function sequence<S extends SequenceSchema>(maker: Maker, kind: SequenceKind, schema: S): S {
  makers.set(kind.name, maker);
  useKind(kind);
  return schema;
}

function leafSchema<const Kind extends string, View, Value>(
  maker: Maker,
  kind: Kind,
  leaf: Leaf<View, Value>,
  codec?: Codec<unknown>,
): LeafSchema<Kind, View, Value> {
  includeLattices();
  makers.set(kind, maker);
  return { kind, leaf: codec === undefined ? leaf : { ...leaf, codec } };
}
