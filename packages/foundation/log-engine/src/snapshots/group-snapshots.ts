import type { Host } from "@coterie/node-kit";
import { isDamage, openSnapshots, type Snapshot, type SnapshotStore } from "@coterie/storage";
import { isDiskFull } from "@coterie/storage/errors";
import { SnapshotMeta, type SnapshotSum } from "../gen/log.ts";
import type { Protocol } from "../protocol.ts";
import { type FileInbox, filesHeadBytes, receiptFormat, receiptIn } from "./receipts.ts";
import type { SnapshotWriter } from "./receiver.ts";
import type { ReadableSnapshot } from "./sender.ts";
import { RunningSum, sumOf } from "./sum.ts";

/**
 * A group's snapshots on this node's disk. The latest two snapshots are kept. A state machine on disk stores its own state, so
 * only one snapshot is kept for it, and only while a follower needs the snapshot.
 */
export class GroupSnapshots {
  /** A reader still needs the entries after this index, so a snapshot replaces only those beyond `bytesMax`. */
  needed: { readonly index: number; readonly bytesMax: number; readonly onApplied: () => void } | undefined;
  readonly #host: Host;
  readonly #name: string;
  readonly #store: SnapshotStore;
  #latest: ReadableSnapshot | null;
  #writing = false;
  #bytes = 0;
  #inbox: FileInbox | undefined;
  /** Set if the latest snapshot is a receipt. */
  #receipt: Uint8Array | undefined;

  private constructor(host: Host, name: string, store: SnapshotStore, latest: Snapshot | undefined) {
    this.#host = host;
    this.#name = name;
    this.#store = store;
    this.#latest = latest ? this.#readable(latest) : null;
  }

  /** Throws the disk's errors, such as `SnapshotCorruptError`: a node must not start without its state. */
  static async open(
    host: Host,
    { name }: Protocol,
    group: string,
    isOnDisk: boolean,
  ): Promise<GroupSnapshots> {
    const folder = `${name}/${group}/snapshots`;
    const store = await openSnapshots(host.disk, { folder, keep: isOnDisk ? 1 : 2 });
    return new GroupSnapshots(host, name, store, await store.latest());
  }

  /** Lets the state machine store the files that arrive, and delete those that an earlier process has left. */
  async useInbox(inbox: FileInbox): Promise<void> {
    this.#inbox = inbox;
    this.#receipt = await receiptIn(this.#latest).catch((error: unknown) => {
      // The member reports the damage if it needs this snapshot.
      if (isDamage(error)) return undefined;
      throw error;
    });
    await inbox.keepOnly(this.#receipt);
  }

  /** Notes the size of a copy that is sent without being stored. */
  measured(bytes: number): void {
    this.#bytes = bytes;
  }

  /** Writes a whole snapshot, or nothing. `check` is called before each chunk, and may throw. */
  async write(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>, check?: () => void): Promise<void> {
    const writer = await this.begin(meta);
    try {
      for await (const chunk of chunks) {
        check?.();
        await writer.write(chunk);
      }
    } catch (error) {
      // After a failed write, the writer has already discarded the snapshot.
      await writer.abort().catch(() => {});
      throw error;
    }
    await writer.commit();
  }

  /** Like `begin`, for another member's snapshot. */
  receive(meta: SnapshotMeta): Promise<SnapshotWriter> {
    if (meta.fileFormat === undefined || !this.#inbox) return this.begin(meta);
    return this.#receiveFiles({ ...meta, fileFormat: receiptFormat(meta.fileFormat) }, this.#inbox);
  }

  async #receiveFiles(meta: SnapshotMeta, inbox: FileInbox): Promise<SnapshotWriter> {
    const writer = await this.begin(meta);
    const files = await inbox.begin().catch(async (error: unknown) => {
      await writer.abort();
      throw error;
    });
    const abort = (): Promise<void> => files.abort().finally(() => writer.abort());
    let bytes = 0;
    return {
      isInPlace: true,
      write: (chunk) => {
        this.#host.reach(`${this.#name}:before-snapshot-write`);
        const head = Math.max(0, filesHeadBytes - bytes);
        bytes += chunk.length;
        return files.write(chunk.subarray(head));
      },
      commit: async () => {
        try {
          await writer.write(new Uint8Array(filesHeadBytes));
          await writer.write(await files.finish());
        } catch (error) {
          await abort().catch(() => {});
          throw error;
        }
        await writer.commit().catch(async (error: unknown) => {
          // Any other error stops the node. The receipt may be durable then, so the next start decides.
          if (isDiskFull(error)) await files.abort();
          throw error;
        });
        this.#bytes = bytes;
      },
      abort,
    };
  }

  get latest(): ReadableSnapshot | null {
    return this.#latest;
  }

  /** The size of the state, as the last snapshot that this process has written or read shows it; 0 if there was none. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Whether a snapshot is being written, of this member's state or from a leader. Only one can be written at a time. */
  get isWriting(): boolean {
    return this.#writing;
  }

  /** Reads and checks the latest snapshot, and yields the bytes of each step. Throws `SnapshotCorruptError`. */
  verify(): AsyncIterable<number> {
    return this.#store.verify!();
  }

  /** Removes all snapshots. Called when the state is durable elsewhere. */
  async clear(): Promise<void> {
    this.#latest = null;
    this.#receipt = undefined;
    await this.#store.clear();
    await this.#inbox?.keepOnly(this.#receipt);
  }

  /** Crash points, after the protocol's name: `:before-snapshot-write`, `:before-snapshot-commit`, `:after-snapshot-commit`. */
  async begin(meta: SnapshotMeta): Promise<SnapshotWriter> {
    this.#writing = true;
    const done = (): void => {
      this.#writing = false;
    };
    try {
      const writer = await this.#store.begin(SnapshotMeta.encode(meta).finish());
      const sum = new RunningSum();
      return {
        write: (chunk) => {
          this.#host.reach(`${this.#name}:before-snapshot-write`);
          sum.add(chunk);
          this.#bytes = Math.max(this.#bytes, sum.bytes);
          return writer.write(chunk);
        },
        commit: async () => {
          this.#host.reach(`${this.#name}:before-snapshot-commit`);
          await writer.commit().catch((error: unknown) => {
            done();
            throw error;
          });
          this.#host.reach(`${this.#name}:after-snapshot-commit`);
          const snapshot = await this.#store.latest();
          const latest = snapshot ? this.#readable(snapshot, sum) : null;
          if (this.#inbox) {
            this.#receipt = await receiptIn(latest);
            await this.#inbox.keepOnly(this.#receipt);
          }
          this.#latest = latest;
          this.#bytes = sum.bytes;
          done();
        },
        abort: () => writer.abort().finally(done),
      };
    } catch (error) {
      done();
      throw error;
    }
  }

  /** The checksum of a snapshot from an earlier process is computed when the snapshot is first sent. */
  #readable(snapshot: Snapshot, written?: SnapshotSum): ReadableSnapshot {
    let sum = written && Promise.resolve(written);
    return {
      meta: SnapshotMeta.decode(snapshot.metadata),
      sum: () => {
        sum ??= sumOf(this.#store.read(snapshot));
        return sum;
      },
      read: (offset) => this.#read(snapshot, offset),
    };
  }

  async *#read(snapshot: Snapshot, offset: number): AsyncIterable<Uint8Array> {
    let end = offset;
    for await (const chunk of this.#store.read(snapshot, offset)) {
      end += chunk.length;
      if (snapshot.sequence === this.#store.sequences[0]) this.#bytes = Math.max(this.#bytes, end);
      yield chunk;
    }
  }
}
