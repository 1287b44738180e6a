/**
 * The operations of one text or list within the update of a document.
 *
 * Layout: for a list, its codec's number * 4 + CODEC. Then the length of the operations * 4 plus their form, the first sequence
 * number unless the form is SECTIONS, and the operations as `UpdateWriter` writes them. For example, the first insertion of "hi":
 *
 *     10 00    4 bytes * 4 + SINGLE, from sequence number 0
 *     20 00    2 code units * OP_SCALE + INSERT_RIGHT, at the root
 *     68 69    the text as UTF-8, without a length
 */
import type { Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import { CorruptBytesError } from "../../errors.ts";
import type { Codec } from "../../kernel/codec.ts";
import type { PartOperations } from "../../sequence/exchange/stage.ts";
import { OP_SCALE } from "../../sequence/formats/update.ts";
import { INSERT_RIGHT } from "../../sequence/log.ts";
import type { Version } from "../../sequence/version.ts";
import type { FirstInsertion } from "../../text/unopened-text.ts";
import type { SequencePart } from "../contents/sequences.ts";
import type { Entry } from "../entries/entry.ts";
import type { Run } from "../history/history.ts";
import { codecOf } from "../schema/signature.ts";
import { codecFor } from "../schema/stored-codecs.ts";
import type { Operations } from "./outline.ts";

/** One operation of the run's writer, which has the size of the run. */
const SINGLE = 0;
const ONE_WRITER = 1;
const SECTIONS = 2;
const CODEC = 3;
const FORMS = 4;
/** The reference of an insertion into an empty text. */
const AT_ROOT = 0;

const first = new Writer(256);

/**
 * Writes the operations from the run on, or those of several writers from `shared` on, and what they do not tell of the run.
 * Returns the first sequence numbers if the later runs must have theirs too.
 */
export function writeOperations(
  writer: Writer,
  part: SequencePart,
  replica: string,
  { seq, size }: Run,
  shared: Version | undefined,
): Version | undefined {
  if ("codec" in part.schema) writer.uint(FORMS * codecOf(part.entry.shape.signature) + CODEC);
  const numberOf = writer.numberOf!;
  const own = shared
    ? undefined
    : part.first && seq === 0
      ? insertionOf(part.first)
      : part.engine.operationsOf(replica, seq, numberOf);
  if (own === undefined) {
    const firsts = shared ?? new Map([[replica, seq]]);
    const sections = part.engine.sectionsFrom(firsts, numberOf);
    writer.uint(FORMS * sections.length + SECTIONS);
    writer.append(sections);
    writer.uint(size);
    writer.uint(seq);
    return firsts;
  }
  const isSingle = sizeOfFirst(own.reader()) === size;
  writer.uint(FORMS * own.length + (isSingle ? SINGLE : ONE_WRITER));
  writer.uint(seq);
  writer.append(own);
  if (!isSingle) writer.uint(size);
  return undefined;
}

/** The same bytes as an engine writes. A board has thousands of texts that get no other edit, and need no engine. */
function insertionOf({ text }: FirstInsertion): Writer {
  first.reset();
  first.uint(text.length * OP_SCALE + INSERT_RIGHT);
  first.byte(AT_ROOT);
  first.letters(text);
  return first;
}

function sizeOfFirst(operations: Reader): number {
  return Math.floor(operations.uint() / OP_SCALE);
}

export interface ReadOperations extends Operations {
  readonly operations: PartOperations;
  /** The size of the run, if the operations tell it. */
  readonly size: number | undefined;
}

export function readOperations(reader: Reader, writer: string, entry: Entry | undefined): ReadOperations {
  let head = reader.uint();
  let codec: Codec<unknown> | undefined;
  if (head % FORMS === CODEC) {
    codec = entry && codecFor(entry.shape, Math.floor(head / FORMS));
    head = reader.uint();
  }
  const form = head % FORMS;
  if (form === CODEC) throw new CorruptBytesError("a list has two codecs");
  const seq = form === SECTIONS ? undefined : reader.uint();
  const bytes = reader.take((head - form) / FORMS);
  const size = form === SINGLE ? sizeOfFirst(bytes.fork()) : undefined;
  return { entry, operations: { ids: reader.ids!, writer, seq, bytes }, size, codec };
}

/** The operations as the first insertion of this writer and size; undefined if they are anything else. */
export function asFirstInsertion(
  operations: PartOperations,
  writer: string,
  size: number,
): FirstInsertion | undefined {
  if (operations.seq !== 0 || operations.writer !== writer) return undefined;
  const reader = operations.bytes.fork();
  if (reader.uint() !== size * OP_SCALE + INSERT_RIGHT || reader.byte() !== AT_ROOT) return undefined;
  const text = reader.textOf(reader.left);
  return text.length === size ? { text, writer } : undefined;
}
