import { checkEncoding, checkFunction, checkReturned, checkVersion, rangeError } from "../arguments.ts";
import { type Cursor, type CursorSide, cursorAt, indexOfCursor } from "./cursor.ts";
import type { ApplyReport, Engine } from "./engine.ts";
import type { ChangeListener, Changes, Joinable, Step } from "./events/changes.ts";
import { type ShownContent, watch } from "./events/watch.ts";
import type { EncodeOptions } from "./formats/body.ts";
import { contentAt, difference } from "./history/time-travel.ts";
import { type GroupingUndo, type Undoable, UndoHistory, type UndoOptions } from "./undo/undo.ts";
import type { Tally, Version } from "./version.ts";

/**
 * Replication of texts, rich texts and lists. Replicas that have applied the same updates have the same state, regardless of
 * the order and of duplicates.
 */
export interface Replicated {
  /** The id of this writer. */
  readonly replica: string;
  /**
   * Returns the local operations since the last call, to send to all other replicas, together with remote operations received
   * in between. Returns undefined if there are no new local operations.
   */
  takeUpdate(): Uint8Array | undefined;
  /** Returns the operations that a replica at `version` lacks, in time proportional to their number. */
  updateSince(version: Version): Uint8Array;
  /**
   * Applies all updates or none. Updates that depend on missing operations are buffered and reported. Throws CorruptBytesError,
   * InvalidUpdateError, ReplicaReusedError, LimitExceededError or PendingFullError without changing anything. Listener errors
   * are thrown after everything has been applied.
   */
  apply(updates: Uint8Array | readonly Uint8Array[]): ApplyReport;
  /** The operations that this replica has seen. */
  version(): Version;
  /** The size of pending updates, in bytes. */
  readonly pendingBytes: number;
  /** Encodes the whole state for storage. Equal states have equal bytes. */
  encode(options?: EncodeOptions): Uint8Array;
}

/** What all sequences have in common; `Inserted` is a string or an array of values. */
export interface Editable<Inserted> {
  /** The number of elements: UTF-16 code units or values. */
  readonly length: number;
  /**
   * Runs several edits and reports them as one event. There is no rollback: if `edits` throws, earlier edits are kept and
   * reported. The error is then rethrown, with listener errors in its property `suppressed`. Throws InvalidArgumentError if
   * `edits` returns a promise, because a transaction ends when the function returns.
   */
  transact<T>(edits: () => T): T;
  /**
   * Registers a listener for every transaction and applied update; returns a function that removes the listener. All listeners
   * receive all events in order. If a listener changes the content, the new event is delivered after all listeners have
   * received the earlier events. Listeners may cause up to 65,536 events in a row. Listener errors are thrown by the
   * (outermost) call that caused the event, after all listeners were notified; several errors are combined in an
   * AggregateError.
   */
  onChange(listener: ChangeListener<Inserted>): () => void;
  /** Starts an undo history for local transactions. */
  trackUndo(options?: UndoOptions): GroupingUndo;
  /** A position that stays next to the same element while the sequence changes. */
  cursorAt(index: number, side?: CursorSide): Cursor;
  /** The current index of a cursor; undefined if the cursor's element has not arrived yet, or a document has since discarded its history. */
  indexOf(cursor: Cursor): number | undefined;
}

/**
 * Access to earlier versions. Without the option `history`, content that has since been removed is missing. Throws
 * UnknownVersionError if this replica lacks operations in the version.
 */
export interface TimeTravel<Inserted> {
  /** The content at a version. O(n). */
  at(version: Version): Inserted;
  /** The steps from one version to another, forwards or backwards, to show or revert changes. O(n). */
  diff(before: Version, after: Version): readonly Step<Inserted>[];
}

/** The parts of a text or list that are created when it is first edited or observed. */
export interface Started<Inserted extends Joinable> {
  readonly engine: Engine;
  readonly changes: Changes<Inserted>;
}

/** The base of all sequences: delegates replication to the engine. */
export abstract class EngineReplica<Inserted extends Joinable> implements Replicated, Undoable<Inserted> {
  #start: (() => Started<Inserted>) | undefined;
  #started: Started<Inserted> | undefined;

  /** `start` is called on first use. */
  constructor(start: () => Started<Inserted>) {
    this.#start = start;
  }

