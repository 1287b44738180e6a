import { createHash, type Hash } from "node:crypto";
import { canRead } from "@coterie/host/internal";
import type { StateCopy } from "@coterie/log-engine";
import type { DataFormat } from "@coterie/node-kit/internal";
import { SnapshotFormatError, SnapshotReader } from "@coterie/state-machine";
import type { ShardCounts } from "../../core/shard-nodes.ts";
import type { TokenTable } from "../../core/token-table.ts";
import { ClusterBackupError } from "../../errors.ts";

/*
 * A backup has a line of text with the format's version, a header, its parts, an empty frame, and the SHA-256 hash of all bytes
 * before the hash. A frame is a length (32 bits, little endian) and that many bytes. The header is a frame with JSON. A part is a
 * frame with JSON, any number of frames with data, and an empty frame. Later versions keep the first line and the header, whose
 * field `needs` then names the release that can read them.
 */
const title = "coterie cluster backup ";
const format = 1;
const frameBytesMax = 1_048_576;
const hashBytes = 32;

/** What a backup contains. */
export interface BackupHeader {
  /** The name of the cluster from which the backup was taken. */
  readonly cluster: string;
  /** Milliseconds since 1970. */
  readonly takenAt: number;
  readonly services: readonly string[];
}

export type FullHeader = BackupHeader & {
  /** These two may be missing in backups up to cluster version 5. */
  readonly clusterVersion?: number | undefined;
  readonly needs?: DataFormat;
  readonly tokens?: TokenTable | undefined;
  /** Set if the store has shards. Each is a part of its own. */
  readonly counts?: ShardCounts | undefined;
};

/** The state of a replicated group, or one document. */
export type BackupPart =
  | ({ readonly group: string } & StateCopy)
  | { readonly document: string; readonly chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array> };

function frame(bytes: Uint8Array): Uint8Array {
  const length = Buffer.alloc(4);
  length.writeUInt32LE(bytes.length);
  return Buffer.concat([length, bytes]);
}

const jsonFrame = (value: object): Uint8Array => frame(Buffer.from(JSON.stringify(value)));
const emptyFrame = (): Uint8Array => new Uint8Array(4);

export async function* writeBackup(
  header: FullHeader,
  parts: AsyncIterable<BackupPart>,
): AsyncGenerator<Uint8Array> {
  const hash = createHash("sha256");
  const hashed = (bytes: Uint8Array): Uint8Array => {
    hash.update(bytes);
    return bytes;
  };
  yield hashed(Buffer.concat([Buffer.from(`${title}${format}\n`), jsonFrame(header)]));
  for await (const { chunks, ...about } of parts) {
    yield hashed(jsonFrame(about));
    for await (const chunk of chunks)
      for (let at = 0; at < chunk.length; at += frameBytesMax)
        yield hashed(frame(chunk.subarray(at, at + frameBytesMax)));
    yield hashed(emptyFrame());
  }
  yield hashed(emptyFrame());
  yield hash.digest();
}

/**
 * Reads a backup, and calls `take` for each part. The checksum is at the end, so use the parts only of a backup that has been
 * checked. Throws `ClusterBackupError`.
 */
export async function readBackup(
  chunks: AsyncIterable<Uint8Array>,
  take: (part: BackupPart) => Promise<void>,
): Promise<FullHeader & { readonly bytes: number }> {
  const source = new SnapshotReader(chunks);
  const reader = new Frames(source);
  try {
    const isNewer = !(await reader.title());
    const header = await reader.json<FullHeader>().catch((error: unknown) => {
      throw isNewer ? newerBackup() : error;
    });
    if (isNewer || (header?.needs && !canRead(header.needs))) throw newerBackup(header?.needs?.release);
    if (!Array.isArray(header?.services)) throw damaged();
    for (let about = await reader.json<object>(); about !== undefined; about = await reader.json()) {
      const data = reader.data();
      // Without `return`, so that the rest of the part can be skipped.
      const rest = { [Symbol.asyncIterator]: () => ({ next: () => data.next() }) };
      await take({ ...about, chunks: rest } as BackupPart);
      for await (const _ of data);
    }
    await reader.end();
    return { ...header, bytes: reader.bytes };
  } catch (error) {
    if (!(error instanceof SnapshotFormatError)) throw error;
    throw new ClusterBackupError("The backup ends too early. Use another copy.");
  } finally {
    await source.close();
  }
}

/** Reads a whole backup, and checks its checksum. Throws `ClusterBackupError`. */
export async function checkBackup(
  chunks: AsyncIterable<Uint8Array>,
): Promise<BackupHeader & { readonly bytes: number }> {
  const {
    tokens: _,
    clusterVersion: _version,
    needs: _needs,
    ...header
  } = await readBackup(chunks, async () => {});
  return header;
}

/** The error for a backup that this release cannot read. */
export const newerBackup = (release?: string, what = "A newer version has written this backup"): Error =>
  new ClusterBackupError(
    `${what}. Update @coterie/cluster to ${release ?? "the release that wrote the backup"} or later.`,
  );

const damaged = (): Error => new ClusterBackupError("The backup is damaged. Use another copy.");

class Frames {
  bytes = 0;
  readonly #source: SnapshotReader;
  readonly #hash: Hash = createHash("sha256");

  constructor(source: SnapshotReader) {
    this.#source = source;
  }

  async #take(length: number): Promise<Buffer> {
    const bytes = Buffer.from(await this.#source.take(length));
    this.#hash.update(bytes);
    this.bytes += length;
    return bytes;
  }

  /** Resolves with whether the backup has the version that this release writes. */
  async title(): Promise<boolean> {
    let line = await this.#take(title.length + 2).then(String, (error: unknown) => {
      if (error instanceof SnapshotFormatError) return "";
      throw error;
    });
    if (!line.startsWith(title))
      throw new ClusterBackupError("This is not a backup that cluster.backup() has written.");
    while (/ \d{2,5}$/.test(line)) line += await this.#take(1);
    return line === `${title}${format}\n`;
  }

  async #frame(): Promise<Buffer> {
    const length = (await this.#take(4)).readUInt32LE();
    if (length > frameBytesMax) throw damaged();
    return this.#take(length);
  }

  /** Undefined for an empty frame. */
  async json<Value>(): Promise<Value | undefined> {
    const bytes = await this.#frame();
    try {
      return bytes.length === 0 ? undefined : (JSON.parse(String(bytes)) as Value);
    } catch {
      throw damaged();
    }
  }

  async *data(): AsyncGenerator<Uint8Array> {
    for (let bytes = await this.#frame(); bytes.length > 0; bytes = await this.#frame()) yield bytes;
  }

  async end(): Promise<void> {
    const expected = this.#hash.digest();
    if (!expected.equals(await this.#source.take(hashBytes))) throw damaged();
    this.bytes += hashBytes;
    for await (const more of this.#source.rest()) if (more.length > 0) throw damaged();
  }
}
