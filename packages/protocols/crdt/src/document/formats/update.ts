import { openSealed, type Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import { CorruptBytesError, InvalidUpdateError } from "../../errors.ts";
import type { OwnOperations } from "../../sequence/exchange/stage.ts";
import { type Version, writeVersion } from "../../sequence/version.ts";
import type { Epoch } from "../epoch.ts";
import type { Run } from "../history/history.ts";
import { Change } from "../lattices/change.ts";
import { readReplica, readVersion } from "../version.ts";

export const UPDATE = 0xc7;
export const FORMAT = 3;
/** The format of compact updates and documents. */
export const COMPACT_FORMAT = 8;

/** The kinds are written as a part with this key. No run refers to it. */
const KINDS = "[0]";

const WITH_BASE = 1;
const WITH_LATTICES = 2;

/** Written instead of a discarded delta. */
const nothing = new Uint8Array(0);
const noVersion: Version = new Map();

/** The writer of the last small update. Allocating a buffer takes longer than encoding a keystroke. */
let spare: Writer | undefined;

/** One replica's consecutive operations. */
export interface Section {
  readonly replica: string;
  readonly from: number;
  readonly runs: readonly Run[];
}

/** Operations in a text or list: an update, or one replica's operations from a short update. */
export type Operations = Uint8Array | OwnOperations;

/**
 * An update of a document: the operations of each replica, the updates of texts and lists, and the lattice deltas or, if these
 * were discarded, the whole lattice state. The update depends on the operations in `causes`.
 *
 * Layout: UPDATE, format, flags, epoch and its mark, dependencies, the epoch's base if flagged, the lattices if flagged, the
 * parts [key, update], the sections [replica, from, runs], checksum. A run in a text or list consists of the part's number plus
 * one, the run's size and its first sequence number in the part. A lattice change consists of 0, the size and, unless the whole
 * state is included, the delta.
 */
export interface Update<Part extends Operations = Operations> {
  readonly epoch: Epoch;
  readonly withBase: boolean;
  readonly causes: Version;
  readonly lattices: Uint8Array | undefined;
  /** The length of each lattice's content, if included. */
  readonly lengths?: readonly number[] | undefined;
  /** The encoded kinds of the parts, if included. */
  readonly kinds?: Uint8Array | undefined;
  readonly parts: ReadonlyMap<string, Part>;
  readonly sections: readonly Section[];
}

export function encodeUpdate(update: Update<Uint8Array>): Uint8Array {
  const { epoch, withBase, causes, lattices, parts, sections, kinds } = update;
  const writer = spare ?? new Writer(256);
  spare = undefined;
  writer.reset();
  writer.byte(UPDATE);
  writer.byte(FORMAT);
  writer.byte((withBase ? WITH_BASE : 0) | (lattices === undefined ? 0 : WITH_LATTICES));
  writer.uint(epoch.number);
  writer.uint(epoch.mark);
  writeVersion(writer, causes);
  if (withBase) writeVersion(writer, epoch.base);
  if (lattices !== undefined) writer.block(lattices);
  writer.uint(parts.size + (kinds ? 1 : 0));
  const numbers = new Map<string, number>();
  for (const [key, bytes] of parts) {
    numbers.set(key, numbers.size + 1);
    writer.text(key);
    writer.block(bytes);
  }
  if (kinds) {
    writer.text(KINDS);
    writer.block(kinds);
  }
  writeSections(writer, sections, (part) => numbers.get(part)!, lattices === undefined ? "all" : "none");
  if (writer.length < 4_096) spare = writer;
  return writer.sealed();
}

/** Throws CorruptBytesError or InvalidUpdateError. */
export function decodeUpdate(bytes: Uint8Array): Update<Uint8Array> {
  const reader = openSealed(bytes, UPDATE, FORMAT, "they are not an update of a document");
  const flags = reader.byte();
  if (flags > (WITH_BASE | WITH_LATTICES)) throw new CorruptBytesError("they have unknown flags");
  const number = reader.uint();
  const mark = reader.uint();
  const causes = readVersion(reader);
  const withBase = (flags & WITH_BASE) !== 0;
  const base = withBase ? readVersion(reader) : noVersion;
  const lattices = flags & WITH_LATTICES ? reader.block() : undefined;
  const parts = new Map<string, Uint8Array>();
  for (let left = reader.count(2); left > 0; left--) parts.set(reader.text(), reader.block());
  const kinds = parts.get(KINDS);
  parts.delete(KINDS);
  const keys = [...parts.keys()];
  const sections = readSections(reader, (part) => keys[part - 1], lattices === undefined ? "all" : "none");
  reader.finish();
  return { epoch: { number, mark, base }, withBase, causes, lattices, parts, sections, kinds };
}

/** The sections without edits to texts and lists that the schema lacks. These operations are still counted. */
export function withoutRuns(sections: readonly Section[], isUnknown: (key: string) => boolean): Section[] {
  const passed = (run: Run): Run =>
    run.part !== undefined && isUnknown(run.part) ? { ...run, part: undefined, seq: 0 } : run;
  return sections.map((section) => ({ ...section, runs: section.runs.map(passed) }));
}

/** Which lattice changes include their deltas. */
type Deltas = "all" | "some" | "none";

/** Writes the runs of replicas, for an update or for the history of a document. */
export function writeSections(
  writer: Writer,
  sections: readonly Section[],
  numberOf: (part: string) => number,
  deltas: Deltas,
): void {
  writer.uint(sections.length);
  for (const { replica, from, runs } of sections) {
    writer.text(replica);
    writer.uint(from);
    writer.uint(runs.length);
    for (const { part, size, seq, delta } of runs) {
      writer.uint(part === undefined ? 0 : numberOf(part));
      writer.uint(size);
      if (part !== undefined) writer.uint(seq);
      else if (deltas !== "none") writer.block(delta?.bytes ?? nothing);
    }
  }
}

export function readSections(
  reader: Reader,
  keyOf: (number: number) => string | undefined,
  deltas: Deltas,
): Section[] {
  const sections: Section[] = [];
  for (let left = reader.count(3); left > 0; left--) {
    const replica = readReplica(reader);
    let from = reader.uint();
    const section = { replica, from, runs: [] as Run[] };
    for (let more = reader.count(2); more > 0; more--) {
      const run = readRun(reader, from, keyOf, deltas);
      from += run.size;
      section.runs.push(run);
    }
    sections.push(section);
  }
  return sections;
}

function readRun(
  reader: Reader,
  from: number,
  keyOf: (number: number) => string | undefined,
  deltas: Deltas,
): Run {
  const number = reader.uint();
  const size = reader.uint();
  if (size === 0 || !Number.isSafeInteger(from + size))
    throw new InvalidUpdateError("a run has an invalid size");
  if (number === 0) {
    const block = deltas === "none" ? nothing : reader.block();
    const delta = block.length > 0 ? Change.from(new Uint8Array(block)) : undefined;
    if (delta === undefined && deltas === "all")
      throw new InvalidUpdateError("a change of lattices is empty");
    if (delta !== undefined && size !== 1)
      throw new InvalidUpdateError("a change of lattices is not a single operation");
    return { from, size, part: undefined, seq: 0, delta };
  }
  const part = keyOf(number);
  if (part === undefined) throw new InvalidUpdateError("it refers to a part outside its table");
  return { from, size, part, seq: reader.uint(), delta: undefined };
}
