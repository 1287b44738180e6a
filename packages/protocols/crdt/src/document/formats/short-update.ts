import { isBytes } from "../../bytes/is-bytes.ts";
import { Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import { getOrCreate } from "../../collections.ts";
import { CorruptBytesError, InvalidUpdateError } from "../../errors.ts";
import type { OwnOperations } from "../../sequence/exchange/stage.ts";
import { AMBIGUOUS, type Replicas, readDigest, writeDigest } from "../../sequence/replicas.ts";
import type { Version } from "../../sequence/version.ts";
import type { Contents } from "../contents/contents.ts";
import { UnknownPartError } from "../entries/key-lookup.ts";
import type { Epoch } from "../epoch.ts";
import type { History, Run } from "../history/history.ts";
import { latticePlugin } from "../lattices/lattice-plugin.ts";
import { BASE, checkReceivedReplica } from "../version.ts";
import { writeNew } from "./new-texts.ts";
import { PathReader, PathWriter } from "./relative-paths.ts";
import { COMPACT_FORMAT, type Operations, UPDATE, type Update } from "./update.ts";

/** The format for a replica's own changes, in which each id and name appears only once. */
const SHORT_FORMAT = 5;
const SAME_PART = 2;

/** Reused for all updates, which are returned as copies. */
const writer = new Writer(256);
const body = new Writer(256);

/** A replica's own operations from `from` on. */
export interface OwnChanges {
  readonly epoch: Epoch;
  /** The operations by other replicas that these changes depend on. */
  readonly causes: Version;
  readonly replica: string;
  readonly from: number;
  readonly runs: readonly Run[];
}

interface Known {
  readonly contents: Contents;
  readonly history: History;
}

export function isShort(bytes: Uint8Array): boolean {
  return isBytes(bytes) && bytes[0] === UPDATE && (bytes[1] === SHORT_FORMAT || bytes[1] === COMPACT_FORMAT);
}

/**
 * Encodes a replica's own changes in short form. Each id is written once, as a digest if all replicas that can apply the update
 * know it. Each part is written as a path relative to the previous part. Returns undefined if this format cannot represent the
 * changes.
 *
 * Layout: UPDATE, SHORT_FORMAT, table of ids, beginning with the writer's; twice the number of dependencies, plus one if
 * history was discarded; in that case, epoch and mark; dependencies; the first operation's number; the runs; checksum. A run in
 * a text or list begins with twice the number of a part that was already named, or with 0, the part's path and its operations.
 * The run's size follows. A lattice change begins with twice the number of its deltas plus one.
 *
 * COMPACT_FORMAT has compact paths. If its first text or list is that of the writer's previous operation, the run begins with
 * SAME_PART and has no path.
 */
export function encodeShort(
  { epoch, causes, replica, from, runs }: OwnChanges,
  { contents, history }: Known,
  isCompact: boolean,
): Uint8Array | undefined {
  body.reset();
  body.isExact = true;
  const ids = new Map([[replica, 0]]);
  const numberOf = (id: string): number => getOrCreate(ids, id, () => ids.size);
  body.numberOf = numberOf;
  const needed = [...causes].filter(([, count]) => count > 0);
  body.uint(2 * needed.length + (epoch.number > 0 ? 1 : 0));
  if (epoch.number > 0) {
    body.uint(epoch.number);
    body.uint(epoch.mark);
  }
  for (const [id, count] of needed) {
    body.id(id);
    body.uint(count);
  }
  body.uint(from);
  const places = new PathWriter(body, contents.top, isCompact);
  const parts = new Map<string, number>();
  for (const { part, size, seq, delta } of runs) {
    if (part === undefined) {
      latticePlugin.required.writeChange(body, places, delta!, contents.lattices);
      continue;
    }
    const number = parts.get(part);
    const isSame = isCompact && parts.size === 0 && part === partBefore(history, replica, from);
    body.uint(isSame ? SAME_PART : 2 * (number ?? 0));
    if (number === undefined) {
      parts.set(part, parts.size + 1);
      const own = contents.sequences.get(part)!;
      if (!isSame) places.write(own.entry);
      if (own.first) writeNew(body, own.first);
      else own.engine.writeOwn(body, seq, numberOf);
    }
    body.uint(size);
  }
  if (!body.isExact) return undefined;
  writer.reset();
  writer.byte(UPDATE);
  writer.byte(isCompact ? COMPACT_FORMAT : SHORT_FORMAT);
  writeIds(writer, ids.keys(), ids.size, (id) => id !== replica || from > 0, history.known);
  writer.append(body);
  return writer.sealed();
}

function partBefore(history: History, replica: string, from: number): string | undefined {
  return history.since(replica, from - 1, from)[0]?.part;
}

/** The writer of an update in this format, and the number of its first operation. All ids in the update must be known. */
export function startOf(
  bytes: Uint8Array,
  known: Replicas,
): { readonly replica: string; readonly from: number } {
  const reader = Reader.sealed(bytes);
  reader.raw(2);
  const replica = (readIds(reader, known) as readonly string[])[0]!;
  const head = reader.uint();
  for (let left = head + (head % 2); left > 0; left--) reader.uint();
  return { replica, from: reader.uint() };
}

/** Decodes an update written by `encodeShort`, or returns the first unknown replica in it. */
export function decodeShort(bytes: Uint8Array, { contents, history }: Known): Update | UnknownReplica {
  const reader = Reader.sealed(bytes);
  reader.byte();
  const isCompact = reader.byte() === COMPACT_FORMAT;
  const ids = readIds(reader, history.known);
  if ("digest" in ids) return ids;
  // A raw document forwards its updates as they are, also to replicas that cannot read compact ones.
  if (isCompact && contents.lattices.skipsUnknown) throw new UnknownPartError("parts");
  // Operations may refer to `~`, the owner of the content that was kept when history was discarded.
  for (const [at, id] of ids.entries()) if (at === 0 || id !== BASE) checkReceivedReplica(id);
  reader.ids = ids;
  reader.hasOwnDots = true;
  const head = reader.uint();
  const isLater = head % 2 === 1;
  const [number, mark] = isLater ? [reader.uint(), reader.uint()] : [0, 0];
  const causes = new Map<string, number>();
  for (let left = (head - (head % 2)) / 2; left > 0; left--) causes.set(reader.id(), reader.uint());
  const from = reader.uint();
  const places = new PathReader(reader, contents.lattices, isCompact);
  const parts = new Map<string, Operations>();
  const names: string[] = [];
  const nexts: number[] = [];
  const runs: Run[] = [];
  let next = from;
  while (reader.left > 0) {
    const head = reader.uint();
    if (head % 2 === 1) {
      const delta = latticePlugin.provided?.readChange(reader, places, (head - 1) / 2);
      if (delta === undefined) throw new UnknownPartError("parts other than texts and lists");
      runs.push({ from: next++, size: 1, part: undefined, seq: 0, delta });
      continue;
    }
    let part = head / 2 - 1;
    const isSame = isCompact && head === SAME_PART && names.length === 0;
    if (part < 0 || isSame) {
      part = names.length;
      // Without the previous operation, the update waits or is outdated, and its key is not used.
      const key = isSame ? (partBefore(history, ids[0]!, from) ?? "") : places.read().key;
      if (parts.has(key)) throw new InvalidUpdateError("it names a part twice");
      const operations = readOperations(reader, ids);
      parts.set(key, operations);
      names.push(key);
      nexts.push(operations.seq);
    }
    const seq = nexts[part];
    if (seq === undefined) throw new InvalidUpdateError("it refers to an unknown part");
    const size = reader.uint();
    if (size === 0 || !Number.isSafeInteger(next + size))
      throw new InvalidUpdateError("a run has an invalid size");
    runs.push({ from: next, size, part: names[part]!, seq, delta: undefined });
    nexts[part] = seq + size;
    next += size;
  }
  const epoch = { number, mark, base: new Map<string, number>() };
  const sections = [{ replica: ids[0]!, from, runs }];
  return { epoch, withBase: false, causes, lattices: undefined, parts, sections };
}

/** Operations of `ids[0]` in one text or list. */
function readOperations(reader: Reader, ids: readonly string[]): OwnOperations {
  const head = reader.uint();
  const kind = head % 4;
  return { ids, kind, seq: reader.uint(), bytes: reader.take((head - kind) / 4) };
}

/** A digest of a replica id that matches no known replica, or more than one. */
export interface UnknownReplica {
  readonly digest: number;
  readonly isAmbiguous: boolean;
}

/**
 * Writes the table of ids in a short update, beginning with the writer's. Ids that all readers must know are written as
 * digests.
 */
function writeIds(
  writer: Writer,
  ids: Iterable<string>,
  count: number,
  isSeen: (id: string) => boolean,
  known: Replicas,
): void {
  writer.uint(count);
  for (const id of ids) {
    const digest = isSeen(id) ? known.digestOf(id) : undefined;
    if (digest === undefined) writer.text(id);
    else writeDigest(writer, digest);
  }
}

/** Reads the table of ids, or returns the first unknown replica in it. */
function readIds(reader: Reader, known: Replicas): readonly string[] | UnknownReplica {
  const ids: string[] = [];
  for (let left = reader.count(2); left > 0; left--) {
    const id = reader.peek() === 0 ? knownId(reader, known) : reader.text();
    if (typeof id !== "string") return id;
    ids.push(id);
  }
  if (ids.length === 0) throw new CorruptBytesError("they have no writer");
  return ids;
}

function knownId(reader: Reader, known: Replicas): string | UnknownReplica {
  reader.byte();
  const digest = readDigest(reader);
  const index = known.findDigest(digest);
  return index === undefined || index === AMBIGUOUS
    ? { digest, isAmbiguous: index === AMBIGUOUS }
    : known.id(index);
}
