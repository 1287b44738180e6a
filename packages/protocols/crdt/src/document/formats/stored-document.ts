import { isBytes } from "../../bytes/is-bytes.ts";
import { Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import { CorruptBytesError } from "../../errors.ts";
import { type Compression, inflate } from "../../sequence/formats/body.ts";
import type { Contents } from "../contents/contents.ts";
import type { Epoch } from "../epoch.ts";
import type { Base } from "../history/history.ts";
import { adoptKinds } from "../schema/hidden-fields.ts";
import { readVersion } from "../version.ts";
import { LENGTHS_FORMAT, readLengths } from "./lengths.ts";
import { renamedSections } from "./local-keys.ts";
import { readSections, type Section } from "./update.ts";

export const DOCUMENT = 0xc9;
export const FORMAT = 3;
export const COMPRESSED = 1;
export const WITH_HISTORY = 2;

/** A stored document, whose lattices, texts and lists have not been decoded yet. */
export interface StoredDocument {
  /** The start of the stored history, if it was included. */
  readonly base: Base | undefined;
  readonly epoch: Epoch;
  readonly lattices: Uint8Array;
  /** The length of each lattice's content, if included. */
  readonly lengths?: readonly number[];
  readonly kinds?: Uint8Array | undefined;
  /** The texts and lists, sorted by key. */
  readonly keys: readonly string[];
  readonly parts: readonly Uint8Array[];
  readonly sections: readonly Section[];
}

/** Whether the bytes are a whole document. */
export function isStored(bytes: Uint8Array): boolean {
  return isBytes(bytes) && bytes[0] === DOCUMENT;
}

/** Throws CorruptBytesError or InvalidUpdateError. */
export function readStored(bytes: Uint8Array, compression: Compression | undefined): StoredDocument {
  const reader = Reader.sealed(bytes);
  if (reader.byte() !== DOCUMENT) throw new CorruptBytesError("they are not a document");
  const format = reader.byte();
  if (format === LENGTHS_FORMAT) {
    const inner = reader.block();
    if (inner[1] === LENGTHS_FORMAT) throw new CorruptBytesError("they have lengths twice");
    const stored = readStored(inner, compression);
    const lengths = readLengths(reader);
    reader.finish();
    const end = lengths.indexOf(0);
    return { ...stored, lengths, kinds: end < 0 ? undefined : Uint8Array.from(lengths.splice(end).slice(1)) };
  }
  if (format !== FORMAT) throw new CorruptBytesError(`format ${format} is not known to this version`);
  const flags = reader.byte();
  if (flags > (COMPRESSED | WITH_HISTORY)) throw new CorruptBytesError("they have unknown flags");
  const body = flags & COMPRESSED ? inflate(reader, compression) : reader;
  const base = flags & WITH_HISTORY ? readBase(body) : undefined;
  const epoch = { number: body.uint(), mark: body.uint(), base: readVersion(body) };
  const lattices = body.block();
  const keys: string[] = [];
  const parts: Uint8Array[] = [];
  for (let left = body.count(2); left > 0; left--) {
    const key = body.text();
    if (keys.length > 0 && keys[keys.length - 1]! >= key) throw new CorruptBytesError("keys are not sorted");
    keys.push(key);
    parts.push(body.block());
  }
  const sections = readSections(body, (number) => keys[number - 1], base ? "some" : "none");
  body.finish();
  return { base, epoch, lattices, keys, parts, sections };
}

/** Adds the hidden fields of a stored document to `contents`; returns the document with local keys. */
export function adoptStored(stored: StoredDocument, { lattices }: Contents): StoredDocument {
  const rename = adoptKinds(lattices, stored.kinds);
  if (rename === undefined) return stored;
  const { base } = stored;
  return {
    ...stored,
    ...lattices.renamed(stored.lattices, stored.lengths, true, rename),
    base: base?.lattices
      ? { ...base, lattices: lattices.renamed(base.lattices, undefined, true, rename).lattices }
      : base,
    keys: stored.keys.map(rename),
    sections: renamedSections(stored.sections, lattices, rename),
  };
}

function readBase(body: Reader): Base {
  const seen = readVersion(body);
  const lattices = new Uint8Array(body.block());
  return { seen, lattices: lattices.length > 0 ? lattices : undefined };
}

/** A stored document, without compression. */
export function inflated(bytes: Uint8Array, compression: Compression | undefined): Uint8Array {
  const reader = Reader.sealed(bytes);
  if (bytes[1] === LENGTHS_FORMAT) {
    const whole = new Writer(bytes.length);
    whole.raw(reader.raw(2));
    whole.block(inflated(reader.block(), compression));
    whole.raw(reader.raw(reader.left));
    return whole.sealed();
  }
  const [kind, format, flags] = [reader.byte(), reader.byte(), reader.byte()];
  if ((flags & COMPRESSED) === 0) return new Uint8Array(bytes);
  const writer = new Writer();
  for (const byte of [kind, format, flags - COMPRESSED]) writer.byte(byte);
  const body = inflate(reader, compression);
  writer.raw(body.raw(body.left));
  return writer.sealed();
}
