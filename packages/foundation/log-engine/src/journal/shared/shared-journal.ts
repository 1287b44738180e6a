import { type Host, journalExtent } from "@coterie/node-kit";
import type { Cancel, Disk } from "@coterie/ports";
import {
  type DiskRoom,
  diskRoomOf,
  isDamage,
  type Journal,
  type NewRecord,
  openJournal,
  recordLength,
} from "@coterie/storage";
import { SharedRecord } from "../../gen/log.ts";
import { groupsFolder, type Protocol } from "../../protocol.ts";
import { type Abandon, JournalRepair, type RepairLink } from "../journal-repair.ts";
import { protocolNames, refuseOtherProtocols } from "../other-protocols.ts";
import { type NewSharedRecord, writeSharedRecord } from "../record-formats.ts";
import { RecordWriter } from "../record-writer.ts";
import { JournalShare } from "./journal-share.ts";
import { Part } from "./part.ts";

export interface SharedJournalOptions {
  readonly protocol: Protocol;
  readonly segmentBytes: number;
  /** The longest record of any group. */
  readonly recordBytesMax: number;
  /** Above this size, records in the older half that are still needed are moved to the end. */
  readonly bytesMax: number;
}

/**
 * The host's epoch when a shared journal was last opened on each disk. If a process opens the journal again, its groups may have
 * used ids of this epoch already.
 */
const openedIn: WeakMap<Disk, number> = new WeakMap();

/** The part of a host that the journal needs. */
export type JournalHost = Pick<Host, "disk" | "epoch" | "reach" | "fail" | "health" | "restoredAt"> &
  Partial<Pick<Host, "id" | "clock">>;

/** How much of the journal is kept in memory between startup and the opening of its groups. The rest is read again. */
const foundBytesMax = 268_435_456;
const moveBytes = 262_144;
/** Scattered records from up to this many reads are moved with one sync. */
const readsMax = 32;
/** A group needs no more records than this after a snapshot, or if it is nearly idle. */
const fewRecords = 64;
/** How many groups write a snapshot at a time during a repair. */
const abandoningMax = 16;
/** How many bytes of an append go into one record. */
const shareBytesMax = 262_144;

/**
 * One journal for all groups. Writes from the same turn share a sync. Each record contains its group's name and its number
 * within the group.
 *
 * Disk space can only be freed at the front, so a group that seldom writes would keep everything that other groups have written
 * since. Once the journal exceeds `bytesMax`, records at the front that are still needed are written again at the end, with the
 * same numbers. The next start sorts the records by number.
 */
export class SharedJournal implements AsyncDisposable {
  readonly #host: JournalHost;
  readonly #options: SharedJournalOptions;
  readonly #journal: Journal;
  readonly #parts: Map<string, Part>;
  /** Groups that had their own folder of any protocol when this journal was opened. */
  readonly #elsewhere: ReadonlySet<string>;
  /** Whether this process has had the journal open before. Even a group without records may then have used the host's epoch. */
  #isReopened = false;
  readonly #repair: JournalRepair | undefined;
  /** The parts that the open groups take in a repair. */
  readonly #members: Set<Abandon> = new Set();
  #tidyAt: number;
  /** How large the journal may become before it is compacted. */
  #limit: number;
  #tidying: Promise<void> | null = null;
  /** The end of the journal and the moved bytes when `#tidying` began. */
  #began = { end: 0, movedBytes: 0 };
  #tidiesAgain = false;
  /** After the disk was found full, space is freed without delay until the journal has reached this position. */
  #shortUntil = 0;
  readonly #room: DiskRoom | undefined;
  readonly #stopListening: Cancel | undefined;
  #closed = false;
  readonly #writer: RecordWriter<NewSharedRecord> = new RecordWriter(writeSharedRecord);
  readonly #counters = { moved: 0, movedBytes: 0 };

