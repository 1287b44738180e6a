import { Reader } from "../bytes/reader.ts";
import { Writer } from "../bytes/writer.ts";
import { areEqual } from "../collections.ts";
import { InvalidUpdateError } from "../errors.ts";
import { type Compression, type EncodeOptions, sealBody } from "../sequence/body.ts";
import type { SequenceOptions } from "../sequence/options.ts";
import { writeVersion } from "../sequence/version.ts";
import type { Contents } from "./contents.ts";
import type { Epoch } from "./epoch.ts";
import type { Replica } from "./exchange.ts";
import { type Base, countOf, History, type Run } from "./history.ts";
import { KeyLookup } from "./key-lookup.ts";
import { Reading } from "./reading.ts";
import { decodedPart, type SequencePart, sequenceOptionsOf } from "./sequences.ts";
import { COMPRESSED, DOCUMENT, FORMAT, readStored, WITH_HISTORY } from "./stored-document.ts";
import { type Section, withoutRuns, writeSections } from "./update-format.ts";
import { BASE } from "./version.ts";

/**
 * Encodes a whole document. Equal states have equal bytes.
 *
 * Layout: DOCUMENT, format, flags, then the (optionally compressed) body: epoch, lattices, texts and lists [key, document], and
 * the operations since history was last discarded; finally a checksum. With history, the body starts with the version at which
 * the history begins, and the lattices at that version. Lattice changes then include their deltas, unless these were discarded.
 */
export function encodeDocument(
  replica: Replica,
  { history = false, compression }: EncodeOptions,
): Uint8Array {
  const withHistory = history && replica.history.base !== undefined;
  const flags = (compression === undefined ? 0 : COMPRESSED) | (withHistory ? WITH_HISTORY : 0);
  return sealBody([DOCUMENT, FORMAT, flags], bodyOf(replica, withHistory), compression);
}

function bodyOf({ contents, history, epoch }: Replica, withHistory: boolean): Uint8Array {
  const writer = new Writer(1024);
  if (withHistory) {
    writeVersion(writer, history.base!.seen);
    writer.block(history.base!.lattices ?? new Uint8Array(0));
  }
  writer.uint(epoch.number);
  writer.uint(epoch.mark);
  writeVersion(writer, epoch.base);
  const lattices = new Writer();
  contents.lattices.write(lattices);
  writer.block(lattices.bytes());
  const parts = [...contents.sequences]
    .filter(([, part]) => hasHistory(part))
    .sort(([a], [b]) => (a < b ? -1 : 1));
  writer.uint(parts.length);
  for (const [key, part] of parts) {
    writer.text(key);
    writer.block(part.encode({ history: withHistory }));
  }
  const numbers = new Map(parts.map(([key], at) => [key, at + 1]));
  const sections = [...history.replicas()].sort().flatMap((replica) => {
    const from = epoch.base.get(replica) ?? 0;
    const all = history.since(replica, from);
    const runs = withHistory ? all : withoutDeltas(all);
    return runs.length === 0 ? [] : [{ replica, from, runs }];
  });
  writeSections(writer, sections, (part) => numbers.get(part)!, withHistory ? "some" : "none");
  return writer.bytes();
}

/** Whether a text or list has any operations that were not discarded. */
export function hasHistory(part: SequencePart): boolean {
  return part.length > 0 || part.writers > (part.next(BASE) > 0 ? 1 : 0);
}

export interface DecodeOptions extends SequenceOptions {
  readonly compression?: Compression;
  readonly historyBytesMax: number;
}