  protected get engine(): Engine {
    return this.internals().engine;
  }

  protected get changes(): Changes<Inserted> {
    return this.internals().changes;
  }

  /** Documents call this too, because a document replicates several sequences together. */
  internals(): Started<Inserted> {
    if (this.#started === undefined) {
      this.#started = this.#start!();
      // The function may hold the bytes from which the text was loaded.
      this.#start = undefined;
    }
    return this.#started;
  }

  get replica(): string {
    return this.engine.sequence.replicas.id(this.engine.self);
  }

  get length(): number {
    return this.engine.sequence.length;
  }

  get pendingBytes(): number {
    return this.engine.pendingBytes;
  }

  takeUpdate(): Uint8Array | undefined {
    return this.engine.takeUpdate();
  }

  updateSince(version: Version): Uint8Array {
    checkVersion(version);
    return this.engine.updateSince(version);
  }

  apply(updates: Uint8Array | readonly Uint8Array[]): ApplyReport {
    const { engine, changes } = this.internals();
    const before = changes.begin("remote");
    try {
      return engine.apply(updates);
    } finally {
      changes.end("remote", before);
    }
  }

  version(): Version {
    return this.engine.reportedVersion();
  }

  tally(): Tally | undefined {
    return this.engine.tally();
  }

  /** The number of operations of a replica. */
  countOf(replica: string): number {
    const { log, replicas } = this.engine.sequence;
    const known = replicas.find(replica);
    return known === undefined ? 0 : log.next(known);
  }

  get writers(): number {
    return this.engine.sequence.log.writers;
  }

  encode(options: EncodeOptions = {}): Uint8Array {
    checkEncoding(options);
    return this.engine.encode(options);
  }

  transact<T>(edits: () => T): T {
    checkFunction("transact", edits);
    return this.changes.hold("local", () => checkReturned(edits()));
  }

  onChange(listener: ChangeListener<Inserted>): () => void {
    return this.changes.listen(listener);
  }

  cursorAt(index: number, side: CursorSide = "left"): Cursor {
    this.checkRange(index, index);
    return cursorAt(this.engine.sequence, index, side);
  }

  indexOf(cursor: Cursor): number | undefined {
    return indexOfCursor(this.engine.sequence, cursor);
  }

  trackUndo(options: UndoOptions = {}): GroupingUndo {
    return new UndoHistory(this, this.engine, options, (recorder) => this.changes.record(recorder));
  }

  abstract insertBehind(replica: number, seq: number, content: Inserted): void;

  abstract remove(index: number, count: number): void;

  indexOfElement(replica: number, seq: number): number | undefined {
    return this.engine.sequence.indexOf(replica, seq);
  }

  protected checkRange(from: number, to: number): void {
    const areIndexes = Number.isSafeInteger(from) && Number.isSafeInteger(to);
    if (!areIndexes || from < 0 || to < from || to > this.length) throw rangeError(from, to, this.length);
  }

  /** Throws unless there are `count` elements from `from` on. Also rejects strings, which `+` would concatenate. */
  protected checkStretch(from: number, count: number): void {
    if (typeof from !== "number" || typeof count !== "number") throw rangeError(from, count, this.length);
    this.checkRange(from, from + count);
  }

  /** Keeps Vue from wrapping this object in a proxy, which cannot reach private fields. */
  get [Symbol.toStringTag](): string {
    return "Replica";
  }
}

/** The base of texts and lists, which can show earlier versions. */
export abstract class EngineSequence<Inserted extends Joinable>
  extends EngineReplica<Inserted>
  implements TimeTravel<Inserted>
{
  protected readonly content: ShownContent<Inserted>;

  constructor(open: () => Engine, content: ShownContent<Inserted>, history: boolean) {
    super(() => {
      const engine = open();
      return { engine, changes: watch(engine.sequence, content, history) };
    });
    this.content = content;
  }

  at(version: Version): Inserted {
    checkVersion(version);
    return contentAt(this.engine.sequence, this.content, version);
  }

  diff(before: Version, after: Version): readonly Step<Inserted>[] {
    for (const version of [before, after]) checkVersion(version);
    return difference(this.engine.sequence, this.content, before, after);
  }
}
