import type { Clock } from "@coterie/host";
import { concatBytes } from "@coterie/host";
import type { Replica } from "@coterie/state-machine";
import { firstEntryHeadBytes } from "../core/bootstrap.ts";
import { logStart, type Position, positionOf } from "../core/log.ts";
import { type Entry, EntryKind, FirstEntry, type SnapshotSum } from "../gen/log.ts";
import { inTurns } from "../node/pauses.ts";
import type { LogErrors } from "../protocol.ts";
import { GroupSnapshots } from "../snapshots/group-snapshots.ts";
import { isSameSum, RunningSum } from "../snapshots/sum.ts";

/** A larger state is not part of the first entry. Members that join later get a snapshot instead. */
const stateBytesMax = 262_144;

export interface FirstStateParts {
  readonly clock: Clock;
  readonly errors: LogErrors;
  readonly group: string;
  readonly commandBytesMax: number;
  /** Whether this node was started as one of several first voters. */
  readonly isCofounder: boolean;
  readonly replica: Pick<
    Replica<never, unknown, never, unknown>,
    "snapshot" | "restore" | "store" | "isOnDisk" | "version"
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

  constructor(parts: FirstStateParts) {
    this.#parts = parts;
  }

  /**
   * Called at the start of a member that has applied nothing. A large state in memory would exist nowhere else after a crash, so it
   * becomes a snapshot at index 0. Throws the disk's errors.
   */
  async open(snapshots: GroupSnapshots): Promise<void> {
    const { clock, replica } = this.#parts;
    if (snapshots.latest && !replica.isOnDisk) {
      const { bytes, crc32 } = await snapshots.latest.sum();
      this.#own = { bytes, crc32, state: new Uint8Array() };
      return;
    }
    await this.#read();
    if (replica.isOnDisk || this.#own?.state.length !== 0) return;
    await GroupSnapshots.write(
      snapshots,
      { ...logStart, configuration: undefined, configurationIndex: 0 },
      inTurns(clock, replica.snapshot()),
    );
    await this.open(snapshots);
  }

  async #read(): Promise<void> {
    const { clock, replica, commandBytesMax } = this.#parts;
    const sum = new RunningSum();
    const chunks: Uint8Array[] = [];
    try {
      for await (const chunk of inTurns(clock, replica.snapshot())) {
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
    return FirstEntry.encode({ groupId, version, isOnDisk, state: new Uint8Array(), ...this.#own }).finish();
  }

  /** Whether the member must call `adopt` instead of applying this entry. */
  mayDiffer({ index, kind, data }: Entry): boolean {
    if (index !== 1 || kind !== EntryKind.NOOP) return false;
    const own = this.#own;
    this.forget();
    const { bytes, crc32 = 0 } = FirstEntry.decode(data);
    return bytes !== undefined && !(own !== undefined && isSameSum(own, { bytes, crc32 }));
  }

  /** Applies the first entry. Throws `GroupStateError` and the errors of the state machine. */
  async adopt(entry: Entry): Promise<Position> {
    const { replica, errors, group, isCofounder } = this.#parts;
    const { bytes = 0, crc32 = 0, state, version, isOnDisk } = FirstEntry.decode(entry.data);
    const position = positionOf(entry);
    await this.#read();
    const own = this.#own;
    this.forget();
    if (own !== undefined && isSameSum(own, { bytes, crc32 })) {
      await replica.store(position);
      return position;
    }
    // An election must not decide whether a founder's existing database is deleted.
    const isComparable = isCofounder && replica.isOnDisk && isOnDisk && version === replica.version;
    if (state.length === 0 || (isComparable && (own?.bytes ?? 0) > bytes))
      throw new errors.GroupStateError(
        `Group ${group} began with another state than this node has (${bytes} and ${own?.bytes ?? "unknown"} bytes). This node's state is unchanged. To replicate it, begin a new group with this node as the only voter, and add the others with addVoter. To discard it, start this node with an empty folder and voters: [], and call addVoter for it.`,
      );
    await replica.restore(inOneChunk(state), position);
    return position;
  }
}

/** Whether a first entry lacks the state, because the state is large or an earlier release has begun the log. */
export function lacksFirstState({ kind, data }: Entry): boolean {
  return kind === EntryKind.NOOP && data.length <= firstEntryHeadBytes;
}

async function* inOneChunk(bytes: Uint8Array): AsyncIterable<Uint8Array> {
  // The bytes belong to the log, and the state machine may keep what it gets.
  yield new Uint8Array(bytes);
}
