/** A document adds the fields that it receives, and that its schema lacks, to its own shape. Readers do not see them. */
import { CorruptBytesError, InvalidUpdateError } from "../../errors.ts";
import { type Entry, markShape } from "../entries/entry.ts";
import type { AnyLattices } from "../lattices/lattices.ts";
import { addKinds, bareKinds, DEPTH_MAX, type Kinds } from "./kinds.ts";
import type { Schema } from "./schema.ts";
import { type Shape, shapeOf } from "./shape.ts";
import { isMap, isSameKind, partWith, typeOf } from "./signature.ts";
import { RECORD } from "./signature-bits.ts";

/** Maximum number of hidden fields in one map. */
const HIDDEN_MAX = 1_024;
/** If a field of another kind has the name already, this and the signature are appended to the name. */
const OTHER = "\0kind ";

/** The name under which a map stores, or would store, a writer's field. */
export function localName(shape: Shape, written: string, signature: number): string {
  const name = written.includes(OTHER) ? written.split(OTHER)[0]! : written;
  const own = shape.slotOf(name);
  if (own === undefined || isSameKind(shape.fields[own]!.signature, signature)) return name;
  const isSame = (other: string, at: number): boolean =>
    other.startsWith(name + OTHER) && isSameKind(shape.fields[at]!.signature, signature);
  return shape.storedNames.find(isSame) ?? name + OTHER + signature;
}

/** Whether a writer's field has a suffix. Only then can two of its fields have the same local name. */
export function hasSuffixes({ fields }: Kinds): boolean {
  return [...fields].some(([name, inner]) => name.includes(OTHER) || hasSuffixes(inner));
}

export function checkRoot({ top }: AnyLattices, signature: number): void {
  if (!isSameKind(top.shape.signature, signature))
    throw new InvalidUpdateError("the root of this document's schema has another kind than the writer's");
}

/** Adds all missing fields. Throws InvalidUpdateError if this program lacks the type of one. */
export function addHidden(lattices: AnyLattices, kinds: Kinds): void {
  checkRoot(lattices, kinds.signature);
  lattices.top.reshape(widened(lattices.top.shape, kinds, 0));
}

/** The entry of a writer's field in a map. Adds it as a hidden field if the schema lacks it. */
export function fieldFor(lattices: AnyLattices, map: Entry, written: string, signature: number): Entry {
  if (map.shape.isPart || map.shape.values) throw new CorruptBytesError("a path has a field outside a map");
  const own = map.shape.slotOf(written);
  if (own !== undefined && map.shape.fields[own]!.signature === signature) return map.field(own);
  followShape(map);
  const name = localName(map.shape, written, signature);
  if (map.shape.slotOf(name) === undefined) {
    const kinds = bareKinds(lattices.top.shape.signature);
    addKinds(kinds, map).fields.set(name, bareKinds(signature));
    addHidden(lattices, kinds);
    followShape(map);
  }
  return map.field(map.shape.slotOf(name)!);
}

/** Gives the current shapes to an entry whose record keys may not be stored yet. */
function followShape(entry: Entry): void {
  if (entry.above === undefined) return;
  followShape(entry.above);
  if (entry.isKey) entry.reshape(entry.above.shape.values!);
}

/** Shapes are shared between documents, so this returns a new one if anything is added. */
function widened(narrow: Shape, kinds: Kinds, depth: number): Shape {
  if (narrow.values !== undefined) {
    const values = widened(narrow.values, kinds, depth + 1);
    return values === narrow.values ? narrow : shapeOf({ ...narrow.schema, values: values.schema } as Schema);
  }
  let shape = narrow;
  for (const [written, inner] of kinds.fields) {
    const name = localName(shape, written, inner.signature);
    const known = shape.fieldAt(name);
    if (!known && shape.fields.length - shape.names.length >= HIDDEN_MAX)
      throw new InvalidUpdateError(`a map would have more than ${HIDDEN_MAX} fields that its schema lacks`);
    const schema = known?.schema ?? schemaWith(inner.signature, depth);
    if (schema === undefined)
      throw lacksType(inner.signature >= RECORD ? undefined : typeOf(inner.signature));
    const field = widened(shapeOf(schema), inner, depth + 1);
    if (field !== known) shape = shape.withField(name, field.schema);
  }
  return shape;
}

/** The error for bytes with a part that this program cannot keep. */
export function lacksType(type: string | undefined): InvalidUpdateError {
  return new InvalidUpdateError(
    `it has a part of ${type ? `the type ${type}` : "a type"} that this program does not include. Add the field to the schema, ` +
      "or take the schema from `schema` of @coterie/crdt, which includes all types",
  );
}

function schemaWith(signature: number, depth: number): Schema | undefined {
  if (depth > DEPTH_MAX) return undefined;
  if (signature >= RECORD) {
    const values = markShape.provided && schemaWith(signature - RECORD, depth + 1);
    return values && { kind: "record", values };
  }
  if (isMap(signature)) return { kind: "map", fields: {} };
  const part = partWith(signature);
  return part && Object.assign(part, { signature });
}