  private constructor(
    host: JournalHost,
    options: SharedJournalOptions,
    journal: Journal,
    parts: Map<string, Part>,
    elsewhere: ReadonlySet<string>,
  ) {
    this.#elsewhere = elsewhere;
    this.#host = host;
    this.#options = options;
    this.#journal = journal;
    this.#parts = parts;
    this.#tidyAt = journal.end + options.segmentBytes;
    this.#limit = options.bytesMax;
    this.#room = diskRoomOf(host);
    this.#stopListening = this.#room?.onShortage(() => {
      this.#shortUntil = journal.end + options.segmentBytes;
      this.#tidyIfShort();
    });
    const { id = "", health } = host;
    const abandon = (position: number, damage: Error): Promise<void> => this.#abandon(position, damage);
    this.#repair =
      health &&
      new JournalRepair({ host: { id, fail: (error) => host.fail(error) }, health, journal, abandon });
  }

  /** Reads the whole journal once. Throws the disk's errors. */
  static async open(host: JournalHost, options: SharedJournalOptions): Promise<SharedJournal> {
    const parts = new Map<string, Part>();
    let held = 0;
    const folder = `${groupsFolder(options.protocol)}/journal`;
    await refuseOtherProtocols(
      host.disk,
      options.protocol,
      "A journal of many groups",
      (name) => `${groupsFolder({ name })}/journal`,
    );
    const elsewhere = await Promise.all(protocolNames.map((name) => host.disk.list(name)));
    const journal = await openJournal(host.disk, {
      folder,
      identity: folder,
      segmentBytes: options.segmentBytes,
      recordBytesMax: options.recordBytesMax + recordOverheadBytes,
      // Every group limits its pending writes, so the journal needs no limit.
      pendingBytesMax: 2 ** 31 - 1,
      clock: host.clock,
      extent: journalExtent(host),
      room: diskRoomOf(host),
      replayReuses: true,
      replay: (bytes, position) => {
        held += bytes.length;
        const record = SharedRecord.decode(bytes);
        partOf(parts, record.group).found(
          record,
          position,
          bytes.length,
          held <= foundBytesMax ? bytes : undefined,
        );
      },
    });
    const isReopened = openedIn.get(host.disk) === host.epoch;
    // An offline recovery has the epoch 0, and must not hide that this process has opened the journal.
    if (host.epoch > 0) openedIn.set(host.disk, host.epoch);
    for (const part of parts.values()) part.settle();
    const shared = new SharedJournal(host, options, journal, parts, new Set(elsewhere.flat()));
    shared.#isReopened = isReopened;
    return shared;
  }

  /** Groups that have records in this journal. */
  get groups(): string[] {
    return [...this.#parts.values()].filter((part) => !part.isEmpty).map(({ group }) => group);
  }

  /** Groups that were destroyed, as far as the journal knows. */
  get destroyed(): string[] {
    return [...this.#parts.values()].filter((part) => part.isDestroyed).map(({ group }) => group);
  }

  /**
   * Counts how often this node has opened a group. Increases with every process start and whenever a process reopens the group.
   */
  epoch(group: string): number {
    return this.#host.epoch + partOf(this.#parts, group).reopened;
  }

  /** Opens a group's share of this journal instead of a separate journal. `closed` is called when the share is closed. */
  opener(group: string, closed: () => void): typeof openJournal {
    return async (_disk, { replay }) => {
      const part = partOf(this.#parts, group);
      if (part.isEmpty && this.#elsewhere.has(group))
        for (const files of ["journal", "snapshots"])
          await refuseOtherProtocols(
            this.#host.disk,
            this.#options.protocol,
            `Group ${group}`,
            (name) => `${name}/${group}/${files}`,
          );
      const write = (sequence: number, records: readonly NewRecord[]): Promise<number> =>
        this.#append(part, sequence, records, false);
      if (this.#mayHaveBeenOpen(part)) {
        // This must be durable before the group sends anything, so that the count is never reused.
        part.reopened++;
        await write(part.isEmpty ? part.revive() : part.number(), []);
      }
      part.wasOpen = true;
      const share = new JournalShare({
        errors: this.#options.protocol.errors,
        clock: this.#host.clock,
        journal: this.#journal,
        part,
        write,
        recordBytesMax: Math.min(this.#options.recordBytesMax, shareBytesMax),
        repairWith: (abandon) => this.#repairWith(abandon),
        room: this.#room,
        isCrowded: () => this.#isCrowded,
        trimmed: () => this.#tidyIfShort(),
        closed,
      });
      await share.replay(replay);
      return share;
    };
  }

  #mayHaveBeenOpen(part: Part): boolean {
    return part.wasOpen || this.#isReopened;
  }

  /** Voids all records of a group. Resolves once that is durable. */
  async destroy(group: string): Promise<void> {
    const part = partOf(this.#parts, group);
    const sequence = part.destroy();
    await this.#append(part, sequence, [], true);
  }

  /** Called when a group has got its first snapshot. If it still counted as destroyed, the next start would delete that. */
  async revive(group: string): Promise<void> {
    const part = this.#parts.get(group);
    if (part?.isDestroyed) await this.#append(part, part.revive(), [], false);
  }

  /**
   * Called when a destroyed group has no data left. The record that voided the group is then only needed for its count of
   * reopenings, which is added to the host's epoch. The host's epoch increases with each start, so each start can reduce the
   * count by one. At 0, the record is dropped.
   */
  forget(group: string): void {
    const part = partOf(this.#parts, group);
    if (!part.isDestroyed) return;
    const wasOpen = this.#mayHaveBeenOpen(part);
    const reopened = wasOpen ? part.reopened : part.reopened - 1;
    if (reopened <= 0) part.trim(part.next);
    else if (!wasOpen)
      this.#append(part, part.destroy(), [], true, reopened).catch((error: Error) => this.#host.fail(error));
  }

  async #append(
    part: Part,
    sequence: number,
    records: readonly NewRecord[],
    destroyed: boolean,
    reopened: number = part.reopened,
  ): Promise<number> {
    const { group } = part;
    const encoded = this.#writer.encode([{ group, sequence, records, destroyed, reopened }]);
    const length = recordLength(encoded[0]!);
    part.placed(sequence, await this.#journal.append(encoded), length);
    if (this.#journal.end >= this.#tidyAt) this.#beginTidying();
    return sequence;
  }

  /** Above the limit, the groups may only write in proportion to the progress of the compaction. */
  get #isCrowded(): boolean {
    if (this.#tidying === null) return false;
    const { start, end } = this.#journal;
    const moved = this.#counters.movedBytes - this.#began.movedBytes;
    const written = end - this.#began.end - moved;
    return end - start > this.#limit && written > this.#options.segmentBytes + moved / 2;
  }

  #tidyIfShort(): void {
    if (this.#journal.end >= this.#shortUntil) return;
    this.#tidiesAgain = true;
    this.#beginTidying();
  }

  #beginTidying(): void {
    if (this.#tidying !== null || this.#closed) return;
    this.#tidiesAgain = false;
    this.#began = { end: this.#journal.end, movedBytes: this.#counters.movedBytes };
    this.#tidying = this.#tidy()
      .catch((error: Error) => {
        if (this.#repair && isDamage(error)) void this.#repair.repair(error);
        else if (!this.#closed) this.#host.fail(error);
      })
      .finally(() => {
        this.#tidying = null;
        if (this.#tidiesAgain) this.#beginTidying();
      });
  }

  /** Frees disk space, in parallel with the writes. */
  async #tidy(): Promise<void> {
    const { segmentBytes, bytesMax } = this.#options;
    this.#tidyAt = this.#journal.end + segmentBytes;
    await this.#trim();
    const { start, end } = this.#journal;
    if (end - start <= this.#limit || end < this.#shortUntil) return this.#moveFew();
    const before = this.#counters.movedBytes;
    const scanned = (await this.#moveUntil((start + end) / 2)) - start;
    await this.#trim();
    // If most records are still needed, compaction gains little. So the journal may be twice as large as the needed part.
    const moved = this.#counters.movedBytes - before;
    const needed = (end - start) * Math.min(1, moved / Math.max(1, scanned));
    this.#limit = Math.max(bytesMax, 2 * needed);
    this.#tidyAt = this.#journal.end + Math.max(segmentBytes, moved);
  }

  /**
   * Moves a few records from the front, even below the limit. Otherwise one quiet group would keep the journal at its limit, and
   * each start would read all of it.
   */
  async #moveFew(): Promise<void> {
    const { segmentBytes } = this.#options;
    const { start, end } = this.#journal;
    const isShort = end < this.#shortUntil;
    if (end - start <= (isShort ? 1 : 3) * segmentBytes) return;
    const until = isShort ? Math.max(start + segmentBytes, end - segmentBytes) : end - 2 * segmentBytes;
    // On a full disk, moves must leave room for the records with which the groups shorten their logs.
    if (isShort && this.#positionsBefore(until).length > fewRecords * this.#parts.size) return;
    await this.#moveUntil(until, segmentBytes / 16);
    await this.#trim();
  }

  async #trim(): Promise<void> {
    if (!this.#closed) await this.#journal.trim(Math.min(this.#journal.end, this.#oldest()));
  }

  /** The lowest position of a needed record. */
  #oldest(): number {
    let oldest = Number.POSITIVE_INFINITY;
    for (const part of this.#parts.values()) oldest = Math.min(oldest, part.oldest);
    return oldest;
  }

  #repairWith(abandon: Abandon): RepairLink | undefined {
    const repair = this.#repair;
    if (repair === undefined) return undefined;
    this.#members.add(abandon);
    return { repair: (damage) => repair.repair(damage), end: () => void this.#members.delete(abandon) };
  }

  /** Removes the segments before `position`. Throws if a group that is not open needs a damaged record. */
  async #abandon(position: number, damage: Error): Promise<void> {
    // The workers share one iterator, which also finds the groups that are opened in the meantime.
    const members = this.#members.values();
    const work = async (): Promise<void> => {
      for (const abandon of members) await abandon(damage);
    };
    await Promise.all(Array.from({ length: abandoningMax }, work));
    for (let at = this.#oldest(); at < position && !this.#closed;) {
      const { records = [], next = at } = (await this.#journal.read(at, moveBytes)) ?? {};
      await Promise.all(records.map((bytes) => this.#move(bytes, at, next)));
      const before = at;
      at = this.#oldest();
      if (at === before) throw damage;
    }
    if (!this.#closed) await this.#journal.trim(position);
  }

  /** Moves the needed records before `until` to the end, up to about `bytesMax`. Returns the position that was reached. */
  async #moveUntil(until: number, bytesMax: number = Number.POSITIVE_INFINITY): Promise<number> {
    const enough = this.#counters.movedBytes + bytesMax;
    const positions = this.#positionsBefore(until);
    let at = this.#journal.start;
    for (let i = 0; i < positions.length;) {
      if (this.#counters.movedBytes >= enough || this.#closed) return at;
      // The groups may have dropped records meanwhile.
      at = Math.max(at, Math.min(until, this.#oldest()));
      const stepBytes = Math.min(moveBytes, bytesMax);
      const needed: (readonly [Uint8Array, number, number])[] = [];
      for (let bytes = 0, reads = 0; i < positions.length && bytes < stepBytes && reads < readsMax; i++) {
        const from = positions[i]!;
        if (from < at) continue;
        const excerpt = await this.#journal.read(from, stepBytes);
        if (excerpt === undefined || excerpt.records.length === 0 || this.#closed) return at;
        at = excerpt.next;
        reads++;
        for (const record of excerpt.records.filter((one) => this.#ownerOf(one, from, at))) {
          needed.push([record, from, at]);
          bytes += record.length;
        }
      }
      this.#host.reach(`${groupsFolder(this.#options.protocol)}:before-move`);
      await Promise.all(needed.map((record) => this.#move(...record)));
      this.#host.reach(`${groupsFolder(this.#options.protocol)}:after-move`);
      if (at - this.#journal.start >= this.#options.segmentBytes) await this.#trim();
    }
    return Math.max(at, until);
  }

  /** The positions of the needed records, in order. */
  #positionsBefore(until: number): Float64Array {
    return new Float64Array([...this.#parts.values()].flatMap((part) => part.positionsBefore(until))).sort();
  }

  /** The part that needs a record which was read between `from` and `to`. */
  #ownerOf(bytes: Uint8Array, from: number, to: number): { part: Part; sequence: number } | undefined {
    const { group, sequence } = SharedRecord.decode(bytes);
    const part = this.#parts.get(group);
    return part?.isAt(sequence, from, to) ? { part, sequence } : undefined;
  }

  async #move(bytes: Uint8Array, from: number, to: number): Promise<void> {
    const owner = this.#ownerOf(bytes, from, to);
    if (owner === undefined) return;
    const { part, sequence } = owner;
    this.#counters.moved++;
    this.#counters.movedBytes += bytes.length;
    part.placed(sequence, await this.#journal.append([bytes]), bytes.length);
  }

  /** Ends the repairs. Call it before the members stop, because a repair would then need their damaged records. */
  stopRepairs(): void {
    this.#repair?.stop();
  }

  metrics(): Readonly<Record<string, number>> {
    const { start, end } = this.#journal;
    return { ...this.#journal.metrics(), ...this.#counters, keptBytes: end - start };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true;
    this.#stopListening?.();
    const idle = Promise.all([this.#repair?.close(), this.#tidying]);
    await (this.#room?.unlessStuck(idle) ?? idle);
    await this.#journal[Symbol.asyncDispose]();
  }
}

/** The overhead of a record: the group's name, the number and the lengths. */
const recordOverheadBytes = 512;

function partOf(parts: Map<string, Part>, group: string): Part {
  let part = parts.get(group);
  if (part === undefined) {
    part = new Part(group);
    parts.set(group, part);
  }
  return part;
}
