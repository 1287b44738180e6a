import { atOnce, checkCallbacks, checkedVersion, unlessPromise, warnOnce } from "./callbacks.ts";
import { decodeCommand } from "./command.ts";
import type { DigestRequest, DigestSteps } from "./digest.ts";
import { RecordFormatError, ResultNotKeptError, SnapshotFormatError } from "./errors.ts";
import type { AppliedPosition, FileTransfer, OnDiskStateMachine, ReplicaRecords } from "./on-disk.ts";
import { encodeResult, isLostResult, isResultFailure, isThenable, lostResult } from "./results.ts";
import type { SessionLimits, SessionOptions } from "./sessions/session-limits.ts";
import { encodeNumbers } from "./sessions/session-table.ts";
import { Sessions } from "./sessions/sessions.ts";
import { SnapshotReader } from "./snapshots/snapshot-reader.ts";
import { beginSnapshot, withHead } from "./snapshots/snapshot-records.ts";
import type { LogPosition, StateMachine, Urgency } from "./state-machine.ts";
import { joined } from "./values/values.ts";

/** A state machine in memory or on disk. */
export type AnyStateMachine<Command, Result, Query, Answer> =
  StateMachine<Command, Result, Query, Answer> | OnDiskStateMachine<Command, Result, Query, Answer>;

/** The result of applying a log entry. */
export type Outcome<Result> =
  | { readonly type: "result"; readonly result: Result }
  | { readonly type: "session"; readonly session: number }
  | { readonly type: "closed" }
  /** The session has ended, or the result is no longer stored or cannot be stored. Every replica has the same outcome. */
  | { readonly type: "refused"; readonly error: Error };

/** Leaves the sessions before they store a result. */
const unfinished = new Error("The command needs another step.");

/**
 * A state machine with its client sessions, as used by each member of a replicated log. All consensus protocols use this class
 * in the same way, so a service can switch protocols, and they can read each other's snapshots.
 */
export class Replica<Command, Result, Query, Answer> {
  readonly #machine: AnyStateMachine<Command, Result, Query, Answer>;
  #sessions: Sessions;
  #isOpen = false;
  #level = 0;
  #refusesFiles = false;
  /** Set during `step`. */
  #mayPause = false;
  /** The command that `step` has left unfinished. */
  #begun: { readonly entry: LogPosition; readonly at: LogPosition; readonly command: Command } | undefined;
  /** The command whose `apply` has returned a promise. Once that has settled, `take` returns its result or throws its error. */
  #awaited: { readonly settled: Promise<void>; take?: () => Result } | undefined;
  /** Called when a state machine on disk has found damage by itself. */
  onDamage: (error: Error) => void = () => {};

