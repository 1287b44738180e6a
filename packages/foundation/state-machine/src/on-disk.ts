import type { ByteCodec, LogPosition, MachineCalls, Urgency } from "./state-machine.ts";

/** The last applied entry of a replicated log. All earlier entries are applied, and no later entries. */
export interface AppliedPosition extends LogPosition {
  /** The term (or ballot) of the entry at `index`. */
  readonly term: number;
}

/**
 * The data that a replica must store together with a state on disk: the applied position and the client sessions. This is a
 * table of small values by key, which the state machine does not interpret.
 */
export type ReplicaRecords = ReadonlyMap<string, Uint8Array>;

/** Changes to these records: a new value, or null to remove a key, which may not exist. */
export type ReplicaChanges = ReadonlyMap<string, Uint8Array | null>;

/**
 * Lets a member receive a state as a copy of another member's files, which is faster than to rebuild the state from a snapshot.
 * The log uses snapshots between members whose formats differ.
 */
export interface FileTransfer {
  /** Names the layout of the files. Members with the same format must be able to open each other's files. */
  readonly format: string;
  /**
   * Like `snapshot`, but returns the bytes of the files, including the records. Returns undefined if that is not possible now. The
   * log then tries again a few times, before it calls `snapshot`. If `bytes` gives the exact length, the log may send the chunks
   * while it reads them, at the receiver's pace. The log then owns each chunk, and releases its memory.
   */
  copy(): (AsyncIterable<Uint8Array> & { readonly bytes?: number }) | undefined;
  /**
   * Like `restore`, but takes the bytes of `copy`, and resolves with the records that they contain. Must verify the files before
   * they replace the state, because the sender's files may be damaged. The signal aborts when the member closes.
   */
  install(chunks: AsyncIterable<Uint8Array>, signal?: AbortSignal): Promise<ReplicaRecords>;
  /** Without this, the log stores the arriving bytes as a snapshot, and `install` writes them a second time. */
  readonly inbox?: FileInbox;
}

/**
 * Stores the bytes of a `copy` as they arrive, and leaves the state unchanged. `install` then gets a short receipt instead of the
 * bytes, in one chunk, and perhaps after a restart. The log calls these methods at any time, even before `open`.
 */
interface FileInbox {
  /** Only one copy arrives at a time. */
  begin(): Promise<{
    /** The log releases the chunk's memory once this has resolved. */
    write(chunk: Uint8Array): Promise<void>;
    /** Makes the copy durable, and resolves with its receipt. */
    finish(): Promise<Uint8Array>;
    /** Deletes the copy, also after `finish` or a failure. */
    abort(): Promise<void>;
  }>;
  /** Deletes all other copies, except one that is arriving or being installed. */
  keepOnly(receipt: Uint8Array | undefined): Promise<void>;
}

/**
 * Lets a member outlast a full disk. After an error with the code `DISK_FULL`, the member suspends the state, opens it again, and
 * applies the lost commands from its log. Never report a failed sync with that code.
 */
export interface FullDiskSteps {
  /** The space that the state takes on the disk. */
  bytes(): number;
  /** Closes the state, and opens it as `open` would after a crash. May be called again if it fails. */
  reopen(): Promise<ReplicaRecords>;
  /** Closes the state and deletes it, to make room for another member's newer state. `restore` and `close` must still work. */
  discard(): Promise<void>;
}

/**
 * A state machine that stores its own state on disk, for example in a database. After a restart, it continues after the last
 * entry that it has durably applied. As in a `StateMachine`, `apply` must be deterministic, and an error in
 * `apply` stops the node. `query` and the next `apply` must see its changes, which are durable only after `store` and `sync`.
 *
 * The log keeps all entries that are not durable here, and applies them again after a crash. So only `sync` needs to sync the
 * disk. But the state and the records must always match. After a crash, both must be as of the same call to `store`: the state
 * with everything applied before this call and nothing after it, and the records of this call.
 *
 * Calls do not overlap, except that `query` and `apply` may be called during a `sync` and while the chunks of a `snapshot` are
 * read. `query` may also be called during a `store` or another `query`.
 *
 * A method that finds damaged data throws an error whose `code` ends with `_CORRUPT`, and whose message names the file. The member
 * then stops using the state and replaces it with a good copy.
 */
export interface OnDiskStateMachine<Command, Result, Query = never, Answer = never>
  extends MachineCalls<Command, Result, Query, Answer> {
  /** Distinguishes this interface from a state machine in memory. */
  readonly isOnDisk: true;
  readonly commands: ByteCodec<Command>;
  readonly results: ByteCodec<Result>;
  /**
   * Opens the stored state and resolves with the records that were stored with it. The map is empty if nothing is stored, or if
   * a `restore` was interrupted after it had removed the old state. Call `damaged` if you find damage outside the methods of this
   * interface, for example when the application reads the database directly.
   */
  open(damaged?: (error: Error) => void): Promise<ReplicaRecords>;
  /**
   * Whether a state that has applied nothing has no data. If it has, the member saves it in a file before it takes the group's
   * state. An empty snapshot, or one of an empty array, object, map or set, needs no such method.
   */
  isEmpty?(): boolean;
  /** The file or folder of the state, for messages to the operator. */
  readonly path?: string;
  /**
   * Reads the whole stored state and checks it, while further commands are applied. After each short step, yields the number of
   * bytes that the step has read. The host calls this regularly in the background, and limits the rate.
   */
  verify?(): Iterable<number> | AsyncIterable<number>;
  /**
   * Called when the member stops using the state, because it is damaged, differs from the other members or does not match the log.
   * If the application reads the database directly, refuse such reads while the member's `status().isRepairing` is true.
   */
  suspend?(): void;
  /**
   * Replaces the state with the initial state and removes the records, so that the member can apply its log again. If this method
   * exists, then `clear`, `restore` and `close` must also work after `open` has found damage.
   */
  clear?(): Promise<void>;
  /** As for a state machine in memory. */
  prepareApply?(command: Command, at: LogPosition): boolean;
  /** As in a `StateMachine`. */
  readonly version?: number;
  /** As for a state machine in memory. */
  readonly readsVersion?: number;
  versionOf?(command: Command): number;
  urgencyOf?(command: Command): Urgency | undefined;
  digest?(): string | number;
  /**
   * Atomically stores everything applied since the last call, together with these changes to the records: a database commits
   * its transaction. The changes need not be durable yet. No command is applied until `store` has resolved.
   */
  store(changes: ReplicaChanges): void | Promise<void>;
  /**
   * Makes everything stored before the call durable. The log only discards entries that a completed `sync` covers. Resolve with
   * `false` if the disk currently has no space: `sync` is then called again later.
   */
  sync(): Promise<unknown>;
  /**
   * Returns the state at the time of the call, in chunks of any size, without the records. All applied changes have already
   * been stored. Further commands are applied and stored while the chunks are read, and must not change the chunks' content.
   */
  snapshot(): Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
  /**
   * Replaces the state and the records, and discards changes that were applied but not stored. Must be durable when it
   * resolves. After an interruption, `open` must find either state with its own records, or nothing.
   */
  restore(chunks: AsyncIterable<Uint8Array>, records: ReplicaRecords): Promise<void>;
  /** Without this, members send each other snapshots. */
  readonly fileTransfer?: FileTransfer;
  /** Without this, a write that finds the disk full stops the node. */
  readonly fullDisk?: FullDiskSteps;
  /** The last call. Discards changes that were applied but not stored. */
  close(): Promise<void>;
}
