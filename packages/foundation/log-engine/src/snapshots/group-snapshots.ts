import type { Host } from "@coterie/host";
import { openSnapshots, type Snapshot, type SnapshotStore } from "@coterie/storage";
import { SnapshotMeta, type SnapshotSum } from "../gen/log.ts";
import type { Protocol } from "../protocol.ts";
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
  clear(): Promise<void> {
    this.#latest = null;
    return this.#store.clear();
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
          this.#latest = snapshot ? this.#readable(snapshot, sum) : null;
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
