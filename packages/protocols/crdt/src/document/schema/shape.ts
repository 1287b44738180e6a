import { getOrCreate } from "../../collections.ts";
import { InvalidArgumentError } from "../../errors.ts";
import type { DotStore } from "../../kernel/dot-store.ts";
import type { Leaf } from "../leaves/leaf.ts";
import type {
  Fields,
  LeafSchema,
  ListOfSchema,
  MapSchema,
  RecordSchema,
  Schema,
  SequenceSchema,
} from "./schema.ts";
import { signatureOf } from "./signature.ts";
import { RECORD } from "./signature-bits.ts";

const sequenceKinds: ReadonlySet<string> = new Set(["text", "richText", "list", "movableList"]);

/** What a document adds to its copy of a schema, for hidden fields. */
interface Additions {
  /** Fields that are added to those of a map, or replace them. */
  readonly stored?: ReadonlyMap<string, Schema>;
  readonly signature?: number;
}

/** A schema prepared for fast access, shared by all documents with that schema. */
export class Shape {
  readonly schema: Schema;
  /** Whether this is the schema of a list of nested values. */
  readonly isList: boolean;
  /** The names and shapes of a map's fields. A list of nested values is stored as a map with the fields `order` and `items`. */
  readonly names: readonly string[];
  /** These two also have the hidden fields, after the others. */
  readonly storedNames: readonly string[];
  readonly fields: readonly Shape[];
  readonly signature: number;
  /** The numbers of the fields, sorted by key. */
  readonly inOrder: readonly number[];
  /** The shape of a record's values. */
  readonly values: Shape | undefined;
  /** Defined only for lattices. */
  readonly leaf: Leaf<unknown, unknown> | undefined;
  readonly dots: DotStore<unknown> | undefined;
  /** Defined only for texts and lists. */
  readonly sequence: SequenceSchema | undefined;
  /** Whether this is a text, list or lattice. */
  readonly isPart: boolean;
  readonly holdsSequences: boolean;
  /** The end of each field's key, such as `"done"]`. */
  readonly ends: readonly string[];
  readonly #numbers: ReadonlyMap<string, number>;

  constructor(schema: Schema) {
    this.schema = schema;
    const { kind } = schema;
    this.isList = kind === "listOf";
    const inner = this.isList ? (schema as ListOfSchema<Schema>).inner : schema;
    const fields = inner.kind === "map" ? (inner as MapSchema<Fields>).fields : {};
    this.names = Object.keys(fields);
    const { stored = [], signature } = schema as Additions;
    const all = new Map([...Object.entries(fields), ...stored]);
    this.storedNames = [...all.keys()];
    this.fields = [...all.values()].map(shapeOf);
    this.values = kind === "record" ? shapeOf((schema as RecordSchema<Schema>).values) : undefined;
    this.sequence = sequenceKinds.has(kind) ? (schema as SequenceSchema) : undefined;
    this.leaf = "leaf" in schema ? (schema as LeafSchema<string, unknown, unknown>).leaf : undefined;
    this.dots = this.leaf?.dots;
    this.isPart = this.leaf !== undefined || this.sequence !== undefined;
    const { codec } = (this.leaf ?? schema) as Leaf<unknown, unknown>;
    this.signature = this.values
      ? RECORD + this.values.signature
      : (signature ?? signatureOf(inner.kind, codec));
    this.holdsSequences =
      this.sequence !== undefined ||
      this.values?.holdsSequences === true ||
      this.fields.some(({ holdsSequences }) => holdsSequences);
    this.ends = this.storedNames.map((name) => `${JSON.stringify(name)}]`);
    this.inOrder = [...this.ends.keys()].sort((a, b) => (this.ends[a]! < this.ends[b]! ? -1 : 1));
    this.#numbers = new Map(this.storedNames.map((name, at) => [name, at]));
  }

  numberOf(name: string): number | undefined {
    const number = this.#numbers.get(name);
    return number !== undefined && number < this.names.length ? number : undefined;
  }

  /** The number of a field, even of a hidden one. */
  slotOf(name: string): number | undefined {
    return this.#numbers.get(name);
  }

  fieldAt(name: string): Shape | undefined {
    return this.fields[this.#numbers.get(name) ?? -1];
  }

  /** This map with another schema for a field. A new field is hidden. */
  withField(name: string, field: Schema): Shape {
    const stored = new Map((this.schema as Additions).stored).set(name, field);
    return shapeOf({ ...this.schema, stored } as Schema & Additions);
  }
}

const shapes = new WeakMap<Schema, Shape>();

export function shapeOf(schema: Schema): Shape {
  return getOrCreate(shapes, schema, () => new Shape(schema));
}

/** Throws unless the value is the schema of a document. */
export function checkDocumentSchema(schema: Schema): void {
  if (!isSchema(schema) && schema !== null && typeof schema === "object")
    throw new InvalidArgumentError(
      "These are fields, not the schema of a document: wrap them in schema.map({ ... }).",
    );
  checkSchema(schema, "the document");
}

function isSchema(schema: Schema): boolean {
  return typeof schema === "object" && schema !== null && typeof schema.kind === "string";
}

/** Throws unless the value is a schema; `what` describes its purpose. */
export function checkSchema(schema: Schema, what: string): void {
  if (isSchema(schema)) return;
  throw new InvalidArgumentError(
    `The schema for ${what} is missing: use a function of schema, such as schema.text().`,
  );
}
