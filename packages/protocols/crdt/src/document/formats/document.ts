/**
 * The file of a whole document. Equal states have equal bytes.
 *
 * Layout: DOCUMENT, FORMAT, flags, the body, which may be compressed, and a checksum. The body has the epoch, the context of the
 * lattices, the kinds, the history if flagged, the tree of all parts, and the operations since history was last discarded. The
 * history is the version at which it begins, the lattices at that version, and their changes.
 */
import { Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import { CorruptBytesError, InvalidUpdateError } from "../../errors.ts";
import { COMPACT_FORMAT, readKeyedDocument } from "../../legacy/keyed.ts";
import { type Compression, inflate, sealBody } from "../../sequence/formats/body.ts";
import { writeVersion } from "../../sequence/version.ts";
import type { Contents } from "../contents/contents.ts";
import { type SequencePart, sequenceOptionsOf } from "../contents/sequences.ts";
import type { Epoch } from "../epoch.ts";
import type { Replica } from "../exchange/exchange.ts";
import { Feature } from "../feature.ts";
import { type Base, History, type Run } from "../history/history.ts";
import { PackedRuns } from "../history/packed-runs.ts";
import { encodedLattices } from "../lattices/lattice-plugin.ts";
import type { DocumentEncodeOptions } from "../options.ts";
import { addHidden, hasSuffixes } from "../schema/hidden-fields.ts";
import { decodeKinds, encodeKinds } from "../schema/kinds.ts";
import { BASE, readVersion } from "../version.ts";
import { DOCUMENT, FORMAT } from "./head.ts";
import type { Section } from "./outline.ts";
import type { Packer } from "./packer.ts";
import type { Packing } from "./packing.ts";
import { kindsInUse, PartsCollector, PartsReader, writeParts } from "./parts.ts";
import type { checkHistory, readPastChanges, writePastChanges } from "./past-changes.ts";
import { readSections, writeSections } from "./runs.ts";
import type { DecodeOptions, Stored } from "./stored.ts";

export const COMPRESSED = 1;
export const WITH_HISTORY = 2;

/** The code for files that only programs with lattices have. */
export const latticeFiles: Feature<{
  readonly writePastChanges: typeof writePastChanges;
  readonly readPastChanges: typeof readPastChanges;
  readonly checkHistory: typeof checkHistory;
  packer(contents: Contents, reader: PartsReader): Packer;
}> = new Feature();

/** Packed keys stay packed. */
export function encodeDocument(
  { contents, history, epoch }: Replica,
  options: DocumentEncodeOptions,
): Uint8Array {
  const { compression } = options;
  const base = options.history ? history.base : undefined;
  const sections = [...history.replicas()].sort().flatMap((replica) => {
    const from = epoch.base.get(replica) ?? 0;
    const runs = history.since(replica, from);
    return runs.length === 0 ? [] : [{ replica, from, runs }];
  });
  const writer = new Writer(1024);
  writer.uint(epoch.number);
  writer.uint(epoch.mark);
  writeVersion(writer, epoch.base);
  writer.block(contents.lattices.encodedContext());
  const kinds = encodeKinds(kindsInUse(contents));
  writer.block(kinds);
  if (base) {
    const past = new Writer();
    writeVersion(past, base.seen);
    past.block(base.lattices ?? new Uint8Array(0));
    latticeFiles.provided?.writePastChanges(past, contents, sections);
    writer.uint(past.length);
    writer.append(past);
  }
  const numbers = writeParts(writer, contents, decodeKinds(kinds), base !== undefined);
  writeSections(writer, sections, numbers, base === undefined);
  const flags = (compression === undefined ? 0 : COMPRESSED) | (base ? WITH_HISTORY : 0);
  return sealBody([DOCUMENT, FORMAT, flags], writer.bytes(), compression);
}

export interface Decoded {
  readonly history: History;
  readonly epoch: Epoch;
}

/** Decodes a document into empty `contents`. Throws CorruptBytesError, InvalidUpdateError or LimitExceededError. */
export function decodeInto(contents: Contents, bytes: Uint8Array, options: DecodeOptions): Decoded {
  // A history begins with the state of all lattices, so it would unpack them at once.
  const stored = readDocument(contents, bytes, options, !options.history);
  const { epoch, parts, state, packed } = stored;
  const numbered = checkedHistory(stored, options.historyBytesMax);
  if (packed?.packing.count) {
    // Nothing may keep the file: it has the content of keys that are deleted later.
    const read = runsLater.bind(undefined, packed.packing, new Uint8Array(packed.runs), epoch);
    numbered.runs = new PackedRuns(numbered.runs.keys(), read);
    return { history: numbered, epoch };
  }
  if (!packed) {
    contents.admitParts(parts.length, 0);
    contents.admitNonEmpty(parts.filter(({ length }) => length > 0).length);
    if (state) contents.lattices.merge(state);
    for (const part of parts) contents.adopt(part.at(part.entry.attached()), part.key);
  }
  if (contents.sequences.size !== parts.length) throw new InvalidUpdateError("it has a text or list twice");
  for (const runs of numbered.runs.values()) useKeys(runs, parts);
  if (!options.history) return { history: numbered, epoch };
  // If no history was stored, it begins with the current state.
  numbered.base = stored.base ?? { seen: numbered.version(), lattices: encodedLattices(contents.lattices) };
  if (stored.base) latticeFiles.provided?.checkHistory(contents, stored.base, stored.sections);
  return { history: numbered, epoch };
}

/** Replaces the indexes of parts by their keys. */
export function useKeys(runs: readonly Run[], parts: readonly SequencePart[]): void {
  for (const run of runs) if (run.part !== undefined) (run as { part: string }).part = parts[+run.part]!.key;
}

/** Changes nothing in `contents` but its hidden fields, unless it `mayPack`. */
export function readDocument(
  contents: Contents,
  bytes: Uint8Array,
  options: DecodeOptions,
  mayPack = false,
): Stored {
  const opened = openDocument(bytes, options.compression);
  if (opened === undefined) return readKeyedDocument(contents, bytes, options);
  const { body, epoch, flags } = opened;
  const context = contents.lattices.readContext(bytes[1] === FORMAT ? body.block() : body.section().block());
  const kinds = decodeKinds(body.block());
  addHidden(contents.lattices, kinds);
  const past = flags & WITH_HISTORY ? body.section() : undefined;
  const reader = new PartsReader(body, sequenceOptionsOf(options));
  // Packing reads each entry only once.
  const packs = mayPack && context && contents.packsFrom !== Infinity && !hasSuffixes(kinds);
  if (packs) contents.lattices.merge({ context, stores: [] });
  const packer = packs ? latticeFiles.required.packer(contents, reader) : undefined;
  const collector = new PartsCollector(contents, reader, context);
  reader.read(body, contents.top, kinds, packer ?? collector);
  const { parts } = packer ?? collector;
  const runs = body.raw(body.left);
  const sections = readSections(new Reader(runs), [...parts.keys()] as never[]);
  const base = past && options.history ? readHistory(past, contents, sections) : undefined;
  const state = context && { context, stores: collector.stores };
  return { epoch, sections, parts, state, base, packed: packer && { packing: packer.packing, runs } };
}

/** The body of a document after its epoch. Undefined for the formats that name each part by its key. */
export function openDocument(
  bytes: Uint8Array,
  compression: Compression | undefined,
): { readonly body: Reader; readonly epoch: Epoch; readonly flags: number } | undefined {
  const reader = Reader.sealed(bytes);
  if (reader.byte() !== DOCUMENT) throw new CorruptBytesError("they are not a document");
  const format = reader.byte();
  if (format !== FORMAT && format !== COMPACT_FORMAT) return undefined;
  const flags = reader.byte();
  if (flags > (COMPRESSED | WITH_HISTORY)) throw new CorruptBytesError("they have unknown flags");
  const body = flags & COMPRESSED ? inflate(reader, compression) : reader;
  return { body, flags, epoch: { number: body.uint(), mark: body.uint(), base: readVersion(body) } };
}

function readHistory(past: Reader, contents: Contents, sections: readonly Section[]): Base {
  const [seen, lattices] = [readVersion(past), new Uint8Array(past.block())];
  latticeFiles.provided?.readPastChanges(past, contents, sections);
  past.finish();
  return { seen, lattices: lattices.length > 0 ? lattices : undefined };
}

function historyOf(epoch: Epoch, sections: readonly Section[], bytesMax: number): History {
  if (epoch.number === 0 && epoch.mark + epoch.base.size > 0)
    throw new CorruptBytesError("their first epoch has discarded history");
  const history = new History(bytesMax, epoch.base);
  for (const { replica, from, runs } of sections) {
    if (from !== history.next(replica)) throw new InvalidUpdateError("its operations are not consecutive");
    history.add(replica, runs);
  }
  return history;
}

function runsLater(packing: Packing, bytes: Uint8Array, epoch: Epoch): History["runs"] {
  return historyOf(epoch, readSections(new Reader(bytes), packing.partKeys()), 0).runs;
}

/** The history of a file, whose operations must match those in its texts and lists. */
export function checkedHistory({ epoch, sections, parts }: Stored, bytesMax: number): History {
  const history = historyOf(epoch, sections, bytesMax);
  let listed = 0;
  for (const [replica, runs] of history.runs) {
    const nexts = new Map<string, number>();
    for (const { part, seq, size } of runs) {
      if (part === undefined) continue;
      if ((nexts.get(part) ?? 0) !== seq) throw new InvalidUpdateError("its operations are not consecutive");
      nexts.set(part, seq + size);
    }
    for (const [key, next] of nexts)
      if (parts[+key]!.next(replica) !== next)
        throw new InvalidUpdateError("its history does not match a text or list");
    listed += nexts.size;
  }
  for (const part of parts) listed -= part.writers - (part.next(BASE) > 0 ? 1 : 0);
  if (listed !== 0) throw new InvalidUpdateError("its history lacks writers of its texts and lists");
  return history;
}