  /** `options` apply only until an entry sets the limits. */
  constructor(machine: AnyStateMachine<Command, Result, Query, Answer>, options: SessionOptions = {}) {
    this.#machine = (machine.isOnDisk ? undefined : atOnce("fresh", machine.fresh?.())) ?? machine;
    checkCallbacks(this.#machine);
    this.#sessions = new Sessions(options, machine.isOnDisk);
  }

  /** Whether the state machine stores its own state on disk. */
  get isOnDisk(): boolean {
    return this.#machine.isOnDisk === true;
  }

  /**
   * Opens a state on disk and resolves with the last applied position; null if nothing is stored, and for a state machine in
   * memory. `reopen` takes the place of the state machine's `open`. Throws `RecordFormatError` and errors of the state machine.
   */
  async open(reopen?: () => Promise<ReplicaRecords>): Promise<AppliedPosition | null> {
    if (!this.#machine.isOnDisk) return null;
    // A member rebuilds such a state machine after a failed `open`, so the state machine must be closed in any case.
    this.#isOpen ||= this.canClear;
    const records = await (reopen?.() ?? this.#machine.open((error) => this.onDamage(error)));
    this.#awaited = undefined;
    if (reopen) this.#sessions = new Sessions(this.#sessions.presumed, true);
    this.#isOpen = true;
    const position = records.get(positionKey);
    if (position === undefined) return null;
    this.#sessions.loadRecords(records);
    return decodePosition(position);
  }

  /** The file or folder of a state on disk, if the state machine names it. */
  get path(): string | undefined {
    return this.#machine.isOnDisk ? this.#machine.path : undefined;
  }

  /** Tells a state machine on disk that its state must not be used. */
  suspend(): void {
    if (this.#machine.isOnDisk) this.#machine.suspend?.();
  }

  /** Whether `clear` is possible. */
  get canClear(): boolean {
    return this.#machine.isOnDisk === true && this.#machine.clear !== undefined;
  }

  /** Whether a state on disk says that it has no data. */
  get isEmpty(): boolean {
    const machine = this.#machine;
    // A class may have a property of this name with a meaning of its own.
    if (!machine.isOnDisk || typeof machine.isEmpty !== "function") return false;
    return unlessPromise("isEmpty", machine.isEmpty()) === true;
  }

  /** Returns a state on disk to its initial state, without sessions. */
  async clear(): Promise<void> {
    if (!this.#machine.isOnDisk) return;
    this.#awaited = undefined;
    await this.#machine.clear?.();
    this.#sessions = new Sessions(this.#sessions.presumed, true);
  }

  /** The check of a state on disk; undefined if the state machine has none. */
  get verify(): (() => Iterable<number> | AsyncIterable<number>) | undefined {
    const machine = this.#machine;
    return machine.isOnDisk && machine.verify ? () => atOnce("verify", machine.verify!()) : undefined;
  }

  /** The version of the state machine, which defines which commands it can apply. */
  get version(): number {
    return this.#machine.version ?? 0;
  }

  /** The highest version whose commands and snapshots the state machine can read. */
  get readsVersion(): number {
    return this.#machine.readsVersion ?? this.version;
  }

  /** The highest version that an applied command has required. */
  get level(): number {
    return this.#level;
  }

  /** Raises `level` to the version that a snapshot's commands required, because those commands are not applied here. */
  raise(level: number): void {
    this.#level = Math.max(this.#level, level);
  }

  /** The version that a command requires. */
  versionOf(command: Uint8Array): number {
    return checkedVersion(this.#machine.versionOf?.(this.#decode(command))) ?? 0;
  }

  #decode(command: Uint8Array): Command {
    return atOnce("commands.decode", this.#machine.commands.decode(command));
  }

  urgencyOf(command: Uint8Array): Urgency | undefined {
    return unlessPromise("urgencyOf", this.#machine.urgencyOf?.(this.#decode(command)));
  }

  /** The digest of the state; undefined if the state machine has none. */
  digest(): string | undefined {
    const digest = unlessPromise("digest", this.#machine.digest?.());
    if (digest === undefined) return undefined;
    const text = String(digest);
    if (typeof digest === "object" && text.startsWith("[object "))
      warnOnce(
        "The state machine's digest must return a string or a number. With an object, different states look equal.",
      );
    return text;
  }

  /** @internal */
  get defaultDigest(): ((request: DigestRequest) => DigestSteps) | undefined {
    const machine = this.#machine;
    return machine.isOnDisk || machine.digest ? undefined : machine.defaultDigest?.bind(machine);
  }

  get sessions(): number {
    return this.#sessions.size;
  }

  /** The number of unacknowledged results that are stored for each session. */
  get answersMax(): number {
    return this.#sessions.limits.answersMax;
  }

  /**
   * Replaces the constructor's options. Call this before the first entry.
   * @internal
   */
  presumeLimits(limits: SessionLimits): void {
    this.#sessions.presumed = limits;
  }

  /**
   * How often sessions of an old log or snapshot have got the presumed limits.
   * @internal
   */
  get limitPresumptions(): number {
    return this.#sessions.presumptions;
  }

  /** If the stored results take more than `bytesMax`, returns the largest sessions. Without them, a quarter of it is free. */
  sessionsBeyond(bytesMax: number): readonly number[] | undefined {
    return this.#sessions.bytes > bytesMax ? this.#sessions.largest(0.75 * bytesMax) : undefined;
  }

  /** Applies a log entry. Throws `CommandFormatError` and errors of the state machine, which must stop the node. */
  apply(entry: Uint8Array, at: LogPosition): Outcome<Result> {
    const logged = decodeCommand(entry);
    switch (logged.kind) {
      case "plain":
        return this.#plain(logged.command, at);
      case "open":
        if (logged.limits) this.#sessions.limit(logged.limits);
        else this.#sessions.keepPresumed();
        return { type: "session", session: this.#sessions.open(logged.session ?? at.index, at) };
      case "close":
        this.#sessions.close(logged.session);
        return { type: "closed" };
      case "once":
        return this.#once(logged.session, logged.sequence, logged.answered, logged.command, at);
    }
  }

  /** Set while `step` waits for an asynchronous command. Never rejects. Do not use or replace the state until it has resolved. */
  get pending(): Promise<void> | undefined {
    return this.#awaited?.settled;
  }

  /**
   * Like `apply`, but also for long and asynchronous commands. If it returns undefined, await `pending` and call it again with the
   * same arguments.
   */
  step(entry: Uint8Array, at: LogPosition): Outcome<Result> | undefined {
    this.#mayPause = true;
    try {
      return this.apply(entry, at);
    } catch (error) {
      if (error === unfinished) return undefined;
      throw error;
    } finally {
      this.#mayPause = false;
    }
  }

  #plain(command: Uint8Array, at: LogPosition): Outcome<Result> {
    try {
      return { type: "result", result: this.#run(command, at) };
    } catch (cause) {
      if (isResultFailure(cause)) return notKept({ cause });
      throw cause;
    }
  }

  #run(command: Uint8Array, entry: LogPosition): Result {
    if (this.#awaited) {
      const { take } = this.#awaited;
      if (!take) throw unfinished;
      this.#awaited = undefined;
      return take();
    }
    const begun = this.#begun?.entry === entry ? this.#begun : undefined;
    const decoded = begun ? begun.command : this.#decode(command);
    const at = begun?.at ?? positionOf(entry);
    this.#begun = undefined;
    // The command is in the log already, so an invalid version must not stop it.
    const required = Number(unlessPromise("versionOf", this.#machine.versionOf?.(decoded))) || 0;
    // The member was rolled back after it had reported a later version.
    if (required > this.level && required > this.readsVersion)
      throw new RangeError(
        `The command needs version ${required} of the state machine, and this node has version ${this.readsVersion}. Upgrade this node.`,
      );
    this.raise(required);
    if (
      this.#mayPause &&
      unlessPromise("prepareApply", this.#machine.prepareApply?.(decoded, at)) === false
    ) {
      this.#begun = { entry, at, command: decoded };
      throw unfinished;
    }
    const result = this.#machine.apply(decoded, at);
    if (!isThenable(result) || !this.#mayPause) return result;
    this.#await(result);
    throw unfinished;
  }

  #await(result: PromiseLike<unknown>): void {
    const settled: Promise<void> = Promise.allSettled([result]).then(([end]) => {
      if (this.#awaited?.settled !== settled) return;
      this.#awaited.take = () => {
        if (end.status === "rejected") throw end.reason;
        return end.value as Result;
      };
    });
    this.#awaited = { settled };
  }

  #once(
    session: number,
    sequence: number,
    answered: number,
    command: Uint8Array,
    at: LogPosition,
  ): Outcome<Result> {
    const { results } = this.#machine;
    let failure: { readonly error: unknown } | undefined;
    let answer: Uint8Array;
    try {
      answer = this.#sessions.once(session, sequence, answered, at, () => {
        try {
          // Copy the bytes, because they may belong to the state machine.
          return new Uint8Array(encodeResult(results, this.#run(command, at)));
        } catch (error) {
          failure = { error };
          if (isResultFailure(error)) return lostResult;
          throw error;
        }
      });
    } catch (error) {
      if (failure) throw failure.error;
      return { type: "refused", error: error as Error };
    }
    if (isLostResult(answer)) return notKept(failure && { cause: failure.error });
    try {
      return { type: "result", result: results.decode(answer) };
    } catch (cause) {
      return notKept({ cause });
    }
  }

  query(query: Query): Answer {
    return this.#machine.query(query);
  }

  /**
   * Atomically stores a state on disk with its sessions and the applied position `at`. If this returns a promise, no entry may
   * be applied until the promise has resolved.
   */
  store(at: AppliedPosition): void | Promise<void> {
    if (!this.#machine.isOnDisk) return;
    const changes = this.#sessions.takeChanges();
    changes.set(positionKey, encodePosition(at));
    return this.#machine.store(changes);
  }

  /** Makes a stored state durable. */
  async sync(): Promise<void> {
    await this.trySync();
  }

  /** Makes a stored state durable. Resolves with false if the disk currently has no space for this. */
  async trySync(): Promise<boolean> {
    return !this.#machine.isOnDisk || (await this.#machine.sync()) !== false;
  }

  /** Closes a state on disk, if it is open. */
  async close(): Promise<void> {
    if (!this.#isOpen || !this.#machine.isOnDisk) return;
    this.#isOpen = false;
    await this.#machine.close();
  }

  /** Returns the length of the session table, the table, and then the chunks of the state machine. */
  snapshot(): AsyncIterable<Uint8Array> {
    const sessions = this.#sessions.save();
    const header = new Uint8Array(4 + sessions.length);
    new DataView(header.buffer).setUint32(0, sessions.length, true);
    header.set(sessions, 4);
    return withHead(header, beginSnapshot(this.#machine));
  }

  get #files(): FileTransfer | undefined {
    return this.#machine.isOnDisk ? this.#machine.fileTransfer : undefined;
  }

  /**
   * The format of the files that this replica sends and installs; undefined if it uses only snapshots. That is also the case after
   * it has received damaged files, because a sender notices its own damage only while it makes a snapshot.
   */
  get fileFormat(): string | undefined {
    return this.#refusesFiles ? undefined : this.#files?.format;
  }

  /** Like `snapshot`, but returns a length of 0, which no session table has, and then the files. Undefined if that is not possible now. */
  copyFiles(): ReturnType<FileTransfer["copy"]> {
    const chunks = atOnce("fileTransfer.copy", this.#files?.copy());
    const length = chunks?.bytes === undefined ? {} : { bytes: 4 + chunks.bytes };
    return chunks && Object.assign(withHead(new Uint8Array(4), chunks), length);
  }

  /** Replaces the state with a snapshot or a copy of files taken at `at`. Throws `SnapshotFormatError` and errors of the state machine. */
  async restore(chunks: AsyncIterable<Uint8Array>, at: AppliedPosition, signal?: AbortSignal): Promise<void> {
    this.#awaited = undefined;
    const reader = new SnapshotReader(chunks);
    try {
      const head = await reader.take(4);
      const length = new DataView(head.buffer, head.byteOffset, 4).getUint32(0, true);
      const files = this.#files;
      if (length === 0 && files) await this.#install(files, reader.rest(), at, signal);
      else await this.#restore(await reader.take(length), reader, at);
    } finally {
      // Close the source of the chunks, because the state machine may not have read all of them.
      await reader.close();
    }
  }

  async #install(
    files: FileTransfer,
    chunks: AsyncIterable<Uint8Array>,
    at: AppliedPosition,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const records = await files.install(chunks, signal).catch((error: unknown) => {
      this.#refusesFiles = true;
      throw error;
    });
    const { index, term } = decodePosition(records.get(positionKey) ?? new Uint8Array());
    if (index !== at.index || term !== at.term)
      throw new SnapshotFormatError(`The files in the snapshot of entry ${at.index} are at entry ${index}`);
    this.#sessions.loadRecords(records);
  }

  async #restore(table: Uint8Array, reader: SnapshotReader, at: AppliedPosition): Promise<void> {
    try {
      this.#sessions.load(table);
    } catch {
      throw new SnapshotFormatError("The session table of a snapshot cannot be decoded");
    }
    if (!this.#machine.isOnDisk) {
      const pieces = reader.rest();
      return this.#machine.restore(this.#machine.restoresInPieces ? pieces : inOnePiece(pieces));
    }
    const records = this.#sessions.records();
    records.set(positionKey, encodePosition(at));
    await this.#machine.restore(reader.rest(), records);
  }
}

/** Callers pass whole entries, whose other fields differ between members. */
function positionOf({ index, time, term }: LogPosition): LogPosition {
  return term === undefined ? { index, time } : { index, time, term };
}

function notKept(options: ErrorOptions | undefined): Outcome<never> {
  return { type: "refused", error: new ResultNotKeptError(options) };
}

/** More bytes than this might not fit into a string. */
const pieceBytesMax = 2 ** 29;

/**
 * Joins the chunks of a snapshot, unless they are too large for a string. Many state machines write their state as a single
 * chunk and expect a single chunk in `restore`, but a larger snapshot is stored in several chunks.
 */
export async function* inOnePiece(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  let held: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of chunks) {
    held.push(chunk);
    bytes += chunk.length;
    if (bytes <= pieceBytesMax) continue;
    yield* held;
    held = [];
  }
  if (held.length > 0) yield joined(held);
}

const positionKey = "position";

/** Index, term, time: float64 each, little endian. */
function encodePosition({ index, term, time }: AppliedPosition): Uint8Array {
  return encodeNumbers([index, term, time]);
}

function decodePosition(bytes: Uint8Array): AppliedPosition {
  if (bytes.length !== 24) throw new RecordFormatError(positionKey);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const [index, term, time] = [view.getFloat64(0, true), view.getFloat64(8, true), view.getFloat64(16, true)];
  if (![index, term, time].every((value) => Number.isSafeInteger(value) && value >= 0))
    throw new RecordFormatError(positionKey);
  return { index, term, time };
}
