import type { ExportedDocument } from "@coterie/crdt-sync";
import type { Entry } from "@coterie/log-engine";
import type { SegmentHeader } from "./layout.ts";

/** Committed entries and changed documents. */
export interface Segment {
  readonly number: number;
  readonly header: SegmentHeader;
  /** The entries of each group. They end at the group's position in `header.ends`. */
  readonly entries: Readonly<Record<string, readonly Entry[]>>;
  readonly documents: readonly ExportedDocument[];
  /** The digests of documents that the backup has with this segment, one after the other. */
  readonly digests?: string | undefined;
}

/*
 * A segment has the length of a JSON text (32 bits, little endian), that text, the entries of each group, and the documents. An
 * entry has its term and its log time (float64 each), its kind (8 bits), the length of its data (32 bits), and the data.
 */
interface Contents extends Pick<Segment, "header" | "digests"> {
  readonly counts: readonly (readonly [group: string, entries: number])[];
  readonly documents: readonly (readonly [name: string, bytes: number])[];
}

const entryHeadBytes = 21;

export const sizeOfEntries = (entries: readonly Entry[]): number =>
  entries.reduce((sum, { data }) => sum + entryHeadBytes + data.length, 0);

export function encodeSegment({ header, entries, documents, digests }: Segment): Uint8Array[] {
  const contents: Contents = {
    header,
    digests,
    counts: Object.entries(entries).map(([group, { length }]) => [group, length]),
    documents: documents.map(({ name, bytes }) => [name, bytes.length]),
  };
  const json = Buffer.from(JSON.stringify(contents));
  const all = Object.values(entries).flat();
  const bytes = Buffer.allocUnsafe(4 + json.length + sizeOfEntries(all));
  let at = bytes.writeUInt32LE(json.length);
  at += json.copy(bytes, at);
  for (const { term, time, kind, data } of all) {
    at = bytes.writeDoubleLE(time, bytes.writeDoubleLE(term, at));
    at = bytes.writeUInt32LE(data.length, bytes.writeUInt8(kind, at));
    bytes.set(data, at);
    at += data.length;
  }
  return [bytes, ...documents.map((document) => document.bytes)];
}

/** The bytes must be authenticated. */
export const decodeHeader = (bytes: Buffer): SegmentHeader =>
  (JSON.parse(bytes.toString("utf8", 4, 4 + bytes.readUInt32LE())) as Contents).header;

/** The bytes must be authenticated. */
export function decodeSegment(number: number, bytes: Buffer): Segment {
  let at = 4;
  const take = (length: number): Buffer => {
    at += length;
    return bytes.subarray(at - length, at);
  };
  const { header, counts, documents, digests } = JSON.parse(String(take(bytes.readUInt32LE()))) as Contents;
  const entryAt = (index: number): Entry => {
    const head = take(entryHeadBytes);
    const [term, time, kind] = [head.readDoubleLE(0), head.readDoubleLE(8), head[16] as Entry["kind"]];
    return { index, term, time, kind, origin: "", id: 0, data: take(head.readUInt32LE(17)) };
  };
  const entries = counts.map(([group, length]) => {
    const first = header.ends[group]!.index - length + 1;
    return [group, Array.from({ length }, (_, i) => entryAt(first + i))] as const;
  });
  return {
    number,
    header,
    digests,
    entries: Object.fromEntries(entries),
    documents: documents.map(([name, length]) => ({ name, bytes: take(length) })),
  };
}
