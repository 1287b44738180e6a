import type { Disk } from "@coterie/ports";
import { SnapshotFormatError, SnapshotReader, withHead } from "@coterie/state-machine";
import { SnapshotMeta } from "../gen/log.ts";
import type { StateCopy } from "../node/applying/apply-pause.ts";
import { RunningSum } from "./sum.ts";

// An exported snapshot: the signature, frames, an empty frame, and the CRC-32 of the frames' contents. A frame is a length and
// that many bytes. The first frame has a `SnapshotMeta`, and the others have the state. Numbers are uint32, little endian.

const signature = new TextEncoder().encode("coterie snapshot 1\n");
const partialName = "export.partial";
const frameBytesMax = 1_048_576;

/** The bytes of an exported snapshot, in chunks of any size. A file's read stream is such a source. */
export type ExportedSnapshot = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

export function isExported(source: unknown): source is ExportedSnapshot {
  return Symbol.asyncIterator in Object(source) || Symbol.iterator in Object(source);
}

export async function* writeExport({ chunks, ...at }: StateCopy): AsyncIterable<Uint8Array> {
  const meta = SnapshotMeta.encode({ ...at, configuration: undefined, configurationIndex: 0 }).finish();
  const sum = new RunningSum();
  for await (const chunk of withHead(meta, chunks)) {
    if (sum.bytes === 0) yield new Uint8Array(signature);
    for (let from = 0; from < chunk.length; from += frameBytesMax) {
      const content = chunk.subarray(from, from + frameBytesMax);
      const frame = new Uint8Array(4 + content.length);
      new DataView(frame.buffer).setUint32(0, content.length, true);
      frame.set(content, 4);
      sum.add(content);
      yield frame;
    }
  }
  const end = new Uint8Array(8);
  new DataView(end.buffer).setUint32(4, sum.crc32, true);
  yield end;
}

/** Durably writes an export to a file, which appears only when it is complete. Resolves with its path. */
export async function saveExport(disk: Disk, folder: string, name: string, copy: StateCopy): Promise<string> {
  const partial = `${folder}/${partialName}`;
  await disk.createFolder(folder);
  const file = await disk.open(partial, { create: true });
  try {
    await file.truncate(0);
    let position = 0;
    for await (const chunk of writeExport(copy)) {
      const { length } = chunk;
      await file.write(position, [chunk]);
      position += length;
    }
    await file.sync();
  } finally {
    await file.close();
  }
  await disk.rename(partial, `${folder}/${name}`);
  await disk.syncFolder(folder);
  // The disk may be a subfolder of the host's.
  return file.path.slice(0, -partialName.length) + name;
}

/** Passes the state to `use`, and then closes the source. Throws `SnapshotFormatError`, also while the chunks are read. */
export async function readExport(
  source: ExportedSnapshot,
  use: (copy: StateCopy) => Promise<void>,
): Promise<void> {
  const reader = new SnapshotReader(chunksOf(source));
  const sum = new RunningSum();
  const number = async (): Promise<number> =>
    new DataView(new Uint8Array(await reader.take(4)).buffer).getUint32(0, true);
  const frame = async (): Promise<Uint8Array> => {
    const length = await number();
    if (length > frameBytesMax) throw damaged();
    const content = await reader.take(length);
    sum.add(content);
    return content;
  };
  async function* chunks(): AsyncIterable<Uint8Array> {
    for (let content = await frame(); content.length > 0; content = await frame()) yield content;
    if ((await number()) !== sum.crc32) throw damaged();
  }
  try {
    if ((await reader.take(signature.length)).join() !== signature.join()) throw notAnExport();
    const { index, term, time, version = 0 } = metaIn(await frame());
    await use({ index, term, time, version, chunks: chunks() });
  } finally {
    await reader.close();
  }
}

function metaIn(bytes: Uint8Array): SnapshotMeta {
  try {
    return SnapshotMeta.decode(bytes);
  } catch {
    throw damaged();
  }
}

async function* chunksOf(source: ExportedSnapshot): AsyncIterable<Uint8Array> {
  if (!isExported(source)) throw notAnExport();
  for await (const chunk of ArrayBuffer.isView(source) ? [source] : source) {
    if (!ArrayBuffer.isView(chunk)) throw notAnExport();
    // The source may reuse its buffer, and a frame can span several chunks.
    yield new Uint8Array(chunk as Uint8Array);
  }
}

const damaged = (): Error => new SnapshotFormatError("The exported snapshot is damaged");
const notAnExport = (): Error =>
  new SnapshotFormatError(
    "This is no exported snapshot. Pass the bytes of exportSnapshot, for example as a file's read stream",
  );
