import type { Disk } from "@coterie/ports";
import { InvalidOptionError, isFileNotFound, SnapshotCorruptError, SnapshotStateError } from "../errors.ts";
import { inside } from "../path.ts";
import { metadataBytesMax } from "./format.ts";
import { readBody, readSnapshot, type Snapshot } from "./reader.ts";
import { FrameWriter, type SnapshotWriter } from "./writer.ts";

export interface SnapshotOptions {
  /** The folder of the snapshots. Created if it does not exist; nothing else may be in it. */
  readonly folder: string;
  /** How many committed snapshots to keep, from 1 to 1000. Default: 2. */
  readonly keep?: number | undefined;
}

/** The snapshots of one state, numbered in the order in which they were begun. Keeps no file open between calls. */
export interface SnapshotStore {
  /** Numbers of the committed snapshots, newest first. */
  readonly sequences: readonly number[];
  /**
   * Resolves with the newest snapshot, without its body, or with `undefined` if there is none. Rejects with
   * `SnapshotCorruptError` if the header is damaged, and never falls back to an older snapshot by itself. A caller that can use
   * an older state calls `latest({ before: error.sequence })`.
   */
  latest(options?: { readonly before?: number }): Promise<Snapshot | undefined>;
  /**
   * Yields the body in pieces of at most 256 KiB. Each piece is verified first. Throws `SnapshotCorruptError` if the file is
   * damaged or truncated: the caller must then discard all earlier pieces. `from` is the offset of the first byte, at most the
   * length of the body. Default: 0.
   */
  read(snapshot: Snapshot, from?: number): AsyncIterable<Uint8Array>;
  /**
   * Begins a snapshot. `metadata` has at most 64 KiB and can be read without the body: the index and term of a log, for
   * instance. Rejects with `SnapshotStateError` while another snapshot is being written, and with `InvalidOptionError`.
   */
  begin(metadata: Uint8Array): Promise<SnapshotWriter>;
  /**
   * Reads and checks the newest snapshot, and yields the number of bytes that each short step has read. Throws
   * `SnapshotCorruptError`. Every store from `openSnapshots` has this method.
   */
  verify?(): AsyncIterable<number>;
  /** Removes all committed snapshots. Durable when it resolves. */
  clear(): Promise<void>;
}

const suffix = ".snapshot";
const draftSuffix = ".draft";

/** Opens the snapshots in a folder, and removes incomplete ones. The folder must be open only once at a time. */
export async function openSnapshots(disk: Disk, options: SnapshotOptions): Promise<SnapshotStore> {
  const { folder, keep = 2 } = options;
  if (!Number.isInteger(keep) || keep < 1 || keep > 1000)
    throw new InvalidOptionError(`keep must be an integer from 1 to 1000, not ${keep}`);
  await disk.createFolder(folder);
  const names = await disk.list(folder);
  for (const draft of names.filter((name) => name.endsWith(draftSuffix)))
    await disk.remove(inside(folder, draft));
  // The previous process may have crashed after renaming a snapshot, but before syncing the folder.
  await disk.syncFolder(folder);
  const numbers = names.map(sequenceOf).filter((sequence) => sequence !== undefined);
  numbers.sort((a, b) => b - a);
  return new FolderOfSnapshots(disk, folder, keep, numbers);
}

/**
 * Resolves with the newest snapshot in a folder, without changing or creating anything. The folder may be open: the call rejects
 * with `FileNotFoundError` if the snapshot is removed in the meantime. Also rejects with `SnapshotCorruptError` and `DiskError`.
 */
export async function peekSnapshot(disk: Disk, folder: string): Promise<Snapshot | undefined> {
  const name = (await disk.list(folder))
    .filter((one) => sequenceOf(one) !== undefined)
    .sort()
    .at(-1);
  return name === undefined ? undefined : await readSnapshot(disk, inside(folder, name), sequenceOf(name)!);
}

