import { getOrCreate } from "../collections.ts";
import { InvalidArgumentError } from "../errors.ts";
import type { DotStore } from "../kernel/causal.ts";
import type { Leaf } from "./leaves/leaf.ts";
import type {
  Fields,
  LeafSchema,
  ListOfSchema,
  MapSchema,
  RecordSchema,
  Schema,
  SequenceSchema,
} from "./schema.ts";

const utf8 = new TextEncoder();
const sequenceKinds: ReadonlySet<string> = new Set(["text", "richText", "list", "movableList"]);

/** A schema prepared for fast access, shared by all documents with that schema. */
export class Shape {
  readonly schema: Schema;
  /** Whether this is the schema of a list of nested values. */
  readonly isList: boolean;
  /** The names and shapes of a map's fields. A list of nested values is stored as a map with the fields `order` and `items`. */
  readonly names: readonly string[];
  readonly fields: readonly Shape[];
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
  readonly endBytes: readonly Uint8Array[];
  /** For each field, its position in `inOrder`. */
  readonly ranks: readonly number[];
  readonly #numbers: ReadonlyMap<string, number>;

  constructor(schema: Schema) {
    this.schema = schema;
    const { kind } = schema;
    this.isList = kind === "listOf";
    const inner = this.isList ? (schema as ListOfSchema<Schema>).inner : schema;
    const fields = inner.kind === "map" ? (inner as MapSchema<Fields>).fields : {};
    this.names = Object.keys(fields);
    this.fields = Object.values(fields).map(shapeOf);
    this.values = kind === "record" ? shapeOf((schema as RecordSchema<Schema>).values) : undefined;
    this.sequence = sequenceKinds.has(kind) ? (schema as SequenceSchema) : undefined;
    this.leaf = "leaf" in schema ? (schema as LeafSchema<string, unknown, unknown>).leaf : undefined;
    this.dots = this.leaf?.dots;
    this.isPart = this.leaf !== undefined || this.sequence !== undefined;
    this.holdsSequences =
      this.sequence !== undefined ||
      this.values?.holdsSequences === true ||
      this.fields.some(({ holdsSequences }) => holdsSequences);
    this.ends = this.names.map((name) => `${JSON.stringify(name)}]`);
    this.endBytes = this.ends.map((end) => utf8.encode(end));
    this.inOrder = [...this.ends.keys()].sort((a, b) => (this.ends[a]! < this.ends[b]! ? -1 : 1));
    this.ranks = this.names.map((_, at) => this.inOrder.indexOf(at));
    this.#numbers = new Map(this.names.map((name, at) => [name, at]));
  }

  numberOf(name: string): number | undefined {
    return this.#numbers.get(name);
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
