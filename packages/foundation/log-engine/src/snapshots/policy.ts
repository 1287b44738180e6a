import type { Cancel } from "@coterie/ports";
import { diskRoomOf } from "@coterie/storage";
import { isDiskFull } from "@coterie/storage/errors";
import { allowanceOf, type Rate } from "../allowance.ts";
import type { LeaderInspection } from "../consensus.ts";
import type { AnyOrderingCore } from "../core/ordering-core.ts";
import type { SnapshotMeta } from "../gen/log.ts";
import type { Applier } from "../node/applying/applier.ts";
import type { OpenedLog } from "../node/open.ts";
import type { CapturedState, Snapshots } from "./exchange.ts";
import { SnapshotFailures } from "./failures.ts";

export interface SnapshotPolicyParts {
  readonly core: AnyOrderingCore;
  readonly applier: Applier;
  readonly snapshots: Snapshots;
  /** Called when the state up to this index is durable, in a snapshot or on disk. */
  readonly taken: (index: number) => void;
  readonly failed: (error: Error) => void;
  /** Whether a snapshot should wait, unless it is due to the size of the log or was asked for. */
  readonly shouldWait?: () => boolean;
}

/**
 * By default, a snapshot writes at most this many bytes for each entry since the previous one. To apply an entry again takes
 * about as long as to restore this many bytes, so the log at most doubles the duration of a restart.
 */
const bytesPerEntry = 256;
/** While a snapshot is taken, the log may grow by at least this much. */
const headroomBytesMin = 8 * 2 ** 20;
/** A sole member takes an early snapshot if its state and its later entries are smaller than this. */
const earlyBytesMax = 8 * 2 ** 20;
/** It does so after this time without a command. */
const quietMs = 500;
/** Such a snapshot counts as at least this many bytes, because each has its own file. A host takes one a second on average. */
const quietBytesMin = 100_000;
const quietRate: Rate = { perMs: quietBytesMin / 1_000, savingsMax: 64 * quietBytesMin };
/** The pause after a snapshot for which the disk had no room. */
const fullDiskMs = 2_000;

/**
 * Decides when a member takes a snapshot of its own state, and compacts the log afterwards. A state machine on disk is synced
 * instead, and the position up to which it is durable is marked in the journal.
 */
export class SnapshotPolicy {
  readonly #opened: OpenedLog;
  readonly #parts: SnapshotPolicyParts;
  readonly #failures: SnapshotFailures;
  /** Set during the pause after the state machine has failed to make a snapshot. */
  #cancelRetry: Cancel | undefined;
  #cancelQuiet: Cancel | undefined;
  #lastCommand = 0;
  #closed = false;
  /** A snapshot is due as soon as it can include this index. */
  #hurried = 0;
  /** A snapshot is due as long as this damaged snapshot is the latest. */
  #damaged: object | undefined;
  /** The value of `incompleteStarts` at the last snapshot. */
  #restoresCovered = 0;
  #marking: Promise<void> | null = null;
  /** Whether the next compaction keeps no trailing entries. */
  #isShedding = false;
  /** Whether the state machine has declined the last sync. It may need further commands to free space. */
  #isDeclined = false;
  #noRoom: { readonly error: Error; readonly retryAt: number } | undefined;

  constructor(opened: OpenedLog, parts: SnapshotPolicyParts) {
    this.#opened = opened;
    this.#parts = parts;
    this.#failures = new SnapshotFailures(opened.host, opened.options.group);
  }

  /** The position up to which this member's state is durable, in a snapshot or on disk. */
  get latest(): SnapshotMeta | null {
    const { snapshots, journal } = this.#opened.durable;
    const snapshot = snapshots.latest?.meta ?? null;
    const { marked } = journal;
    return (marked?.index ?? 0) > (snapshot?.index ?? 0) ? marked : snapshot;
  }

  get index(): number {
    return this.latest?.index ?? 0;
  }

