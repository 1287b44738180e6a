import { dirname } from "node:path";
import { type Entry, EntryKind, inTurns, logStart, type Position, type StateCopy } from "@coterie/log-engine";
import { inPieces } from "@coterie/log-engine/internal";
import { type Host, sleep } from "@coterie/node-kit";
import type { RaftGroupsHandle } from "@coterie/raft";
import { fillLog } from "@coterie/replication/internal";
import { realStateDisk } from "@coterie/service-kit/internal/disk";
import { Replica } from "@coterie/state-machine";
import { isDamage, openSnapshots, type SnapshotStore } from "@coterie/storage";
import { ClusterBackupError } from "../../errors.ts";
import type { ServiceMachine } from "../../services/description.ts";
import { restoreFolder } from "./restore-folder.ts";

const turnMs = 5;
const batchEntriesMax = 256;

const positionOf = ({ index, term, time }: Position): Position => ({ index, term, time });

/** One group's state during a restore. The entries go through no log, so any number of them needs only the room of the state. */
export class RestoredState implements AsyncDisposable {
  readonly #host: Host;
  readonly #group: string;
  readonly #replica: Replica<unknown, unknown, unknown, unknown>;
  /** Keeps a state in memory for the next start. */
  #snapshots: SnapshotStore | undefined;
  #position: Position = logStart;
  #saved: Position = logStart;

  constructor(host: Host, group: string, machine: ServiceMachine) {
    this.#host = host;
    this.#group = group;
    this.#replica = new Replica(machine);
  }

  get index(): number {
    return this.#position.index;
  }

  get version(): number {
    return this.#replica.level;
  }

  get path(): string | undefined {
    return this.#replica.path;
  }

  /** Finds what an earlier try has left. Resolves with false if that is damaged. */
  async open(version = 0): Promise<boolean> {
    const [replica, { disk }] = [this.#replica, this.#host];
    replica.raise(version);
    if (!replica.isOnDisk)
      this.#snapshots = await openSnapshots(disk, { folder: `${restoreFolder}/${this.#group}`, keep: 1 });
    try {
      this.#position = (await replica.open()) ?? logStart;
      const latest = await this.#snapshots?.latest();
      if (latest) {
        const position = JSON.parse(new TextDecoder().decode(latest.metadata)) as Position;
        await this.restore({ ...position, version, chunks: this.#snapshots!.read(latest) });
      }
      return true;
    } catch (error) {
      if (!isDamage(error)) throw error;
      return false;
    }
  }

  /** Deletes what is stored. Dispose of this object afterwards. */
  async clear(): Promise<void> {
    await (this.#snapshots ?? this.#replica).clear();
    const [{ path }, { stateDisk = realStateDisk }] = [this, this.#host];
    if (path === undefined) return;
    // A cleared state stays for the operator, which helps only after a repair.
    for (const ending of ["", "-wal", "-shm"]) await stateDisk.remove(`${path}.old${ending}`);
    await stateDisk.syncFolder(dirname(path));
  }

  async restore(copy: StateCopy): Promise<void> {
    const position = positionOf(copy);
    await this.#replica.restore(inTurns(this.#host.clock, inPieces(copy.chunks)), position);
    this.#replica.raise(copy.version);
    this.#position = position;
  }

  /** Skips the entries that the state has. Waits for `onVersion` before it stores a command of a higher version. */
  async apply(entries: readonly Entry[], onVersion: () => Promise<void>): Promise<void> {
    const [replica, { clock }] = [this.#replica, this.#host];
    let began = clock.now();
    for (const entry of entries) {
      if (entry.index <= this.index) continue;
      this.demandIndex(entry.index - 1);
      const { version } = this;
      while (entry.kind === EntryKind.COMMAND && !replica.step(entry.data, entry))
        await (replica.pending ?? sleep(clock, 0));
      this.#position = positionOf(entry);
      if (this.version > version) await onVersion();
      const isLate = clock.now() - began >= turnMs;
      if (isLate || entry.index % batchEntriesMax === 0 || entry === entries.at(-1))
        await replica.store(this.#position);
      if (!isLate) continue;
      await sleep(clock, 0);
      began = clock.now();
    }
  }

  demandIndex(index: number): void {
    if (this.index !== index)
      throw new ClusterBackupError(
        `The backup has no entry ${this.index + 1} of the service ${this.#group}.`,
      );
  }

  /** Makes the state durable. */
  async save(): Promise<void> {
    if (this.#saved === this.#position) return;
    const writer = await this.#snapshots?.begin(Buffer.from(JSON.stringify(this.#position)));
    if (writer)
      try {
        for await (const chunk of this.#replica.snapshot()) await writer.write(chunk);
      } catch (error) {
        await writer.abort();
        throw error;
      }
    await writer?.commit();
    if (!(await this.#replica.trySync()))
      throw new Error(`The disk has no room for ${this.path}. Make room, and start the node again.`);
    this.#saved = this.#position;
  }

  /** Begins the group's log after this state. */
  async beginLog(raft: RaftGroupsHandle): Promise<void> {
    const at = { ...this.#position, version: this.version };
    if (at.index === 0) return;
    if (this.#snapshots) {
      await raft.beginFrom(this.#group, { ...at, chunks: this.#replica.snapshot() });
      return this.#snapshots.clear();
    }
    await this.save();
    await using _ = await fillLog(raft, this.#group, at);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#replica.close();
  }
}