/** Decodes a document into `contents`. Throws CorruptBytesError, InvalidUpdateError or LimitExceededError. */
export function decodeInto(
  contents: Contents,
  bytes: Uint8Array,
  options: DecodeOptions,
): { readonly history: History; readonly epoch: Epoch } {
  const stored = readStored(bytes, options.compression);
  const { base: storedBase, epoch, lattices, keys, parts, sections: all } = stored;
  if (storedBase?.lattices !== undefined) contents.lattices.read(new Reader(storedBase.lattices));
  contents.lattices.load(new Reader(lattices), stored.lengths);
  contents.admitParts(keys.length, 0);
  const partOptions = sequenceOptionsOf(options);
  const places = new KeyLookup(contents.top, true);
  const unknown = new Set<string>();
  let nonEmpty = 0;
  for (const [at, key] of keys.entries()) {
    if (contents.lattices.skipsUnknown && !contents.has(key)) {
      unknown.add(key);
      continue;
    }
    const part = decodedPart(places.at(key), parts[at]!, partOptions);
    if (part.length > 0) contents.admitNonEmpty(++nonEmpty);
    contents.adopt(part, key);
  }
  const sections = unknown.size === 0 ? all : withoutRuns(all, (key) => unknown.has(key));
  const base = options.history ? (storedBase ?? baseHere(contents, sections, epoch)) : undefined;
  const history = new History(options.historyBytesMax, epoch.base, base);
  for (const { replica, from, runs } of sections) {
    if (from !== history.next(replica)) throw new InvalidUpdateError("its operations are not consecutive");
    for (const { delta } of runs) delta?.readIn(contents.lattices);
    history.add(replica, runs);
  }
  checkNexts(contents, history, epoch);
  // If unknown parts were skipped, the history does not result in the stored lattices, so there is nothing to check.
  if (storedBase !== undefined && !contents.lattices.skipsUnknown)
    checkHistory(contents, storedBase, sections);
  return { history, epoch };
}

/** Checks that a stored history leads from its initial state to the stored lattices. */
function checkHistory({ root, lattices }: Contents, base: Base, sections: readonly Section[]): void {
  const { lattices: again } = new Reading(root, base.lattices);
  for (const { replica, runs } of sections)
    for (const { part, from, delta } of runs) {
      if (part !== undefined || from < (base.seen.get(replica) ?? 0)) continue;
      if (delta === undefined) return;
      again.apply(delta.readIn(again));
    }
  if (!areEqual(lattices.encoded(), again.encoded()))
    throw new InvalidUpdateError("its history does not match its content");
}

/** If no history was stored, the history begins with the current state. */
function baseHere({ lattices }: Contents, sections: readonly Section[], epoch: Epoch): Base {
  const nexts = sections.map(({ replica, from, runs }) => [replica, from + countOf(runs)] as const);
  return { seen: new Map([...epoch.base, ...nexts]), lattices: lattices.encoded() };
}

/** The operations listed in the history must match the operations in the texts and lists. */
function checkNexts({ sequences }: Contents, history: History, epoch: Epoch): void {
  let listed = 0;
  for (const replica of history.replicas()) {
    /** The next expected sequence number in each part whose operations by this replica have only partly been listed. */
    const begun = new Map<string, number>();
    for (const { part, seq, size } of history.since(replica, epoch.base.get(replica) ?? 0)) {
      if (part === undefined) continue;
      const next = begun.size > 0 ? (begun.get(part) ?? 0) : 0;
      if (next !== seq) throw new InvalidUpdateError("its operations are not consecutive");
      if (next > 0) begun.delete(part);
      if (sequences.get(part)!.next(replica) === seq + size) listed++;
      else begun.set(part, seq + size);
    }
    for (const key of begun.keys()) throw new InvalidUpdateError(`its history does not match ${key}`);
  }
  for (const part of sequences.values()) listed -= part.writers - (part.next(BASE) > 0 ? 1 : 0);
  if (listed !== 0) throw new InvalidUpdateError("its history lacks writers of its texts and lists");
}

function withoutDeltas(runs: readonly Run[]): Run[] {
  const kept: Run[] = [];
  for (const run of runs) {
    const last = kept[kept.length - 1];
    if (run.part === undefined && last?.part === undefined && last !== undefined)
      kept[kept.length - 1] = { ...last, size: last.size + run.size };
    else kept.push({ ...run, delta: undefined });
  }
  return kept;
}