class FolderOfSnapshots implements SnapshotStore {
  readonly #disk: Disk;
  readonly #folder: string;
  readonly #keep: number;
  #sequences: readonly number[];
  /** Snapshots that could not be removed, or whose commit has failed. Their files are removed with the next outdated ones. */
  readonly #left = new Set<number>();
  #next: number;
  #writing = false;

  constructor(disk: Disk, folder: string, keep: number, sequences: readonly number[]) {
    this.#disk = disk;
    this.#folder = folder;
    this.#keep = keep;
    this.#sequences = sequences;
    this.#next = (sequences[0] ?? 0) + 1;
  }

  get sequences(): readonly number[] {
    return [...this.#sequences];
  }

  async latest({ before = Number.POSITIVE_INFINITY } = {}): Promise<Snapshot | undefined> {
    const sequence = this.#sequences.find((number) => number < before);
    if (sequence === undefined) return undefined;
    return await readSnapshot(this.#disk, this.#path(sequence), sequence);
  }

  async *read({ sequence }: Pick<Snapshot, "sequence">, from = 0): AsyncIterable<Uint8Array> {
    try {
      yield* readBody(this.#disk, this.#path(sequence), sequence, from);
    } catch (error) {
      // An older snapshot may have been removed on purpose.
      if (!isFileNotFound(error) || sequence !== this.#sequences[0]) throw error;
      throw new SnapshotCorruptError(this.#path(sequence), sequence, 0, "the file is missing");
    }
  }

  async *verify(): AsyncIterable<number> {
    const [sequence] = this.#sequences;
    if (sequence === undefined) return;
    try {
      for await (const piece of this.read({ sequence })) yield piece.length;
    } catch (error) {
      if (sequence === this.#sequences[0]) throw error;
    }
  }

  async begin(metadata: Uint8Array): Promise<SnapshotWriter> {
    if (metadata.length > metadataBytesMax)
      throw new InvalidOptionError(
        `metadata must have at most ${metadataBytesMax} bytes, not ${metadata.length}`,
      );
    if (this.#writing)
      throw new SnapshotStateError(
        `a snapshot is being written to ${this.#folder}: commit or abort it before you begin another`,
      );
    this.#writing = true;
    const sequence = this.#next++;
    const draft = `${this.#path(sequence)}${draftSuffix}`;
    const release = (): void => {
      this.#writing = false;
    };
    const destination = { sequence, draft, publish: () => this.#publish(draft, sequence), release };
    try {
      return await FrameWriter.begin(this.#disk, destination, metadata);
    } catch (error) {
      release();
      throw error;
    }
  }

  async #publish(draft: string, sequence: number): Promise<void> {
    try {
      await this.#disk.rename(draft, this.#path(sequence));
      await this.#disk.syncFolder(this.#folder);
    } catch (error) {
      this.#left.add(sequence);
      throw error;
    }
    this.#sequences = [sequence, ...this.#sequences];
    await this.#keepOnly(this.#keep);
  }

  clear(): Promise<void> {
    return this.#keepOnly(0);
  }

  async #keepOnly(count: number): Promise<void> {
    for (const sequence of this.#sequences.slice(count)) this.#left.add(sequence);
    this.#sequences = this.#sequences.slice(0, count);
    // Oldest first and one at a time, so that a crash in between never leaves an old snapshot without the newer ones.
    for (const sequence of [...this.#left].sort((a, b) => a - b)) {
      await this.#disk.remove(this.#path(sequence));
      await this.#disk.syncFolder(this.#folder);
      this.#left.delete(sequence);
    }
  }

  #path(sequence: number): string {
    return inside(this.#folder, `${String(sequence).padStart(16, "0")}${suffix}`);
  }
}

function sequenceOf(name: string): number | undefined {
  const digits = /^(\d{16})\.snapshot$/.exec(name)?.[1];
  return digits === undefined ? undefined : Number(digits);
}