  /** Whether snapshots lag so far behind the committed entries that the member must take no further commands. */
  get isBehind(): boolean {
    const { log, commitIndex } = this.#parts.core.inspection;
    const from = Math.max(this.index, log.base.index);
    if (this.#isDeclined || commitIndex <= from) return false;
    const due = this.#dueBytes;
    return (
      log.bytesBetween(from, Math.min(commitIndex, log.lastIndex)) >= due + Math.max(due, headroomBytesMin)
    );
  }

  /** Whether the member is taking a snapshot to make room. */
  get isShedding(): boolean {
    return this.#isShedding && (this.#marking !== null || this.#opened.durable.snapshots.isWriting);
  }

  /** Set if the disk had no room for the last snapshot. */
  get lack(): Error | undefined {
    return this.#noRoom?.error;
  }

  get #stateBytes(): number {
    return this.#opened.replica.isOnDisk ? 0 : this.#opened.durable.snapshots.bytes;
  }

  get #dueBytes(): number {
    return Math.max(this.#opened.limits.snapshotBytes, this.#stateBytes);
  }

  /** Called when the disk is full. Shortens the log, with a new snapshot if that takes less space than it frees. */
  shed(): void {
    const { applier, core } = this.#parts;
    if (this.#closed || applier.isRestoring) return;
    const { log } = core.inspection;
    const { index } = applier.position;
    this.#compact(Math.min(this.index, index), false);
    const from = Math.max(this.index, log.base.index);
    if (this.#isShedding || index <= from || log.bytesBetween(from, index) <= this.#stateBytes) return;
    this.#isShedding = true;
    this.hurry(index);
  }

  /** Called after entries were applied. If the log has become long, takes a snapshot while more entries are applied. */
  applied(): void {
    const { replica, durable } = this.#opened;
    const { applier, snapshots } = this.#parts;
    durable.snapshots.needed?.onApplied();
    if (this.#closed || applier.isRestoring) return;
    // A new leader may have sent entries instead of the rest of a copy.
    if (replica.isOnDisk && durable.snapshots.isWriting) snapshots.abandonStale();
    if (!this.#logIsLong(applier.position.index)) return this.#takeWhenQuiet();
    if (replica.isOnDisk) return this.#beginMark();
    if (durable.snapshots.isWriting) return snapshots.abandonStale();
    if (this.#noRoom && this.#opened.host.clock.now() < this.#noRoom.retryAt) return;
    if (this.#cancelRetry) return;
    const meta = this.#meta();
    try {
      const chunks = this.#failures.watch(replica.snapshot());
      const restores = this.#opened.incompleteStarts?.() ?? 0;
      snapshots.take(meta, chunks).then(() => {
        this.#restoresCovered = restores;
        this.#taken(meta.index);
      }, this.#notTaken);
    } catch (error) {
      this.#notTaken(this.#failures.note(error) as Error);
    }
  }

  readonly #notTaken = (error: Error): void => {
    const { host } = this.#opened;
    const pauseMs = this.#closed ? undefined : this.#failures.report(error, "the log grows");
    if (pauseMs !== undefined) {
      this.#cancelRetry = host.clock.wake(host.clock.now() + pauseMs, () => {
        this.#cancelRetry = undefined;
        this.hurry(this.#hurried);
      });
      return;
    }
    if (!isDiskFull(error) || !diskRoomOf(host)) return this.#parts.failed(error);
    if (!this.#noRoom)
      host.warn(`A snapshot of group ${this.#opened.options.group} has to wait for room: ${error.message}`);
    this.#noRoom = { error, retryAt: host.clock.now() + fullDiskMs };
  };

  /** Takes a snapshot that includes `index`, however short the log is, unless there is one. */
  hurry(index: number): void {
    this.#hurried = Math.max(this.#hurried, index);
    this.#parts.applier.whenStored(() => this.#parts.applier.isSuspended || this.applied());
  }

  /** Replaces the latest snapshot, whose file is damaged, with a snapshot of the current state. */
  replaceLatest(): void {
    this.#damaged = this.#opened.durable.snapshots.latest ?? undefined;
    this.hurry(this.#hurried);
  }

  /** Called when the copy of a state machine on disk is no longer needed. Marks the state, after which the copy is deleted. */
  release(): void {
    const { replica, durable } = this.#opened;
    const { applier } = this.#parts;
    if (!replica.isOnDisk) return;
    applier.whenStored(() => {
      if (this.#closed || applier.isSuspended) return;
      if (durable.snapshots.latest && applier.position.index >= this.index) this.#beginMark();
    });
  }

  #beginMark(): void {
    this.#marking ??= this.#mark().catch((error: Error) => {
      this.#parts.failed(error);
      // After a repair, the new state is marked again.
      if (this.#parts.applier.isSuspended) this.#marking = null;
    });
  }

  /** The position of the current state, with the group's members at that position. */
  #meta(): SnapshotMeta {
    const { index, term, time } = this.#parts.applier.position;
    const { configuration, index: configurationIndex } = this.#parts.core.membersAt(index);
    const { level } = this.#opened.replica;
    return { index, term, time, configuration, configurationIndex, ...(level > 0 ? { version: level } : {}) };
  }

  /**
   * Syncs the state machine and marks its position. All applied changes are already stored. Crash points, after the protocol's
   * name: `:before-sync`, `:before-mark`, `:after-mark`.
   */
  async #mark(): Promise<void> {
    const { host, protocol, replica, durable } = this.#opened;
    const { name } = protocol;
    const meta = this.#meta();
    const restores = this.#opened.incompleteStarts?.() ?? 0;
    host.reach(`${name}:before-sync`);
    // A repair may need the log.
    this.#isDeclined = !(await replica.trySync());
    // The state machine may need further commands to free space, and a member that sheds takes none.
    if (this.#isDeclined) this.#isShedding = false;
    if (this.#isDeclined || this.#parts.applier.isSuspended) {
      this.#marking = null;
      return;
    }
    host.reach(`${name}:before-mark`);
    await durable.journal.mark(meta);
    host.reach(`${name}:after-mark`);
    await durable.refused?.remove();
    // Until now, the copy has shown which version a restored state needs.
    await durable.required.ensure(meta.version ?? 0);
    await this.#parts.snapshots.dropCopies(meta.index);
    this.#marking = null;
    this.#restoresCovered = restores;
    this.#taken(meta.index);
  }

  /**
   * Captures the state, as files if their format is given. Resolves with null during a repair, while the state's position is before
   * the known configurations, and if the files cannot be copied now.
   */
  capture(fileFormat?: string): Promise<CapturedState | null> {
    const { replica } = this.#opened;
    const { applier } = this.#parts;
    return new Promise((resolve, reject) =>
      applier.whenStored(() => {
        try {
          if (applier.isSuspended || applier.position.index < this.index) return resolve(null);
          const meta = this.#meta();
          if (fileFormat === undefined) return resolve({ meta, chunks: replica.snapshot() });
          const chunks = replica.copyFiles();
          resolve(chunks ? { meta: { ...meta, fileFormat }, chunks } : null);
        } catch (error) {
          reject(error);
        }
      }),
    );
  }

  #taken(index: number): void {
    if (this.#closed) return;
    this.#compact(index, !this.#isShedding);
    this.#isShedding = false;
    this.#noRoom = undefined;
    this.#parts.taken(index);
    this.#takeWhenQuiet();
  }

  #compact(index: number, keepsTrail: boolean): void {
    const { limits, durable } = this.#opened;
    const { core } = this.#parts;
    const { log } = core.inspection;
    if (index > log.base.index) {
      // A new member must begin from the snapshot, because the first entry lacks the added fields, the list of fields or the limits.
      const first = this.#opened.usesAddedFields?.() || this.#restoresCovered > 0 ? 1 : 0;
      const trail = keepsTrail
        ? Math.max(first, index - limits.trailingEntries, log.reachBack(index, limits.trailingBytes))
        : index;
      const { needed } = durable.snapshots;
      const kept = needed ? Math.max(needed.index, log.reachBack(index, needed.bytesMax)) : trail;
      core.compact(Math.min(trail, kept), durable.snapshots.bytes);
      // A new leader would keep that entry for a member that has not answered yet.
      if (Math.min(first, kept) > log.base.index) core.compactFully?.(first);
    }
  }

  /** Whether a snapshot is due. With a large state in memory, the log must grow more before the state is written again. */
  #logIsLong(index: number): boolean {
    const { limits, options, durable, replica, usesAddedFields } = this.#opened;
    const { core } = this.#parts;
    const from = this.index;
    const stateBytes = this.#stateBytes;
    const entries = options.snapshotEntries ?? Math.max(limits.snapshotEntries, stateBytes / bytesPerEntry);
    if (index - from >= entries && !this.#parts.shouldWait?.()) return true;
    if (from < this.#hurried && index >= this.#hurried) return true;
    if (index >= from && durable.snapshots.latest === this.#damaged) return true;
    // The next release needs a snapshot that lists the fields, to tell its new ones from deleted ones.
    // A new member needs one with the limits of old sessions.
    const lacksFields = (this.#opened.incompleteStarts?.() ?? 0) > this.#restoresCovered;
    if (lacksFields && index >= Math.max(1, from)) return true;
    const { log } = core.inspection;
    if (index <= from || from < log.base.index) return false;
    // A later release may no longer have these fields in its initial state, and could not apply their commands again.
    if (usesAddedFields?.() && replica.level > (this.latest?.version ?? 0)) return true;
    return log.bytesBetween(from, index) >= this.#dueBytes;
  }

  /**
   * A sole member takes a snapshot early, so that an edit of `apply` affects only later commands. Among several members, that would
   * hide the edit until their states differ.
   */
  get #takesEarly(): boolean {
    const { machineFields } = this.#opened;
    const { log, members } = this.#parts.core.inspection as Partial<LeaderInspection>;
    const { index } = this.#parts.applier.position;
    if (!log || members?.all.length !== 1 || !machineFields?.allowsEarlySnapshot?.()) return false;
    if (this.#lastCommand <= this.index || index > log.lastIndex || this.index < log.base.index) return false;
    return this.#stateBytes + log.bytesBetween(this.index, index) <= earlyBytesMax;
  }

  /** Called after each command. */
  commanded(index: number): void {
    this.#lastCommand = index;
  }

  #takeWhenQuiet(): void {
    if (this.#cancelQuiet || !this.#takesEarly) return;
    const seen = this.#lastCommand;
    this.#afterQuiet(quietMs, () => {
      if (seen !== this.#lastCommand || !this.#takesEarly) return this.#takeWhenQuiet();
      const allowance = allowanceOf(this.#opened.host, quietRate);
      const waitMs = allowance.reserve(Math.max(quietBytesMin, this.#stateBytes));
      this.#afterQuiet(waitMs, () => this.#takesEarly && this.hurry(this.#lastCommand));
    });
  }

  #afterQuiet(ms: number, next: () => unknown): void {
    const { clock } = this.#opened.host;
    this.#cancelQuiet = clock.wake(clock.now() + ms, () => {
      this.#cancelQuiet = undefined;
      next();
    });
  }

  /** Called when a member has closed between two entries. */
  async takeLast(): Promise<void> {
    const { replica, durable } = this.#opened;
    if (!this.#takesEarly || durable.snapshots.needed) return;
    try {
      await durable.snapshots.write(this.#meta(), replica.snapshot());
    } catch {
      // The log has all commands, and the next start checks their replay.
    }
  }

  /** Resolves once the current sync has ended, if there is one. */
  async idle(): Promise<void> {
    await this.#marking;
  }

  /** Resolves once the state machine and the journal are no longer used here. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#cancelRetry?.();
    this.#cancelQuiet?.();
    await (diskRoomOf(this.#opened.host)?.unlessStuck(this.#marking) ?? this.#marking);
  }
}
