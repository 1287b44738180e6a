import { errorText, type Host } from "@coterie/node-kit";
import {
  type FullDiskSteps,
  type LogPosition,
  type OnDiskStateMachine,
  type ReplicaChanges,
  type ReplicaRecords,
  values,
} from "@coterie/state-machine";
import { DiskFullError, isDamage, openSnapshots, type SnapshotStore } from "@coterie/storage";
import type { Entry } from "../../core/entries.ts";
import { BrokerMachine } from "../../core/machine.ts";
import type { ClientOutput } from "../../core/model.ts";
import { writeCheckpoint } from "../../core/snapshots/snapshot.ts";
import { readSnapshot } from "../../core/snapshots/snapshot-reader.ts";
import { State } from "../../core/state.ts";
import { type DiskOverflow, isDiskFull } from "./disk-overflow.ts";

/** While more bytes than this are being written, no further entries are applied. */
const inFlightMax = 67_108_864;

const allRecords = values<ReplicaRecords>();

const noRoom = (): Error =>
  new DiskFullError(
    "The disk is full: there is no room for the snapshot that another node has sent. Free some space.",
  );

function releaseSegments({ vhosts }: State): void {
  for (const { queues } of vhosts.values()) for (const queue of queues.values()) queue.clear();
}

/** Keeps queued messages on disk and the rest in checkpoints, so that a restart replays only the latest log entries. */
export class DiskMachine extends BrokerMachine implements OnDiskStateMachine<Entry, null, null, null> {
  readonly isOnDisk = true;
  readonly path = "broker";
  readonly #disk: Host["disk"];
  readonly #overflow: DiskOverflow;
  readonly #output: ClientOutput;
  readonly #health: Host["health"];
  #checkpoints!: SnapshotStore;
  readonly #records: Map<string, Uint8Array> = new Map();
  /** Resolves when the latest checkpoint is saved. */
  #syncing: Promise<boolean> = Promise.resolve(true);
  /** Whether the records describe the state, so that a checkpoint can be taken. */
  #isStored = false;
  #hasFailedToOpen = false;
  #tidying: Promise<void> | undefined;
  /** Whether the state was deleted to make room, and has not changed since. */
  #isDiscarded = false;
  /** Only `open`, `restore` and `clear` report a full disk. The log then repeats them until there is room. */
  readonly fullDisk: FullDiskSteps = {
    bytes: () => this.#overflow.fileBytes,
    reopen: async () => {
      if (this.#checkpoints === undefined) return this.open();
      if (this.#isStored || this.#isDiscarded) return this.#records;
      throw new Error("The broker's state is incomplete, and must come from another node.");
    },
    discard: () => this.#discard(),
  };
  /** Tells the log about damage that was found outside its calls. */
  onDamage: (error: Error) => void = () => {};

  constructor(disk: Host["disk"], overflow: DiskOverflow, output: ClientOutput, health?: Host["health"]) {
    super(new State(overflow, output));
    this.#disk = disk;
    this.#overflow = overflow;
    this.#output = output;
    this.#health = health;
  }

  /** All data comes from the log, so a state that has applied nothing has none. */
  isEmpty(): boolean {
    return true;
  }

  async open(damaged?: (error: Error) => void): Promise<ReplicaRecords> {
    if (damaged !== undefined) this.onDamage = damaged;
    this.#checkpoints = await openSnapshots(this.#disk, { folder: "broker/checkpoints", keep: 1 });
    this.#hasFailedToOpen = true;
    const latest = await this.#checkpoints.latest();
    if (latest !== undefined) {
      const chunks = this.#checkpoints.read(latest);
      this.state = await readSnapshot(chunks, new State(this.#overflow, this.#output), this.#overflow);
      this.#note(allRecords.decode(latest.metadata));
    }
    this.#overflow.freeUnclaimed();
    this.#hasFailedToOpen = false;
    this.#isStored = true;
    return this.#records;
  }

  override apply(entry: Entry, position: LogPosition): null {
    this.#isStored = false;
    this.#isDiscarded = false;
    return super.apply(entry, position);
  }

  store(changes: ReplicaChanges): void | Promise<void> {
    this.#note(changes);
    this.#isStored = true;
    if (this.#overflow.bytesInFlight > inFlightMax) return this.#overflow.written();
  }

  #note(changes: ReplicaChanges): void {
    for (const [name, value] of changes)
      if (value === null) this.#records.delete(name);
      else this.#records.set(name, value);
  }

  /** Saves a checkpoint. Resolves with false if the disk is full. The log then continues and calls `sync` again later. */
  async sync(): Promise<boolean> {
    return !this.#isDiscarded && this.#save();
  }

  async #save(): Promise<boolean> {
    if (this.#overflow.isFull) return false;
    for (const { queues } of this.state.vhosts.values())
      for (const { lanes } of queues.values()) for (const lane of lanes) lane.packTail();
    const records = allRecords.encode(this.#records);
    const chunks = writeCheckpoint(this.state, this.#overflow);
    const earlier = this.#syncing;
    this.#syncing = this.#overflow.sync(async () => {
      // An earlier checkpoint must not replace this one.
      await earlier;
      await using writer = await this.#checkpoints.begin(records);
      for (const chunk of chunks) await writer.write(chunk);
      await writer.commit();
    });
    return this.#syncing;
  }

  /** Called regularly. Repeats the writes that did not fit on the disk, and gives unused space back. */
  tidy(): Promise<void> {
    this.#tidying ??= this.#tidy().finally(() => {
      this.#tidying = undefined;
    });
    return this.#tidying;
  }

  async #tidy(): Promise<void> {
    const overflow = this.#overflow;
    if (overflow.isFull) await overflow.retry();
    if (!this.#isStored || !overflow.isMostlyUnused) return;
    try {
      if ((await overflow.compact()) && this.#isStored) await this.sync();
    } catch (error) {
      if (isDamage(error)) this.onDamage(error as Error);
      else if (!isDiskFull(error)) throw error;
    }
  }

  /** Checks the checkpoint and all queued messages on the disk. Throws `BrokerCorruptError` and `SnapshotCorruptError`. */
  async *verify(): AsyncIterable<number> {
    yield* this.#verifyCheckpoint();
    for (const { queues } of [...this.state.vhosts.values()])
      for (const { lanes } of [...queues.values()])
        for (const lane of lanes) for (const segment of lane.segments) yield this.#overflow.verify(segment);
  }

  /** The state in memory is still good, so a new checkpoint repairs a damaged one. */
  async *#verifyCheckpoint(): AsyncIterable<number> {
    try {
      yield* this.#checkpoints.verify?.() ?? [];
    } catch (error) {
      if (!isDamage(error)) throw error;
      this.#health?.damaged(`The broker's checkpoint must be written again. ${errorText(error)}`);
      // Otherwise, the next pass tries again.
      if (this.#isStored && (await this.sync()))
        this.#health?.repaired("The broker has written a new checkpoint.");
    }
  }

  restore(chunks: AsyncIterable<Uint8Array>, records: ReplicaRecords): Promise<void> {
    return this.#replace((empty) => readSnapshot(this.#paced(chunks), empty), records);
  }

  clear(): Promise<void> {
    return this.#replace(async (empty) => empty, new Map());
  }

  async #replace(fill: (empty: State) => Promise<State>, records: ReplicaRecords): Promise<void> {
    await this.#beginReplacing();
    const next = new State(this.#overflow, this.#output);
    const previous = this.state;
    this.state = await fill(next).catch(async (error) => {
      releaseSegments(next);
      if (isDiskFull(error)) await this.#discard();
      throw error;
    });
    releaseSegments(previous);
    this.#records.clear();
    this.#note(records);
    if (!(await this.#save())) {
      await this.#discard();
      throw noRoom();
    }
    this.#isStored = true;
    this.#isDiscarded = false;
    this.#output.stateReplaced();
    this.onChange();
  }

  async #beginReplacing(): Promise<void> {
    this.#isStored = false;
    if (!this.#hasFailedToOpen) return;
    await this.#overflow.written();
    this.#overflow.freeAll();
    this.#hasFailedToOpen = false;
  }

  /** Deletes the state, which a newer one is about to replace, and gives its space back. */
  async #discard(): Promise<void> {
    if (this.#checkpoints === undefined) await this.open();
    await this.#beginReplacing();
    await this.close();
    // No checkpoint may refer to pages that are reused.
    await this.#checkpoints.clear();
    releaseSegments(this.state);
    this.state = new State(this.#overflow, this.#output);
    this.#records.clear();
    if (!this.#isDiscarded) this.#output.stateReplaced();
    this.#isDiscarded = true;
    await this.#overflow.written();
    await this.#overflow.retry();
    await this.#overflow.sync(async () => {});
  }

  /** Passes on the chunks no faster than their contents can be written to the disk. */
  async *#paced(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    for await (const chunk of chunks) {
      if (this.#overflow.bytesInFlight > inFlightMax) await this.#overflow.written();
      // The rest would stay in memory.
      if (this.#overflow.isFull) throw noRoom();
      yield chunk;
    }
  }

  /** Saves nothing: the log replays later entries after a restart. */
  async close(): Promise<void> {
    this.#isStored = false;
    await this.#tidying?.catch(() => {});
    await this.#syncing.catch(() => {});
  }
}
