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
import { COMPACT_FORMAT, loadKeyed } from "../../legacy/keyed.ts";
import { type Compression, inflate, sealBody } from "../../sequence/formats/body.ts";
import type { SequenceOptions } from "../../sequence/options.ts";
import { writeVersion } from "../../sequence/version.ts";
import type { Contents } from "../contents/contents.ts";
import { type SequencePart, sequenceOptionsOf } from "../contents/sequences.ts";
import type { Epoch } from "../epoch.ts";
import type { Replica } from "../exchange/exchange.ts";
import { type Base, countOf, History, withoutDeltas } from "../history/history.ts";
import { PackedRuns } from "../history/packed-runs.ts";
import { encodedLattices, latticePlugin } from "../lattices/lattice-plugin.ts";
import type { DocumentEncodeOptions } from "../options.ts";
import { addHidden, hasSuffixes } from "../schema/hidden-fields.ts";
import { decodeKinds, encodeKinds } from "../schema/kinds.ts";
import { BASE, readVersion } from "../version.ts";
import { DOCUMENT, FORMAT } from "./head.ts";
import type { Packing } from "./packing.ts";
import { kindsInUse, PartsReader, PartsTaker, writeParts } from "./parts.ts";
import { readSections, writeSections } from "./runs.ts";
import type { Section } from "./update.ts";

export const COMPRESSED = 1;
export const WITH_HISTORY = 2;

