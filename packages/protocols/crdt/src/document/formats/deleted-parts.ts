/** The texts and lists of deleted items. They are validated when a document is loaded, and stay encoded until they are needed. */

import type { Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import { getOrCreate } from "../../collections.ts";
import type { Content } from "../../sequence/content.ts";
import { DOCUMENT, DOCUMENT_FORMAT, WITH_HISTORY } from "../../sequence/formats/document.ts";
import { EmptinessProof } from "../../sequence/formats/emptiness-proof.ts";
import { limitsOf, type SequenceLimits, type SequenceOptions } from "../../sequence/options.ts";
import { isReplicaId } from "../../sequence/replicas.ts";
import { type AnySequence, type Emptied, kindOf, SequencePart } from "../contents/sequences.ts";
import type { Entry } from "../entries/entry.ts";
import type { SequenceSchema } from "../schema/schema.ts";

/** Larger parts are decoded at once. */
const BYTES_MAX = 1 << 13;

/** What the parts with one schema have in common. */
interface PartType {
  readonly schema: SequenceSchema;
  readonly options: SequenceOptions;
  readonly tag: number;
  /** Other types always encode their history, because their hidden elements have content. */
  readonly isPlain: boolean;
}

/** Reads the parts of one document. Its methods return undefined for a part that must be decoded, which includes invalid ones. */
export class DeletedParts {
  readonly #options: SequenceOptions & SequenceLimits;
  readonly #types = new Map<SequenceSchema, { readonly type: PartType; readonly content: Content }>();

  constructor(options: SequenceOptions) {
    this.#options = limitsOf(options);
  }

  /** Takes the next part of a document. Advances the reader only if it returns the part. */
  read(entry: Entry, reader: Reader): SequencePart | undefined {
    const fork = reader.fork();
    fork.ids = reader.ids;
    const part = this.#part(entry, fork);
    if (part !== undefined) reader.take(fork.at - reader.at);
    return part;
  }

  #part(entry: Entry, reader: Reader): SequencePart | undefined {
    const schema = entry.shape.sequence!;
    try {
      const emptied = this.#read(schema, reader);
      return emptied && new SequencePart(entry, { emptied });
    } catch {
      // The decoder reports what is wrong.
      return undefined;
    }
  }

  #read(schema: SequenceSchema, reader: Reader): Emptied | undefined {
    const options = this.#options;
    // A proof refers to the bytes that it has read, so it is not kept.
    const proof = new EmptinessProof();
    const { type, content } = getOrCreate(this.#types, schema, () => {
      const content = kindOf(schema).content(schema);
      return { content, type: { schema, options, tag: content.tag, isPlain: content.plain } };
    });
    if (reader.byte() !== type.tag) return undefined;
    const flags = reader.byte();
    if (flags !== WITH_HISTORY && (flags !== 0 || !type.isPlain)) return undefined;
    const count = reader.count();
    // An engine needs room for its own replica too.
    if (count >= options.replicasMax) return undefined;
    const ids = new Array<string>(count);
    for (let at = 0; at < count; at++) {
      const id = reader.id();
      if (!isReplicaId(id) || (at > 0 && id <= ids[at - 1]!)) return undefined;
      ids[at] = id;
    }
    const body = reader.section();
    const start = body.fork();
    if (body.left > BYTES_MAX || !proof.checkOperations(body, count)) return undefined;
    const columnsSize = body.at - start.at;
    const isValid =
      flags === 0 ||
      proof.checkContent(body, ids, content, options.history === true, schema.kind === "richText");
    if (!isValid || body.left > 0 || proof.elements > options.elementsMax) return undefined;
    return new EncodedPart(type, ids, proof, start.raw(start.left), columnsSize);
  }
}

class EncodedPart implements Emptied {
  readonly ids: readonly string[];
  readonly nexts: readonly number[];
  readonly #type: PartType;
  /** The columns, and then the history if it was stored. Each character is a byte: a short Uint8Array takes far more memory. */
  readonly #body: string;
  readonly #columnsSize: number;
  readonly #elements: number;

  constructor(
    type: PartType,
    ids: readonly string[],
    proof: EmptinessProof,
    body: Uint8Array,
    columnsSize: number,
  ) {
    this.ids = ids;
    this.nexts = proof.nexts;
    this.#type = type;
    this.#body = Reflect.apply(String.fromCharCode, undefined, body);
    this.#columnsSize = columnsSize;
    this.#elements = proof.elements;
  }

  decode(): AnySequence {
    const { schema, options } = this.#type;
    return kindOf(schema).decoded(schema, this.encode(this.#body.length > this.#columnsSize), options);
  }

  encode(history: boolean): Uint8Array {
    const writer = new Writer();
    writer.byte(DOCUMENT);
    writer.byte(DOCUMENT_FORMAT);
    this.write(writer, history);
    if (history && this.#body.length === this.#columnsSize) {
      // No content is present, and all of it is erased.
      const stretches = new Writer();
      stretches.uint(0);
      stretches.uint(this.#elements);
      writer.block(stretches.bytes());
    }
    return writer.sealed();
  }

  write(writer: Writer, history = false): void {
    const body = this.#body;
    const withHistory = history || !this.#type.isPlain;
    const size = withHistory ? body.length : this.#columnsSize;
    writer.byte(this.#type.tag);
    writer.byte(withHistory ? WITH_HISTORY : 0);
    writer.uint(this.ids.length);
    for (const id of this.ids) writer.id(id);
    if (writer.numberOf !== undefined) writer.uint(size);
    for (let at = 0; at < size; at++) writer.byte(body.charCodeAt(at));
  }
}
