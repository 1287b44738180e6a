import type { Host } from "@coterie/node-kit";
import { concatBytes } from "@coterie/ports";
import type { Replica } from "@coterie/state-machine";
import { firstEntryHeadBytes } from "../core/bootstrap.ts";
import { logStart, type Position, positionOf } from "../core/log.ts";
import { type Entry, EntryKind, FirstEntry, type SnapshotSum } from "../gen/log.ts";
import { inOneChunk, inTurns } from "../long-tasks.ts";
import type { LogErrors } from "../protocol.ts";
import { saveExport } from "../snapshots/exported.ts";
import type { GroupSnapshots } from "../snapshots/group-snapshots.ts";
import type { ReadableSnapshot } from "../snapshots/sender.ts";
import { isSameSum, RunningSum } from "../snapshots/sum.ts";
import { warnOfMachine } from "../warn.ts";
import { isBlank } from "./blank-snapshot.ts";

/** A larger state is not part of the first entry. Members that join later get a snapshot instead. */
const stateBytesMax = 262_144;

export interface FirstStateParts {
  readonly host: Pick<Host, "clock" | "disk" | "warn">;
  /** The group's folder on the host's disk. */
  readonly folder: string;
  readonly errors: LogErrors;
  readonly group: string;
  readonly commandBytesMax: number;
  /** How much each election raises the term. Default: 1. */
  readonly termStep?: number | undefined;
  /** Whether this node was started as one of several first voters. */
  readonly isCofounder: boolean;
  /** Whether the log was empty at this start. */
  readonly isNew: boolean;
  readonly replica: Pick<
    Replica<never, unknown, never, unknown>,
    "snapshot" | "restore" | "store" | "isOnDisk" | "isEmpty" | "version"
  >;
}

interface OwnState extends SnapshotSum {
  /** Empty if the state is too large for an entry. */
  readonly state: Uint8Array;
}

/**
 * Lets all members begin with the same state. Each program has its own initial state, which may be an existing database or may
 * change with a release. So the first leader writes its state into the first entry, and the other members adopt it.
 */
export class FirstState {
  readonly #parts: FirstStateParts;
  /** Known from the start of a member that has applied nothing, until its state changes. */
  #own: OwnState | undefined;
  #mustFetch = false;
  /** Set once the own state has been saved, or has turned out to need no saving. */
  #hasYielded = false;

  constructor(parts: FirstStateParts) {
    this.#parts = parts;
  }

  /**
   * Called at the start of a member that has applied nothing. A large state in memory would exist nowhere else after a crash, so it
   * becomes a snapshot at index 0. Throws the disk's errors.
   */
  async open(snapshots: GroupSnapshots): Promise<void> {
    const { host, replica } = this.#parts;
    if (snapshots.latest && !replica.isOnDisk) {
      const { bytes, crc32 } = await snapshots.latest.sum();
      this.#own = { bytes, crc32, state: new Uint8Array() };
      return;
    }
    await this.#read();
    if (replica.isOnDisk || this.#own?.state.length !== 0) return;
    await snapshots.write(
      { ...logStart, configuration: undefined, configurationIndex: 0 },
      inTurns(host.clock, replica.snapshot()),
    );
    await this.open(snapshots);
  }

  async #read(): Promise<void> {
    const { host, replica, commandBytesMax } = this.#parts;
    const sum = new RunningSum();
    const chunks: Uint8Array[] = [];
    try {
      for await (const chunk of inTurns(host.clock, replica.snapshot())) {
        sum.add(chunk);
        if (sum.bytes <= Math.min(stateBytesMax, commandBytesMax)) chunks.push(new Uint8Array(chunk));
        else chunks.length = 0;
      }
      this.#own = { bytes: sum.bytes, crc32: sum.crc32, state: concatBytes(chunks) };
    } catch {
      // A state machine whose snapshots fail can still apply commands. The next snapshot reports the error.
      this.#own = undefined;
    }
  }

  /** Called when the state is replaced or rebuilt. */
  forget(): void {
    this.#own = undefined;
  }