/** Packed keys stay packed. */
export function encodeDocument(
  { contents, history, epoch }: Replica,
  options: DocumentEncodeOptions,
): Uint8Array {
  const { compression } = options;
  const base = options.history ? history.base : undefined;
  const sections = [...history.replicas()].sort().flatMap((replica) => {
    const from = epoch.base.get(replica) ?? 0;
    const all = history.since(replica, from);
    return all.length === 0 ? [] : [{ replica, from, runs: base ? all : withoutDeltas(all) }];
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
    latticePlugin.provided?.writePastChanges(past, contents, sections);
    writer.uint(past.length);
    writer.append(past);
  }
  writeSections(writer, sections, writeParts(writer, contents, decodeKinds(kinds), base !== undefined));
  const flags = (compression === undefined ? 0 : COMPRESSED) | (base ? WITH_HISTORY : 0);
  return sealBody([DOCUMENT, FORMAT, flags], writer.bytes(), compression);
}

export interface DecodeOptions extends SequenceOptions {
  readonly compression?: Compression;
  readonly historyBytesMax: number;
}

export interface Decoded {
  readonly history: History;
  readonly epoch: Epoch;
}

/** What a file has besides its parts. `base` is the start of its history. */
export interface Loaded {
  readonly epoch: Epoch;
  readonly sections: readonly Section[];
  readonly base?: Base | undefined;
}

/** Decodes a document into `contents`. Throws CorruptBytesError, InvalidUpdateError or LimitExceededError. */
export function decodeInto(contents: Contents, bytes: Uint8Array, options: DecodeOptions): Decoded {
  const opened = openDocument(bytes, options.compression);
  if (opened === undefined) return checked(contents, loadKeyed(contents, bytes, options), options);
  const { body, epoch, flags } = opened;
  contents.lattices.loadContext(bytes[1] === FORMAT ? body.block() : body.section().block());
  const kinds = decodeKinds(body.block());
  addHidden(contents.lattices, kinds);
  const past = flags & WITH_HISTORY ? body.section() : undefined;
  const reader = new PartsReader(body, sequenceOptionsOf(options));
  // A history begins with the state of all lattices, so it would unpack them at once. Packing reads each entry only once.
  const mayPack = !options.history && contents.packsFrom !== Infinity && !hasSuffixes(kinds);
  const packer = mayPack ? latticePlugin.provided?.packer(contents, reader) : undefined;
  const sink = packer ?? new PartsTaker(contents, reader);
  reader.read(body, contents.top, kinds, sink);
  const rest = body.raw(body.left);
  if (packer && packer.packing.count > 0)
    return withPackedRuns(packer.packing, sink.parts, rest, epoch, options);
  const sections = readSections(new Reader(rest), keysOf(sink.parts));
  const base = past && options.history ? readHistory(past, contents, sections) : undefined;
  return checked(contents, { epoch, sections, base }, options);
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

const keysOf = (parts: readonly SequencePart[]): string[] => parts.map(({ key }) => key);

function readHistory(past: Reader, contents: Contents, sections: readonly Section[]): Base {
  const [seen, lattices] = [readVersion(past), new Uint8Array(past.block())];
  latticePlugin.provided?.readPastChanges(past, contents, sections);
  past.finish();
  return { seen, lattices: lattices.length > 0 ? lattices : undefined };
}

function checked(contents: Contents, loaded: Loaded, options: DecodeOptions): Decoded {
  const history = historyOf(contents, loaded, options);
  checkNexts(contents.sequences, history);
  if (loaded.base && options.history)
    latticePlugin.provided?.checkHistory(contents, loaded.base, loaded.sections);
  return { history, epoch: loaded.epoch };
}

function historyOf(contents: Contents, loaded: Loaded, options: DecodeOptions): History {
  const { base: storedBase, epoch, sections } = loaded;
  const base = options.history ? (storedBase ?? baseHere(contents, sections, epoch)) : undefined;
  const history = new History(options.historyBytesMax, epoch.base, base);
  for (const { replica, from, runs } of sections) {
    if (from !== history.next(replica)) throw new InvalidUpdateError("its operations are not consecutive");
    history.add(replica, runs);
  }
  return history;
}

/** Numbers serve as the keys of the parts, until the runs are needed. */
function withPackedRuns(
  packing: Packing,
  parts: readonly SequencePart[],
  bytes: Uint8Array,
  epoch: Epoch,
  options: DecodeOptions,
): Decoded {
  const sections = readSections(new Reader(bytes), [...parts.keys()] as never[]);
  const history = historyOf(packing.contents, { epoch, sections }, options);
  const numbered = { get: (at: string) => parts[+at], values: () => parts };
  checkNexts(numbered, history, (at) => packing.partKeys()[+at]!);
  // Nothing may keep the file: it has the content of keys that are deleted later.
  const read = runsLater.bind(undefined, packing, new Uint8Array(bytes), epoch);
  history.runs = new PackedRuns(history.runs.keys(), read);
  return { history, epoch };
}

function runsLater(packing: Packing, bytes: Uint8Array, epoch: Epoch): History["runs"] {
  const sections = readSections(new Reader(bytes), packing.partKeys());
  return historyOf(packing.contents, { epoch, sections }, { historyBytesMax: 0 }).runs;
}

/** If no history was stored, the history begins with the current state. */
function baseHere({ lattices }: Contents, sections: readonly Section[], epoch: Epoch): Base {
  const nexts = sections.map(({ replica, from, runs }) => [replica, from + countOf(runs)] as const);
  return { seen: new Map([...epoch.base, ...nexts]), lattices: encodedLattices(lattices) };
}

/** The operations listed in the history must match the operations in the texts and lists. */
function checkNexts(
  sequences: { get(key: string): SequencePart | undefined; values(): Iterable<SequencePart> },
  history: History,
  keyOf: (part: string) => string = String,
): void {
  let listed = 0;
  for (const [replica, runs] of history.runs) {
    /** The next expected sequence number in each part whose operations by this replica have only partly been listed. */
    const begun = new Map<string, number>();
    for (const { part, seq, size } of runs) {
      if (part === undefined) continue;
      const next = begun.size > 0 ? (begun.get(part) ?? 0) : 0;
      if (next !== seq) throw new InvalidUpdateError("its operations are not consecutive");
      if (next > 0) begun.delete(part);
      if (sequences.get(part)!.next(replica) === seq + size) listed++;
      else begun.set(part, seq + size);
    }
    for (const key of begun.keys()) throw new InvalidUpdateError(`its history does not match ${keyOf(key)}`);
  }
  for (const part of sequences.values()) listed -= part.writers - (part.next(BASE) > 0 ? 1 : 0);
  if (listed !== 0) throw new InvalidUpdateError("its history lacks writers of its texts and lists");
}
