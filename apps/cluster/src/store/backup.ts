import { createHash } from "node:crypto";
import { SnapshotFormatError, SnapshotReader } from "@coterie/state-machine";
import { BackupError } from "../errors.ts";
import { BackupHeader, Entry, SnapshotHeader } from "../gen/store.ts";
import { keyBytesMax, valueBytesMax } from "./limits.ts";
import { frame } from "./snapshot.ts";

/*
 * A backup file has a line of text with the format's version, a frame with the `BackupHeader`, a snapshot, and the SHA-256 hash
 * of all bytes before the hash. Frames have the same format as in snapshots.
 */
const format = 1;
const title = "coterie backup ";
const titleBytesMax = 32;
const digestBytes = 32;
/** Maximum size of a message in a backup. If a file contains a greater length, the file is damaged. */
const messageBytesMax = keyBytesMax + valueBytesMax + 4_096;

/** Writes a snapshot as a backup. */
export function* writeBackup(origin: BackupHeader, snapshot: Iterable<Uint8Array>): Generator<Uint8Array> {
  const hash = createHash("sha256");
  const hashed = (bytes: Uint8Array): Uint8Array => {
    hash.update(bytes);
    return bytes;
  };
  yield hashed(Buffer.from(`${title}${format}\n`));
  yield hashed(frame(BackupHeader.encode(origin).finish()));
  for (const chunk of snapshot) yield hashed(chunk);
  yield hash.digest();
}

/** An open backup, whose entries have not been read yet. */
export interface Backup {
  readonly origin: BackupHeader;
  /** The latest revision of the store. */
  readonly revision: number;
  readonly count: number;
  /** Must be read to the end, because the checksum follows the last entry. Throws `BackupError`. */
  readonly entries: AsyncGenerator<Entry>;
}

/** Reads a backup. Throws `BackupError` if the file is not a backup, has a newer format, or is truncated or damaged. */
export async function readBackup(chunks: AsyncIterable<Uint8Array>): Promise<Backup> {
  const reader = new Reader(chunks);
  const first = await reader.line();
  const [, digits] = new RegExp(`^${title}(\\d{1,9})$`).exec(first ?? "") ?? [];
  if (digits === undefined) throw new BackupError("foreign", "is not a backup made by coterie");
  if (Number(digits) > format)
    throw new BackupError(
      "newer",
      `was written by a newer version (its format is ${digits}, and this version reads ${format}): update coterie first`,
    );
  const origin = decode(BackupHeader, await reader.message());
  const { revision, entries: count } = decode(SnapshotHeader, await reader.message());
  return { origin, revision, count, entries: entriesOf(reader, count) };
}

async function* entriesOf(reader: Reader, count: number): AsyncGenerator<Entry> {
  for (let i = 0; i < count; i++) yield decode(Entry, await reader.message());
  await reader.end();
}

function decode<Message>(codec: { decode(bytes: Uint8Array): Message }, bytes: Uint8Array): Message {
  try {
    return codec.decode(bytes);
  } catch {
    throw damaged();
  }
}

/** Reads the frames of a backup, and computes the checksum of the bytes read so far. */
class Reader {
  readonly #source: SnapshotReader;
  readonly #hash = createHash("sha256");

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#source = new SnapshotReader(chunks);
  }

  async #take(length: number): Promise<Buffer> {
    try {
      const bytes = Buffer.from(await this.#source.take(length));
      this.#hash.update(bytes);
      return bytes;
    } catch (error) {
      if (!(error instanceof SnapshotFormatError)) throw error;
      throw new BackupError("truncated", "is truncated: use another copy");
    }
  }

  /** Undefined unless the file begins with a short line. */
  async line(): Promise<string | undefined> {
    let line = "";
    try {
      while (!line.endsWith("\n") && line.length < titleBytesMax) line += await this.#take(1);
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
    }
    return line.endsWith("\n") ? line.slice(0, -1) : undefined;
  }

  async message(): Promise<Uint8Array> {
    const length = (await this.#take(4)).readUInt32LE();
    if (length > messageBytesMax) throw damaged();
    return this.#take(length);
  }

  async end(): Promise<void> {
    const expected = this.#hash.copy().digest();
    if (!expected.equals(await this.#take(digestBytes))) throw damaged();
    for await (const more of this.#source.rest()) if (more.length > 0) throw damaged();
  }
}

function damaged(): BackupError {
  return new BackupError("damaged", "is damaged (its checksum does not match): use another copy");
}