  /** The data of the first entry, in case this member becomes the first leader. */
  entryData(groupId: number): Uint8Array {
    const { version, isOnDisk } = this.#parts.replica;
    const head = { groupId, version, isOnDisk, enforcesDigests: true };
    return FirstEntry.encode({ ...head, state: new Uint8Array(), ...this.#own }).finish();
  }

  /** Whether the member must call `adopt` instead of applying this entry. */
  mayDiffer({ index, kind, data }: Entry): boolean {
    if (index !== 1 || kind !== EntryKind.NOOP) return false;
    const own = this.#own;
    this.forget();
    const { bytes, crc32 = 0 } = FirstEntry.decode(data);
    return bytes !== undefined && !(own !== undefined && isSameSum(own, { bytes, crc32 }));
  }

  /** Whether `adopt` has failed only because the entry lacks the state, so that the member may take it from another one. */
  get mustFetch(): boolean {
    return this.#mustFetch;
  }

  /**
   * Applies the first entry. `isUntouched`: no repair has cleared the state. Throws `GroupStateError`, and the errors of the disk and
   * the state machine.
   */
  async adopt(entry: Entry, isUntouched: boolean = false): Promise<Position> {
    const { replica, isCofounder } = this.#parts;
    const { bytes = 0, crc32 = 0, state, version, isOnDisk } = FirstEntry.decode(entry.data);
    const position = positionOf(entry);
    const own = await this.#measure();
    if (own !== undefined && isSameSum(own, { bytes, crc32 })) {
      await replica.store(position);
      return position;
    }
    if (state.length === 0 || (isOnDisk && version === replica.version)) this.#refuseLarger(own, bytes);
    if (state.length === 0 && replica.isOnDisk && !(isCofounder && own)) throw this.#refusal(own, bytes);
    if (isUntouched && this.#mayHaveData) await this.#save(own, position);
    this.#hasYielded = true;
    if (state.length === 0) {
      this.#mustFetch = true;
      throw this.#refusal(own, bytes);
    }
    await replica.restore(inOneChunk(state), position);
    return position;
  }

  /**
   * Called before a snapshot replaces a state that has applied nothing. If the first state is large, a founder that has missed the
   * election gets a snapshot instead of the first entry. Throws like `adopt`.
   */
  async yieldTo(snapshot: ReadableSnapshot): Promise<void> {
    const { index, term, fileFormat, configuration } = snapshot.meta;
    const { termStep = 1, replica } = this.#parts;
    // Each election adds at most one entry, and listing a voter's mark two. So a group with more entries is in use.
    const listings = configuration?.renews === 0 ? 2 * configuration.voters.length : 0;
    const mayBeFirst = index <= term / termStep + listings && fileFormat === undefined;
    if (!this.#mayHaveData || !(mayBeFirst || replica.isOnDisk)) return;
    const own = await this.#measure();
    const theirs =
      fileFormat === undefined && !(own && isBlank(own.state)) ? await snapshot.sum() : undefined;
    // A small first state would have come in the first entry. So this snapshot differs because of commands.
    if (!replica.isOnDisk && own?.state.length && theirs && theirs.bytes <= stateBytesMax) return;
    if (theirs && mayBeFirst && index <= 1 + listings) this.#refuseLarger(own, theirs.bytes);
    if (!(own && theirs && isSameSum(own, theirs))) await this.#save(own, positionOf(snapshot.meta));
    this.#hasYielded = true;
  }

  /** A state in memory comes from the program. Only at a founder's first start may that have loaded existing data. */
  get #mayHaveData(): boolean {
    const { isCofounder, replica, isNew } = this.#parts;
    return !this.#hasYielded && (replica.isOnDisk ? !replica.isEmpty : isCofounder && isNew);
  }

  async #measure(): Promise<OwnState | undefined> {
    await this.#read();
    const own = this.#own;
    this.forget();
    return own;
  }

  /** An election must not decide whether a founder's existing database is replaced by an emptier one. */
  #refuseLarger(own: SnapshotSum | undefined, bytes: number): void {
    const { isCofounder, replica } = this.#parts;
    if (isCofounder && replica.isOnDisk && (own?.bytes ?? 0) > bytes) throw this.#refusal(own, bytes);
  }

  #refusal(own: SnapshotSum | undefined, bytes: number): Error {
    const { errors, group } = this.#parts;
    return new errors.GroupStateError(
      `Group ${group} began with another state than this node has (${bytes} and ${own?.bytes ?? "unknown"} bytes). This node's state is unchanged. To replicate it, begin a new group with this node as the only voter, and add the others with addVoter. To discard it, start this node with an empty folder and voters: [], and call addVoter for it.`,
    );
  }

  async #save(own: OwnState | undefined, position: Position): Promise<void> {
    const { host, folder, group, replica } = this.#parts;
    if (own === undefined)
      return warnOfMachine(
        host,
        `This member of group ${group} takes the leader's state. It could neither compare nor save its own, because snapshot has failed.`,
      );
    if (isBlank(own.state)) return;
    const ifEmpty = replica.isOnDisk
      ? " If that state was empty, give the state machine a method isEmpty."
      : "";
    // With the checksum in the name, a later start cannot overwrite the file with another state.
    const name = `own-state-${own.crc32.toString(16)}.snapshot`;
    // A snapshot that is never read would stay open, so it begins only once the file exists.
    const chunks = {
      [Symbol.asyncIterator]: () => inTurns(host.clock, replica.snapshot())[Symbol.asyncIterator](),
    };
    const path = await saveExport(host.disk, folder, name, { ...position, version: 0, chunks });
    warnOfMachine(
      host,
      `Group ${group} began with another state than this member has, so this node takes the leader's. It has saved its own state as ${path} in its folder. If you need that data, pass the file to beginFrom for a new group. Otherwise, delete the file.${ifEmpty}`,
    );
  }
}

/** Whether a first entry lacks the state, because the state is large or the entry is an empty no-op of an old log. */
export function lacksFirstState({ kind, data }: Entry): boolean {
  return kind === EntryKind.NOOP && data.length <= firstEntryHeadBytes;
}
